#include "runtime/backup/restic/cache_repair.h"

#include <unistd.h>

#include <fstream>
#include <string>

#include "runtime/data/talk/digest.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

// A file of the repository is named by the SHA-256 of its content, and so is its copy in the cache.
bool IsCorruptCacheFile(const std::filesystem::path& file) {
  const std::string name = file.filename();
  if (name.size() != 64 || name.find_first_not_of("0123456789abcdef") != std::string::npos) return false;
  std::ifstream in(file, std::ios::binary);
  RunningDigest digest;
  std::string piece(64 << 10, '\0');
  while (in.read(piece.data(), static_cast<std::streamsize>(piece.size())).gcount() > 0)
    digest.Add(std::string_view(piece).substr(0, static_cast<std::size_t>(in.gcount())));
  return digest.FinishDigest().Hex() != name;
}

}  // namespace

// The layout is CACHE/REPOSITORY/KIND/XX/FILE.
std::size_t DeleteCorruptCacheFiles(const std::filesystem::path& cache, CachePart part,
                                    const std::stop_token& stop) {
  std::size_t deleted = 0;
  const auto repair = [&](const std::filesystem::path& kind) {
    for (const std::filesystem::path& folder : PathsIn(kind)) {
      for (const std::filesystem::path& file : PathsIn(folder)) {
        if (!stop.stop_requested() && IsCorruptCacheFile(file) && unlink(file.c_str()) == 0) ++deleted;
      }
    }
  };
  for (const std::filesystem::path& repository : PathsIn(cache)) {
    repair(repository / "snapshots");
    if (part == CachePart::kSnapshots) continue;
    repair(repository / "index");
    repair(repository / "data");
  }
  return deleted;
}

}  // namespace hs
