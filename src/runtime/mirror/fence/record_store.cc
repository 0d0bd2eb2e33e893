#include "runtime/mirror/fence/record_store.h"

#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <cerrno>
#include <chrono>
#include <cstdio>
#include <ctime>

#include "runtime/mirror/agent/mirror_paths.h"
#include "runtime/os/files.h"

namespace hs::mirror {
namespace {

constexpr Duration kEtcdPatience = 1800ms;
constexpr off_t kLogBytesMax = 1 << 20;

// Over the old bytes, so that the file keeps its block.
Result<void> OverwriteSynced(const std::string& path, const std::string& text) {
  const Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  const auto size = static_cast<ssize_t>(text.size());
  if (!file || ::pwrite(file.get(), text.data(), text.size(), 0) != size ||
      ::ftruncate(file.get(), size) != 0 || ::fsync(file.get()) != 0)
    return SystemError(path);
  return {};
}

// A spare file is written again in place, so it must have no reader then.
Fd LockState(const Place& place, int how) {
  Fd folder(::open(place.Folder().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (folder) ::flock(folder.get(), how);
  return folder;
}

}  // namespace

std::optional<LocalState> LoadState(const Place& place) {
  const Fd lock = LockState(place, LOCK_SH);
  const auto text = ReadFile(place.File("state"));
  return text ? DecodeLocalState(*text) : std::nullopt;
}

// Two files change names, so that a full disk cannot stop a takeover.
Result<void> StoreState(const Place& place, const LocalState& state) {
  const std::string path = place.File("state");
  const std::string spare = place.File("state.spare");
  const std::string text = Encode(state);
  if (::mkdir(place.Folder().c_str(), 0700) == 0) {
    if (auto synced = SyncFolder(MirrorsFolder(place.data_dir)); !synced) return synced;
  }
  if (auto written = OverwriteSynced(spare, text); !written) return written;
  Fd lock = LockState(place, LOCK_EX);
  if (::renameat2(AT_FDCWD, spare.c_str(), AT_FDCWD, path.c_str(), RENAME_EXCHANGE) != 0) {
    if (std::rename(spare.c_str(), path.c_str()) != 0) return SystemError(path);
    (void)OverwriteSynced(spare, text);
  }
  lock.Close();
  return SyncFolder(place.Folder());
}

Answer AskEtcd(EtcdClient& etcd, const std::string& id, const Call& call) {
  const std::string key = "mirror/" + id;
  const EtcdAnswer got = call.next ? etcd.SwapValue(key, call.next->generation,
                                                    call.expected.epoch == 0 ? "" : Encode(call.expected),
                                                    Encode(*call.next), kEtcdPatience)
                                   : etcd.Get(key, kEtcdPatience);
  Answer answer{.generation = got.generation, .error = got.why};
  if (got.outcome == EtcdOutcome::kUnknown) return answer;
  if (got.outcome == EtcdOutcome::kNoEtcd) {
    // With a generation, the box knows an etcd: only the swap was for another one.
    if (got.generation == 0) answer.kind = Answer::Kind::kNoEtcd;
  } else if (got.outcome == EtcdOutcome::kWon && call.next) {
    answer.kind = Answer::Kind::kSwapped;
    answer.record = *call.next;
  } else if (got.revision == 0) {
    answer.kind = Answer::Kind::kRead;
  } else if (const auto record = DecodeRecord(got.value)) {
    answer.kind = Answer::Kind::kRead;
    answer.record = *record;
  } else {
    answer.error = "the value of " + key + " in etcd is damaged";
  }
  return answer;
}

void LogAbout(const Place& place, const std::string& text) {
  const std::string path = MirrorsFolder(place.data_dir) + "/log";
  const Fd log(::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  timespec now{};
  ::clock_gettime(CLOCK_REALTIME, &now);
  std::tm day{};
  char time[32] = {};
  std::strftime(time, sizeof time, "%FT%T", ::gmtime_r(&now.tv_sec, &day));
  const std::string line = fmt::format("{}.{:03}Z {} {}\n", time, now.tv_nsec / 1'000'000, place.id, text);
  (void)!::write(log.get(), line.data(), line.size());
  if (::lseek(log.get(), 0, SEEK_CUR) > kLogBytesMax) (void)std::rename(path.c_str(), (path + ".1").c_str());
}

}  // namespace hs::mirror
