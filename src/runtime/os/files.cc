#include "runtime/os/files.h"

#include <cstdio>
#include <cstring>

#include "runtime/os/fd.h"

namespace hs {

std::unexpected<Error> SystemError(const std::string& what, int code) {
  auto error = Fail(Reaction::kRetryLater, what + ": " + std::strerror(code));
  errno = code;
  return error;
}

Result<std::string> ReadAll(int fd, const std::string& name, std::size_t bytes_max) {
  std::string bytes;
  char piece[16 << 10];
  while (bytes.size() <= bytes_max) {
    const ssize_t got = ::read(fd, piece, sizeof piece);
    if (got == 0) return bytes;
    if (got < 0 && errno != EINTR) return SystemError(name);
    if (got > 0) bytes.append(piece, static_cast<std::size_t>(got));
  }
  return SystemError(name, EFBIG);
}

Result<std::string> ReadFile(const std::string& path, std::size_t bytes_max) {
  const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) return SystemError(path);
  return ReadAll(file.get(), path, bytes_max);
}

bool WriteAll(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t wrote = ::write(fd, bytes.data(), bytes.size());
    if (wrote < 0 && errno == EINTR) continue;
    if (wrote == 0) errno = ENOSPC;
    if (wrote <= 0) return false;
    bytes.remove_prefix(static_cast<std::size_t>(wrote));
  }
  return true;
}

Result<void> WriteInPlace(const std::string& path, std::string_view bytes) {
  const Fd file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  if (!file || !WriteAll(file.get(), bytes)) return SystemError(path);
  return {};
}

Result<void> ReplaceFile(const std::string& path, std::string_view bytes, mode_t mode, Synced synced) {
  const std::string draft = path + ".new";
  Fd file(::open(draft.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode));
  if (!file || !WriteAll(file.get(), bytes) || (synced == Synced::kYes && ::fsync(file.get()) != 0) ||
      ::close(file.Release()) != 0 || std::rename(draft.c_str(), path.c_str()) != 0) {
    const int code = errno;
    ::unlink(draft.c_str());
    return SystemError("cannot write " + path, code);
  }
  if (synced == Synced::kNo) return {};
  return SyncFolder(std::filesystem::path(path).replace_filename("."));
}

Result<void> UpdateFile(const std::string& path, std::string_view bytes, mode_t mode, Synced synced) {
  if (const auto present = ReadFile(path, bytes.size()); present && *present == bytes) return {};
  return ReplaceFile(path, bytes, mode, synced);
}

Result<void> SyncFolder(const std::string& folder) {
  const Fd opened(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!opened || ::fsync(opened.get()) != 0) return SystemError("cannot sync " + folder);
  return {};
}

std::vector<std::filesystem::path> PathsIn(const std::filesystem::path& folder) {
  std::vector<std::filesystem::path> paths;
  std::error_code error;
  for (std::filesystem::directory_iterator it(folder, error), end; !error && it != end; it.increment(error))
    paths.push_back(it->path());
  return paths;
}

}  // namespace hs
