#include "runtime/mirror/plain_volumes.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "runtime/os/files.h"

namespace hs::mirror {
namespace {

std::string PlainFolder(const Place& place, const std::string& name = "") {
  return place.data_dir + "/volumes/" + name;
}

// An error is not an absence.
Result<bool> IsThere(const std::string& path) {
  struct stat about {};
  if (::lstat(path.c_str(), &about) == 0) return true;
  if (errno == ENOENT) return false;
  return SystemError(path);
}

Result<void> RemoveTree(const std::string& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  if (error) return Fail(Reaction::kRetryLater, path + ": " + error.message());
  return {};
}

Result<std::string> PrintOf(const Tools& tools, const std::string& folder) {
  Result<std::string> print = tools.Output({tools.Program("homeostat-bundle"), "print", folder, "."}, {});
  if (print) print->erase(print->find_last_not_of('\n') + 1);
  return print;
}

// `draft` is synced afterwards, and has this print.
Result<void> CopyTree(const Tools& tools, const std::string& from, const std::string& print,
                      const std::string& draft) {
  if (auto removed = RemoveTree(draft); !removed) return removed;
  auto pipe = MakePipe();
  if (!pipe || ::mkdir(draft.c_str(), 0700) != 0) return SystemError(draft);
  const std::string helper = tools.Program("homeostat-bundle");
  const Result<pid_t> sender = SpawnProgram({.argv = {helper, "save", from, "-", "."},
                                             .standard = {tools.mark(), pipe->write.get(), STDERR_FILENO}});
  if (!sender) return std::unexpected(sender.error());
  pipe->write.Close();
  const Result<pid_t> receiver = SpawnProgram({.argv = {helper, "receive", draft, print, "."},
                                               .fd3 = tools.mark(),
                                               .standard = {pipe->read.get(), -1, STDERR_FILENO}});
  pipe->read.Close();
  int status = -1;
  if (receiver) ::waitpid(*receiver, &status, 0);
  ::waitpid(*sender, nullptr, 0);
  if (status == 0) return {};
  (void)RemoveTree(draft);
  return Fail(Reaction::kRetryLater, from + " was not copied");
}

Result<void> Publish(const std::string& draft, const std::string& path) {
  if (std::rename(draft.c_str(), path.c_str()) != 0) return SystemError(path);
  return SyncFolder(path.substr(0, path.rfind('/')));
}

}  // namespace

Result<std::uint64_t> MeasurePlain(const Place& place, const std::vector<std::string>& volumes) {
  constexpr std::uint64_t kBytesPerInode = 16 << 10;
  std::uint64_t bytes = 0;
  std::uint64_t files = 0;
  for (const std::string& volume : volumes) {
    const std::string folder = PlainFolder(place, volume);
    if (const Result<bool> there = IsThere(folder); there && !*there) continue;
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator it(folder, error), end; !error && it != end;
         it.increment(error)) {
      struct stat file {};
      if (::lstat(it->path().c_str(), &file) != 0) continue;
      // A compressing file system has fewer blocks than ext4 needs, and the growth that follows makes up for that.
      bytes += static_cast<std::uint64_t>(file.st_blocks) * 512;
      ++files;
    }
    if (error) return Fail(Reaction::kRetryLater, folder + ": " + error.message());
  }
  return std::max(bytes, files * kBytesPerInode);
}

Result<void> ImportPlain(const Tools& tools, const Place& place, const std::string& volume) {
  const std::string plain = PlainFolder(place, volume);
  const std::string mirrored = place.Mount() + "/" + volume;
  const Result<bool> done = IsThere(mirrored);
  const Result<bool> there = IsThere(plain);
  if (!done || !there) return std::unexpected(done ? there.error() : done.error());
  if (*done) return SyncFolder(place.Mount());
  if (!*there)
    return ::mkdir(mirrored.c_str(), 0755) == 0 ? SyncFolder(place.Mount()) : SystemError(mirrored);
  const Result<std::string> print = PrintOf(tools, plain);
  if (!print) return std::unexpected(print.error());
  const std::string draft = place.Mount() + "/.import-" + volume;
  if (auto copied = CopyTree(tools, plain, *print, draft); !copied) return copied;
  return Publish(draft, mirrored);
}

// It loses its name first, so that no part of it is ever taken for the volume.
Result<void> DropPlain(const Place& place, const std::string& volume) {
  const std::string plain = PlainFolder(place, volume);
  const std::string waste = PlainFolder(place, ".mirrored-" + volume);
  if (auto removed = RemoveTree(waste); !removed) return removed;
  if (const Result<bool> there = IsThere(plain); there && !*there) return {};
  if (auto renamed = Publish(plain, waste); !renamed) return renamed;
  return RemoveTree(waste);
}

Result<void> ExportPlain(const Tools& tools, const Place& place, const std::string& volume) {
  const std::string plain = PlainFolder(place, volume);
  const std::string mirrored = place.Mount() + "/" + volume;
  if (::mkdir(PlainFolder(place).c_str(), 0700) == 0) {
    if (auto synced = SyncFolder(place.data_dir); !synced) return synced;
  }
  const Result<std::string> print = PrintOf(tools, mirrored);
  const Result<bool> in_the_way = IsThere(plain);
  if (!print || !in_the_way) return std::unexpected(print ? in_the_way.error() : print.error());
  if (*in_the_way && PrintOf(tools, plain).value_or("") == *print) return SyncFolder(PlainFolder(place));
  const std::string draft = PlainFolder(place, ".export-" + volume);
  if (auto copied = CopyTree(tools, mirrored, *print, draft); !copied) return copied;
  if (*in_the_way) {
    const auto aside = [&](int number) {
      return PlainFolder(place, fmt::format(".aside-{}-{}", volume, number));
    };
    int number = 1;
    while (IsThere(aside(number)).value_or(false)) ++number;
    if (auto moved = Publish(plain, aside(number)); !moved) return moved;
  }
  return Publish(draft, plain);
}

}  // namespace hs::mirror
