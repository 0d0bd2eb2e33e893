#include "runtime/backup/folder_comparer.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <cstdlib>
#include <ctime>
#include <optional>
#include <vector>

#include "base/hash.h"
#include "runtime/container/preloads.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kFolderEntriesMax = 10'000;
// A file that was changed so recently may change again and keep its change time.
constexpr std::time_t kFreshChangeSeconds = 2;

struct FolderListing {
  std::vector<std::string> paths{""};
  std::uint64_t print = 0;
};

// Follows no link.
std::optional<FolderListing> ListFolderEntries(const fs::path& root) {
  FolderListing listing;
  std::error_code error;
  for (fs::recursive_directory_iterator it(root, error), end; !error && it != end; it.increment(error)) {
    if (listing.paths.size() > kFolderEntriesMax) return std::nullopt;
    listing.paths.push_back(it->path().lexically_relative(root));
  }
  if (error) return std::nullopt;
  std::string looks;
  bool fresh = false;
  for (const std::string& path : listing.paths) {
    struct stat info {};
    if (lstat((root / path).c_str(), &info) != 0) return std::nullopt;
    looks += fmt::format("{} {} {} {} {}\n", path, info.st_ino, info.st_size, info.st_ctim.tv_sec,
                         info.st_ctim.tv_nsec);
    fresh = fresh || std::abs(std::time(nullptr) - info.st_ctim.tv_sec) <= kFreshChangeSeconds;
  }
  if (!fresh) listing.print = Hash64(looks);
  return listing;
}

}  // namespace

FolderComparer::Last FolderComparer::CompareOnDisk(const fs::path& data_dir, const CompareFolder& folder,
                                                   const Last& last) {
  const fs::path root = data_dir / "volumes" / folder.volume;
  Last next{.folder = folder, .result = {.volume = folder.volume}};
  std::error_code error;
  next.result.absent = !fs::exists(root, error) && !error;
  const std::optional<FolderListing> listing = ListFolderEntries(root);
  if (!listing) return next;
  if (listing->print != 0 && listing->print == last.print && folder == last.folder) return last;
  next.result.equals = PreloadEqualTo(data_dir, folder, listing->paths);
  // A failure to read may pass, so only equality is remembered.
  if (next.result.equals) next.print = listing->print;
  return next;
}

void FolderComparer::Compare(const CompareFolder& folder, std::function<void(FolderCompared)> done) {
  beside_.Do([data_dir = data_dir_, folder, last = last_[folder.volume]](
                 const std::stop_token&) { return CompareOnDisk(data_dir, folder, last); },
             [this, done = std::move(done)](const Last& next) {
               last_[next.folder.volume] = next;
               done(next.result);
             });
}

}  // namespace hs
