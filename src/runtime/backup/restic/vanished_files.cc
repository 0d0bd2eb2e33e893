#include "runtime/backup/restic/vanished_files.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <string>

#include "base/text.h"
#include "core/backup/restic_errors.h"
#include "runtime/backup/restic/json_fields.h"

namespace hs {
namespace {

// Version 0.14 gives an errno or nothing, and later versions give a message.
SkippedFile::Cause CauseOfSkip(const boost::json::value& row) {
  using enum SkippedFile::Cause;
  const boost::json::value* error = ResticField(row, "error");
  if (error == nullptr) return kOther;
  if (const boost::json::value* number = ResticField(*error, "Err"); number != nullptr && number->is_int64())
    return number->get_int64() == ENOENT ? kNotFound : kOther;
  const std::string message = ResticText(*error, "message");
  if (message.empty()) return kUnknown;
  return message.ends_with("no such file or directory") ? kNotFound : kOther;
}

SkippedFile::State StateOfSkipped(const std::filesystem::path& path, WallMs start_ms) {
  using enum SkippedFile::State;
  // JSON has this character in place of bytes that are not UTF-8, so the real name is not known.
  if (path.native().contains("\uFFFD")) return kUnknown;
  struct statx about {};
  if (statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW, STATX_BTIME, &about) != 0)
    return errno == ENOENT || errno == ENOTDIR ? kAbsent : kUnknown;
  if ((about.stx_mask & STATX_BTIME) == 0) return kUnknown;
  const WallMs born_ms = about.stx_btime.tv_sec * 1000 + about.stx_btime.tv_nsec / 1'000'000;
  return born_ms > start_ms ? kCreatedSinceStart : kOlder;
}

}  // namespace

bool LacksOnlyVanishedFiles(std::string_view errors, const std::filesystem::path& folder, WallMs start_ms) {
  bool names_file = false;
  for (const std::string_view line : Split(errors, '\n')) {
    if (!line.starts_with('{')) continue;
    const boost::json::value row = ResticJson(line);
    if (ResticText(row, "message_type") == "exit_error") continue;
    const std::string item = ResticText(row, "item");
    if (item.empty()) return false;
    names_file = true;
    // The scan only estimates the size. A file that is left out has another report.
    if (ResticText(row, "during") == "scan") continue;
    if (!HasFileVanished({CauseOfSkip(row), StateOfSkipped(folder / item, start_ms)})) return false;
  }
  return names_file;
}

}  // namespace hs
