#include "runtime/mirror/fence/small_files.h"

#include <array>
#include <cerrno>
#include <cstdio>
#include <system_error>

#include "runtime/os/fd.h"

namespace hs::mirror {
namespace {

bool WriteWhole(const Fd& file, std::string_view text) {
  while (!text.empty()) {
    const ssize_t wrote = ::write(file.get(), text.data(), text.size());
    if (wrote <= 0) return false;
    text.remove_prefix(static_cast<std::size_t>(wrote));
  }
  return true;
}

}  // namespace

std::unexpected<Error> SystemFault(const std::string& what) {
  const int error = errno;
  return Fail(Reaction::kRetryLater, what + ": " + std::generic_category().message(error));
}

std::optional<std::string> ReadSmallFile(const std::string& path) {
  const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) return std::nullopt;
  std::string text;
  std::array<char, 16384> piece;
  while (true) {
    const ssize_t got = ::read(file.get(), piece.data(), piece.size());
    if (got < 0) return std::nullopt;
    if (got == 0) return text;
    text.append(piece.data(), static_cast<std::size_t>(got));
  }
}

Result<void> ReplaceSmallFile(const std::string& path, std::string_view text, Synced synced) {
  const std::string draft = path + ".new";
  const Fd file(::open(draft.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!file || !WriteWhole(file, text) || (synced == Synced::kYes && ::fsync(file.get()) != 0) ||
      std::rename(draft.c_str(), path.c_str()) != 0)
    return SystemFault(path);
  return synced == Synced::kYes ? SyncFolder(path.substr(0, path.rfind('/'))) : Result<void>();
}

Result<void> WriteInPlace(const std::string& path, std::string_view text) {
  const Fd file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  if (!file || !WriteWhole(file, text)) return SystemFault(path);
  return {};
}

Result<void> SyncFolder(const std::string& path) {
  const Fd folder(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!folder || ::fsync(folder.get()) != 0) return SystemFault(path);
  return {};
}

}  // namespace hs::mirror
