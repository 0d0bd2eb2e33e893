// Files that came with jobs: bundles and layers of images. They go when no job refers to them any more.
#include <algorithm>
#include <set>

#include "core/jobs/job.h"
#include "runtime/jobs/job_handler.h"

namespace hs {
namespace {

constexpr Duration kSweepEvery = 1h;
constexpr std::uint64_t kUnusedMicros = 24ULL * 3600 * 1'000'000;  // they come before their job

void AddFiles(const JobSpec& spec, std::set<Digest>& files) {
  files.insert(spec.bundle);
  for (const ImageLayers& image : spec.image.layers) files.insert(image.layers.begin(), image.layers.end());
}

// Nothing when not all jobs could be read.
std::optional<std::set<Digest>> FilesOfJobs(Objects& objects) {
  std::set<Digest> files;
  for (std::string after;;) {
    const auto rows = objects.List(".jobs/def/", after, kJobRowsMax);
    if (!rows) return std::nullopt;
    for (const ObjectInfo& row : *rows) {
      const auto spec = LoadJob(objects, row.name.substr(std::string_view(".jobs/def/").size()));
      if (!spec) return std::nullopt;
      AddFiles(*spec, files);
    }
    if (rows->size() < kJobRowsMax) return files;
    after = rows->back().name;
  }
}

}  // namespace

// The folder `empty` stays for good.
bool JobHandler::HasLayers() const {
  std::error_code ended;
  for (std::filesystem::directory_iterator it(options_.dir.parent_path() / "layers", ended), end;
       !ended && it != end; it.increment(ended)) {
    if (it->path().filename() != "empty") return true;
  }
  return false;
}

void JobHandler::Sweep() {
  const auto now = std::chrono::steady_clock::now();
  if (now - swept_ < kSweepEvery) return;
  swept_ = now;
  const std::string prefix = JobObject("bundle", "");
  std::set<std::string> held;  // each is removed by its holders
  for (const ObjectInfo& row : objects_.Held(prefix)) held.insert(row.name);
  if (held.empty() && !HasLayers()) return;
  layers_.Settle();
  auto wanted = FilesOfJobs(objects_);
  if (!wanted) return;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [id, runner] : runners_) AddFiles(runner->spec(), *wanted);
  }
  layers_.KeepOnly([&] { return std::vector<Digest>(wanted->begin(), wanted->end()); });
  if (held.empty()) return;
  const auto rows = objects_.List(prefix, "", kJobRowsMax);
  const auto micros = static_cast<std::uint64_t>(std::chrono::system_clock::now().time_since_epoch() / 1us);
  for (std::size_t i = 0; rows && i < rows->size(); ++i) {
    const ObjectInfo& row = (*rows)[i];
    const auto digest = Digest::FromHex(row.name.substr(prefix.size()));
    if (digest && held.contains(row.name) && !wanted->contains(*digest) && row.stamp + kUnusedMicros < micros)
      (void)objects_.Remove(row.name);
  }
}

}  // namespace hs
