#include "runtime/mirror/fence/resources.h"

#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <cstdio>
#include <filesystem>
#include <sstream>

#include "base/hash.h"
#include "runtime/mirror/agent/mirror_paths.h"
#include "runtime/os/files.h"

namespace hs::mirror {
namespace {

constexpr const char* kRunFolder = "/run/homeostat-mirror";
// The kernel takes a path of at most 79 bytes, so it gets a link.
constexpr const char* kHelperLink = "/run/homeostat-mirror/helper";
constexpr const char* kFormerHelper = "/run/homeostat-mirror/former-helper";
constexpr const char* kHelperParameter = "/sys/module/drbd/parameters/usermode_helper";

std::string RunFile(const std::string& name) { return std::string(kRunFolder) + "/" + name; }

// Against other threads and programs, until it is closed.
Fd LockRunFolder() {
  ::mkdir(kRunFolder, 0700);
  Fd folder(::open(kRunFolder, O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  ::flock(folder.get(), LOCK_EX);
  return folder;
}

std::string PresentHelper() {
  const std::string text = ReadFile(kHelperParameter).value_or("");
  return text.substr(0, text.find('\n'));
}

}  // namespace

std::string Place::Folder() const { return MirrorFolder(data_dir, id); }
std::string Place::File(std::string_view name) const { return Folder() + "/" + std::string(name); }
std::string Place::Mount() const { return MirrorMount(data_dir, id); }
std::string Place::Resource() const { return fmt::format("homeostat-{}-{:08x}", id, Hash64(data_dir) >> 32); }

Result<void> Register(const Registration& registration) {
  const Fd lock = LockRunFolder();
  const Place& place = registration.place;
  return ReplaceFile(RunFile(place.Resource()),
                     fmt::format("{} {} {}", registration.minor, place.id, place.data_dir));
}

void Unregister(const Place& place) {
  const Fd lock = LockRunFolder();
  ::unlink(RunFile(place.Resource()).c_str());
  SetForcing(place, false);
  if (Registrations().empty() && PresentHelper() == kHelperLink)
    (void)WriteInPlace(kHelperParameter, FormerHelper());
}

std::optional<Registration> FindRegistration(const std::string& resource) {
  if (!resource.starts_with("homeostat-")) return std::nullopt;
  std::istringstream text(ReadFile(RunFile(resource)).value_or(""));
  Registration found;
  if (!(text >> found.minor >> found.place.id >> std::ws) || !std::getline(text, found.place.data_dir, '\0'))
    return std::nullopt;
  return found.place.Resource() == resource ? std::optional(found) : std::nullopt;
}

std::vector<Registration> Registrations() {
  std::vector<Registration> all;
  std::error_code error;
  for (std::filesystem::directory_iterator it(kRunFolder, error), end; !error && it != end;
       it.increment(error)) {
    if (auto found = FindRegistration(it->path().filename())) all.push_back(*std::move(found));
  }
  return all;
}

Result<void> InstallHelper(const std::string& program) {
  const Fd lock = LockRunFolder();
  if (Registrations().empty()) return {};
  std::error_code ignored;
  if (std::filesystem::read_symlink(kHelperLink, ignored) != program) {
    if (::access(program.c_str(), X_OK) != 0) return SystemError(program);
    const std::string draft = std::string(kHelperLink) + ".new";
    ::unlink(draft.c_str());
    if (::symlink(program.c_str(), draft.c_str()) != 0 || std::rename(draft.c_str(), kHelperLink) != 0)
      return SystemError(kHelperLink);
  }
  const std::string present = PresentHelper();
  if (present == kHelperLink) return {};
  if (auto kept = ReplaceFile(kFormerHelper, present); !kept) return kept;
  return WriteInPlace(kHelperParameter, kHelperLink);
}

std::string FormerHelper() {
  const std::string former = ReadFile(kFormerHelper).value_or("");
  return former.empty() ? "/sbin/drbdadm" : former;
}

void SetForcing(const Place& place, bool forcing) {
  const std::string path = RunFile(place.Resource() + ".forcing");
  if (forcing) {
    (void)ReplaceFile(path, "");
  } else {
    ::unlink(path.c_str());
  }
}

bool IsForcing(const Place& place) {
  return ::access(RunFile(place.Resource() + ".forcing").c_str(), F_OK) == 0;
}

}  // namespace hs::mirror
