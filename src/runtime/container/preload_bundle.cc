#include "runtime/container/preload_bundle.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "runtime/bundle/helper.h"
#include "runtime/container/preload_files.h"
#include "runtime/os/fd.h"

namespace hs {

std::optional<PreloadTree> FilesOfPreloadBundle(const std::filesystem::path& bundle,
                                                const std::filesystem::path& scratch) {
  std::error_code ignored;
  std::filesystem::remove_all(scratch, ignored);
  const Fd packed(open(bundle.c_str(), O_RDONLY | O_CLOEXEC));
  if (!packed || mkdir(scratch.c_str(), 0755) != 0) return std::nullopt;
  std::optional<PreloadTree> files;
  if (RunBundleHelper(DefaultBundleHelper(), {"unpack", scratch.string()}, packed.get())) {
    if (auto tree = PreloadFiles(scratch).ReadAll()) files = *std::move(tree);
  }
  std::filesystem::remove_all(scratch, ignored);
  return files;
}

}  // namespace hs
