#include "runtime/volumes/mirror_sweep.h"

#include <fmt/format.h>
#include <unistd.h>

#include <system_error>

#include "runtime/container/volumes.h"

namespace hs {

void SweepMirror(const std::filesystem::path& mount, const std::vector<std::string>& removed) {
  namespace fs = std::filesystem;
  std::error_code error;
  for (const std::string& volume : removed) {
    fs::path waste;
    for (int n = 1; waste.empty() || fs::exists(waste, error); ++n)
      waste = mount / fmt::format(".removed-{}", n);
    if (IsVolumeName(volume)) fs::rename(mount / volume, waste, error);
  }
  const std::string own = fmt::format("-{}-", getpid());  // VolumeHandler::Impl::NewDraft
  std::vector<fs::path> left;
  for (fs::directory_iterator it(mount, error), end; !error && it != end; it.increment(error)) {
    const std::string name = it->path().filename();
    if (name.starts_with(".removed-") || (name.starts_with(".copy-") && !name.contains(own)))
      left.push_back(it->path());
  }
  for (const fs::path& path : left) fs::remove_all(path, error);
}

}  // namespace hs
