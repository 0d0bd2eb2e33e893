#include "runtime/logs/log_files.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <ranges>
#include <system_error>
#include <utility>

#include "base/hash.h"
#include "core/model/workload.h"
#include "runtime/os/fd.h"
#include "runtime/process/log_reader.h"
#include "runtime/process/replica_dir.h"
#include "wire/codec.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

WallMs ModifiedMsOf(const struct stat& info) {
  return static_cast<WallMs>(info.st_mtim.tv_sec) * 1000 + info.st_mtim.tv_nsec / 1'000'000;
}

std::string CannotRead(const fs::path& path, int error) {
  return fmt::format("cannot read {}: {}", path.string(), std::generic_category().message(error));
}

// Nothing: it is not there, or has no line yet. Other failures are written to `trouble`.
std::optional<StoredLog> OpenStoredLog(const fs::path& path, Fd& fd, std::string& trouble) {
  fd = Fd(open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  struct stat info {};
  if (!fd || fstat(fd.get(), &info) != 0) {
    if (errno != ENOENT) trouble = CannotRead(path, errno);
    return std::nullopt;
  }
  if (!S_ISREG(info.st_mode)) return std::nullopt;
  std::string head(kLogStampSize, '\0');
  const ssize_t got = pread(fd.get(), head.data(), head.size(), 0);
  if (got < 0) trouble = CannotRead(path, errno);
  if (got != static_cast<ssize_t>(head.size())) return std::nullopt;
  return StoredLog{path, info.st_ino, std::move(head), static_cast<std::uint64_t>(info.st_size),
                   ModifiedMsOf(info)};
}

}  // namespace

void AddStoredLogs(const fs::path& directory, std::vector<StoredLog>& files, std::string& trouble) {
  const auto add = [&](const fs::path& path) {
    Fd fd;
    std::optional<StoredLog> file = OpenStoredLog(path, fd, trouble);
    if (file && std::ranges::none_of(files, [&](const StoredLog& known) { return known.Is(*file); }))
      files.push_back(*std::move(file));
  };
  for (const char* name : kRotatedLogs) add(directory / name);
  for (const std::string& name : SetAsideLogs(directory)) add(directory / name);
}

std::optional<WallMs> LogStampOf(std::string_view line) {
  if (line.size() < kLogStampSize || line[10] != 'T' || line[kLogStampSize - 1] != 'Z') return std::nullopt;
  bool digits = true;
  const auto number = [&](std::size_t at, std::size_t size) {
    unsigned value = 0;
    for (const char c : line.substr(at, size)) {
      digits = digits && c >= '0' && c <= '9';
      value = value * 10 + static_cast<unsigned>(c - '0');
    }
    return value;
  };
  const std::chrono::year_month_day day{std::chrono::year(static_cast<int>(number(0, 4))),
                                        std::chrono::month(number(5, 2)), std::chrono::day(number(8, 2))};
  const WallMs within = ((number(11, 2) * 60 + number(14, 2)) * 60 + number(17, 2)) * 1000 + number(20, 3);
  if (!digits || !day.ok() || day.year() < std::chrono::year(1970)) return std::nullopt;
  return WallMs{std::chrono::sys_days(day).time_since_epoch().count()} * 86'400'000 + within;
}

std::optional<WallMs> ModifiedMs(const fs::path& path) {
  struct stat info {};
  if (stat(path.c_str(), &info) != 0) return std::nullopt;
  return ModifiedMsOf(info);
}

Result<std::vector<LogDirectory>> LogDirectoriesIn(const fs::path& folder) {
  constexpr std::size_t kIdDigits = 16;
  std::vector<LogDirectory> found;
  std::error_code error;
  for (fs::directory_iterator it(folder, error), end; !error && it != end; it.increment(error)) {
    const std::string name = it->path().filename();
    const std::optional<ReplicaId> id = ReplicaDir::IdOf(name.substr(0, kIdDigits));
    const std::size_t dash = name.find('-');
    if (id) found.push_back({it->path(), *id, dash == std::string::npos ? "" : name.substr(dash + 1)});
  }
  if (error && error != std::errc::no_such_file_or_directory)
    return Fail(Reaction::kRetryLater, CannotRead(folder, error.value()));
  std::ranges::sort(found, [](const auto& a, const auto& b) { return a.path.native() < b.path.native(); });
  return found;
}

ReplicaId IdOfRequestLog(const std::string& service, bool is_access_log) {
  return ReplicaId{Hash64(is_access_log ? service + " access" : service)};
}

fs::path RequestLogDirectory(const fs::path& data_dir, const std::string& service, bool is_access_log) {
  return data_dir / kRequestsFolder /
         fmt::format("{:016x}-{}", IdOfRequestLog(service, is_access_log).value, service);
}

fs::path DroppedMarkOf(const fs::path& data_dir, const std::string& service, const char* folder) {
  return data_dir / folder / ("dropped-" + service);
}

bool MarkLogsDropped(const fs::path& mark, WallMs until_ms) {
  if (ModifiedMs(mark).value_or(-1) >= until_ms) return true;
  const Fd file(open(mark.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0640));
  const timespec until{until_ms / 1000, until_ms % 1000 * 1'000'000};
  const timespec times[] = {until, until};
  return file && futimens(file.get(), times) == 0;
}

LogFinder::LogFinder(fs::path data_dir, std::vector<std::string> names, std::vector<std::string> replicas)
    : data_dir_(std::move(data_dir)), names_(std::move(names)), replicas_(std::move(replicas)) {
  replicas_.insert(replicas_.end(), names_.begin(), names_.end());
}

std::string LogFinder::ServiceIn(const LogDirectory& directory) {
  if (const auto known = services_.find(directory.id); known != services_.end()) return known->second;
  const auto spec = DecodeServiceSpec(ReplicaDir(data_dir_, directory.id).ReadSpec().value_or(""));
  return spec ? spec->name : "";
}

void LogFinder::Add(const LogDirectory& directory, const std::string& service, LogListing& listing) const {
  std::string name = ReplicaName(service, directory.id);
  if (service.empty()) {
    const auto told =
        std::ranges::find_if(replicas_, [&](const std::string& each) { return each.ends_with(name); });
    if (told == replicas_.end()) {
      listing.unnamed_ms =
          std::max(listing.unnamed_ms, ModifiedMs(directory.path / kRotatedLogs[0]).value_or(0));
      return;
    }
    name = *told;
  } else if (!std::ranges::binary_search(names_, service) && !std::ranges::binary_search(names_, name)) {
    return;
  }
  ReplicaLogs& logs = listing.replicas[directory.id];
  logs.name = std::move(name);
  const std::size_t before = logs.files.size();
  AddStoredLogs(directory.path, logs.files, listing.trouble);
  std::optional<WallMs> dropped = ModifiedMs(directory.path / kDroppedMark);
  // A shim of version 0.2.0 keeps three files, and leaves no mark when it removes one.
  if (!dropped && logs.files.size() - before >= kRotatedLogs.size())
    dropped = LogStampOf(logs.files.back().head);
  logs.dropped_ms = std::max(logs.dropped_ms, dropped.value_or(0));
}

LogListing LogFinder::List() {
  LogListing listing;
  const auto directories = [&](const char* folder) {
    auto found = LogDirectoriesIn(data_dir_ / folder);
    if (!found) listing.trouble = found.error().message;
    return std::move(found).value_or(std::vector<LogDirectory>());
  };
  std::set<ReplicaId> there;
  std::map<ReplicaId, std::string> services;
  for (const LogDirectory& directory : directories("replicas")) {
    const std::string service = ServiceIn(directory);
    there.insert(directory.id);
    if (!service.empty()) services[directory.id] = service;
    Add(directory, service, listing);
  }
  services_ = std::move(services);
  const std::vector<LogDirectory> ended = directories("ended");
  for (const LogDirectory& directory : std::views::reverse(ended)) {
    if (settled_.contains(directory.path.native())) continue;
    // Asked before its files are listed: a replica may have started, and may be moving them here now.
    const bool settled =
        !there.contains(directory.id) && !ModifiedMs(ReplicaDir(data_dir_, directory.id).path());
    Add(directory, directory.service, listing);
    if (settled) settled_.insert(directory.path.native());
  }
  for (auto& [id, logs] : listing.replicas) std::ranges::reverse(logs.files);
  return listing;
}

LogListing LogFinder::ListRequests() const {
  LogListing listing;
  const auto found = LogDirectoriesIn(data_dir_ / kRequestsFolder);
  if (!found) listing.trouble = found.error().message;
  for (const LogDirectory& directory : found.value_or(std::vector<LogDirectory>())) {
    if (!std::ranges::binary_search(names_, directory.service)) continue;
    ReplicaLogs& logs = listing.replicas[directory.id];
    logs.name = directory.service;
    logs.dropped_ms = ModifiedMs(directory.path / kDroppedMark).value_or(0);
    AddStoredLogs(directory.path, logs.files, listing.trouble);
    std::ranges::reverse(logs.files);
  }
  return listing;
}

Result<std::string> LogFinder::Read(ReplicaId id, StoredLog& file, std::uint64_t offset,
                                    std::size_t size) const {
  constexpr int kTries = 5;  // it may be renamed again between the search and the opening
  std::string trouble;
  for (int tries = 0; tries < kTries; ++tries) {
    Fd fd;
    if (const auto opened = OpenStoredLog(file.path, fd, trouble); opened && opened->Is(file)) {
      std::string bytes(size, '\0');
      const ssize_t got = pread(fd.get(), bytes.data(), size, static_cast<off_t>(offset));
      if (got == static_cast<ssize_t>(size)) return bytes;
      return Fail(Reaction::kRetryLater, CannotRead(file.path, got < 0 ? errno : ENODATA));
    }
    std::vector<StoredLog> files;
    AddStoredLogs(file.path.parent_path(), files, trouble);
    const auto is_it = [&](const StoredLog& each) { return each.Is(file); };
    if (std::ranges::none_of(files, is_it)) {
      for (const LogDirectory& ended :
           LogDirectoriesIn(data_dir_ / "ended").value_or(std::vector<LogDirectory>())) {
        if (ended.id == id) AddStoredLogs(ended.path, files, trouble);
      }
    }
    const auto moved = std::ranges::find_if(files, is_it);
    if (moved == files.end()) break;
    file.path = moved->path;
  }
  return Fail(Reaction::kRetryLater,
              trouble.empty() ? "log rotation deleted the lines before they were read" : trouble);
}

}  // namespace hs
