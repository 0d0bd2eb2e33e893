#include "runtime/backup/outside.h"

#include <errno.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <string.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <fstream>
#include <iterator>

#include "runtime/backup/side_work.h"
#include "runtime/data/talk/store_call.h"
#include "runtime/haproxy/control.h"
#include "runtime/haproxy/files.h"
#include "runtime/process/replica_dir.h"
#include "runtime/process/spawn.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kStore = "s3://";
constexpr std::string_view kInside = "backups/";  // BackupFolder
constexpr std::size_t kListMax = 16 << 20;

std::string TailOf(const std::string& name) { return name.substr(name.find('/') + 1); }  // VOLUME/TIME.dump

Result<void> SyncAndRename(const fs::path& from, const fs::path& to) {
  const Fd file(open(from.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file || fsync(file.get()) != 0 || rename(from.c_str(), to.c_str()) != 0)
    return Fail(Reaction::kRetryLater, fmt::format("{}: {}", to.string(), strerror(errno)));
  const Fd folder(open(to.parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (folder) fsync(folder.get());
  return {};
}

}  // namespace

OutsideCopies::OutsideCopies(std::string place, std::string keys, fs::path scratch)
    : place_(std::move(place)), keys_(std::move(keys)), scratch_(std::move(scratch)) {
  while (place_.size() > 1 && place_.ends_with('/')) place_.pop_back();
}

Result<void> OutsideCopies::Curl(const std::string& path, const std::string& options,
                                 std::stop_token stop) const {
  const std::string curl = FindProgram("curl");
  if (curl.empty())
    return Fail(Reaction::kRetryLater, "curl is not installed on this box: apt-get install curl");
  const auto keys = ReadStoreKeys(keys_);
  if (!keys) return std::unexpected(keys.error());
  static std::atomic<std::uint64_t> files = 0;
  const std::string config = (scratch_ / fmt::format(".call-{}", ++files)).string();
  const std::string text =
      "silent\nshow-error\nfail-with-body\nspeed-time = 60\n" + StoreCall(*keys, path) + options;
  if (auto written = WriteText(config, text); !written) return written;
  const Result<void> done = RunToEnd({.argv = {curl, "--disable", "--config", config}}, std::move(stop));
  std::error_code ignored;
  fs::remove(config, ignored);
  if (done) return done;
  // Of an upload the store's answer is among curl's words.
  return Fail(done.error().reaction, StoreWords(done.error().message, done.error().message));
}

Result<std::vector<Backup>> OutsideCopies::List(const std::string& volume, std::stop_token stop) const {
  auto rows = IsStore() ? ListBucket(volume, std::move(stop)) : ListFolder(volume);
  if (rows) std::ranges::sort(*rows, {}, &Backup::name);
  return rows;
}

Result<std::vector<Backup>> OutsideCopies::ListFolder(const std::string& volume) const {
  std::error_code error;
  if (!fs::is_directory(place_, error))
    return Fail(Reaction::kRetryLater, place_ + " is no folder of this box: is the disk mounted?");
  std::vector<Backup> rows;
  for (fs::directory_iterator it(fs::path(place_) / volume, error), end; !error && it != end;
       it.increment(error)) {
    const std::string name = it->path().string();
    const WallMs at_ms = BackupTime(name);
    std::error_code gone;
    if (at_ms != 0 && !name.ends_with(".part"))
      rows.push_back({name, fs::file_size(it->path(), gone), at_ms});
  }
  return rows;
}

Result<std::vector<Backup>> OutsideCopies::ListBucket(const std::string& volume, std::stop_token stop) const {
  const std::string rest = place_.substr(kStore.size());
  const std::string bucket = rest.substr(0, rest.find('/'));
  std::string prefix = rest.size() > bucket.size() ? rest.substr(bucket.size() + 1) + "/" : "";
  prefix += volume + "/";
  const fs::path list = scratch_ / fmt::format(".list-{}", volume);
  const auto done = Curl(bucket + ListQuery(prefix), CurlLine("output", list.string()), std::move(stop));
  const std::string xml = ReadFile(list, kListMax).value_or("");
  std::error_code ignored;
  fs::remove(list, ignored);
  if (!done) return Fail(done.error().reaction, StoreWords(xml, done.error().message));
  std::vector<Backup> rows;
  for (const BucketRow& object : ReadPage(xml).rows) {
    if (const WallMs at_ms = BackupTime(object.key); at_ms != 0)
      rows.push_back({fmt::format("{}{}/{}", kStore, bucket, object.key), object.size, at_ms});
  }
  return rows;
}

Result<void> OutsideCopies::Put(const std::string& name, const fs::path& file, const CopyPlan& plan,
                                std::stop_token stop) const {
  const std::string full = place_ + "/" + TailOf(name);
  if (IsStore()) {
    if (auto done = Curl(full.substr(kStore.size()), CurlLine("upload-file", file.string()), stop); !done)
      return done;
  } else {
    // A folder that is missing is a disk that is not mounted: nothing is made in its place.
    if (const auto there = ListFolder(plan.volume); !there) return std::unexpected(there.error());
    std::error_code error;
    fs::create_directories(fs::path(full).parent_path(), error);
    if (error) return Fail(Reaction::kRetryLater, fmt::format("{}: {}", full, error.message()));
    const std::string part = full + ".part";
    if (auto copied = RunToEnd({.argv = {"/bin/cp", "--", file.string(), part}}, stop); !copied) {
      fs::remove(part, error);
      return copied;
    }
    if (auto done = SyncAndRename(part, full); !done) return done;
  }
  for (const Backup& old :
       ExpiredBackups(List(plan.volume, stop).value_or(std::vector<Backup>{}), name, plan))
    (void)Remove(old.name, stop);
  return {};
}

Result<void> OutsideCopies::Get(const std::string& copy, const fs::path& file, std::stop_token stop) const {
  const std::string name = copy.starts_with(kInside) ? place_ + "/" + TailOf(copy) : copy;
  if (!name.starts_with(place_ + "/") || name.find("..") != std::string::npos)
    return BadInput(name + " is no copy in " + place_);
  if (!IsStore()) return RunToEnd({.argv = {"/bin/cp", "--", name, file.string()}}, std::move(stop));
  const auto done = Curl(name.substr(kStore.size()), CurlLine("output", file.string()), std::move(stop));
  if (done) return done;
  return Fail(done.error().reaction, StoreWords(ReadFile(file).value_or(""), done.error().message));
}

Result<void> OutsideCopies::Remove(const std::string& name, std::stop_token stop) const {
  if (IsStore()) return Curl(name.substr(kStore.size()), "request = DELETE\n", std::move(stop));
  std::error_code error;
  fs::remove(name, error);
  return error ? Fail(Reaction::kRetryLater, error.message()) : Result<void>();
}

}  // namespace hs
