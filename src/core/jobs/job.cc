#include "core/jobs/job.h"

#include <fnmatch.h>

#include <algorithm>
#include <cmath>

#include "base/hash.h"
#include "core/model/backup_names.h"

namespace hs {

std::string JobOfService(std::string_view service, SpecHash version) {
  std::uint64_t rest = CombineHash(Hash64(service), version.value);
  std::string id;
  for (int i = 0; i < 8; ++i) {
    id += kIdLetters[rest % kIdLetters.size()];
    rest /= kIdLetters.size();
  }
  return id;
}

bool Selects(const std::string& glob, const std::string& name) {
  // The cluster's own objects hold S3 secrets, the variables of jobs, and the parts of large backups.
  if (name.starts_with('.')) return false;
  if (IsInBackups(name) && !IsInBackups(glob)) return false;
  if (!name.starts_with(std::string_view(glob).substr(0, glob.find_first_of("*?[")))) return false;
  return glob.ends_with('/') || ::fnmatch(glob.c_str(), name.c_str(), 0) == 0;
}

std::string_view FixedFolder(std::string_view glob) {
  const std::string_view fixed = glob.substr(0, glob.find_first_of("*?["));
  return fixed.substr(0, fixed.rfind('/') + 1);  // npos + 1 is 0
}

std::string ResultName(const JobSpec& spec, std::uint32_t task, std::string_view input) {
  if (spec.over == JobOver::kObjects) {
    const std::string_view folder = FixedFolder(spec.glob);
    return spec.to + std::string(input.starts_with(folder) ? input.substr(folder.size()) : input);
  }
  const std::size_t width = std::to_string(std::max(spec.tasks, 1U) - 1).size();
  const std::string number = std::to_string(task);
  return spec.to + std::string(width - std::min(width, number.size()), '0') + number;
}

std::string TaskName(const JobSpec& spec, std::uint32_t task, const std::vector<TaskInput>& inputs) {
  if (spec.over == JobOver::kObjects && task < inputs.size()) return inputs[task].name;
  if (spec.over == JobOver::kParts)
    return "part " + std::to_string(task + 1) + " of " + std::to_string(spec.tasks);
  return "task " + std::to_string(task);
}

std::vector<TaskInput> PiecesOf(const TaskInput& whole, std::uint64_t split) {
  if (split == 0 || whole.size <= split) return {whole};
  std::vector<TaskInput> pieces;
  for (std::uint64_t from = 0; from < whole.size; from += split) {
    const std::string number = std::to_string(pieces.size() + 1);
    const std::string zeros(kPieceDigits - std::min(kPieceDigits, number.size()), '0');
    pieces.push_back({.name = whole.name + "." + zeros + number,
                      .size = std::min(split, whole.size - from),
                      .digest = whole.digest,
                      .object = whole.name,
                      .from = from});
  }
  return pieces;
}

NodeId CoordinatorOf(std::string_view job, const std::vector<NodeId>& present) {
  const std::uint64_t key = Hash64(MainJob(job));
  const auto draw = [&](const NodeId& box) { return CombineHash(key, box.Prefix64()); };
  const auto first = std::ranges::max_element(present, {}, draw);
  return first == present.end() ? NodeId{} : *first;
}

std::vector<std::uint32_t> ShareWorkers(std::uint32_t workers, const std::vector<JobShare>& jobs) {
  std::vector<std::uint32_t> shares(jobs.size());
  std::vector<std::int32_t> priorities;
  for (const JobShare& job : jobs) priorities.push_back(job.priority);
  std::ranges::sort(priorities, std::greater{});
  priorities.erase(std::ranges::unique(priorities).begin(), priorities.end());
  for (const std::int32_t priority : priorities) {
    for (bool more = true; more && workers > 0;) {
      more = false;
      for (std::size_t i = 0; i < jobs.size() && workers > 0; ++i) {
        if (jobs[i].priority != priority || jobs[i].tasks == 0) continue;
        ++shares[i];
        --workers;
        more = true;
      }
    }
  }
  for (std::size_t i = 0; i < jobs.size(); ++i) {
    if (jobs[i].tasks == 0) shares[i] = std::max(workers, 1U);
  }
  return shares;
}

std::uint32_t WorkersBeside(std::uint32_t cores, double cores_of_others) {
  const auto others = static_cast<std::uint32_t>(std::lround(std::max(cores_of_others, 0.0)));
  return std::max(cores - std::min(cores, others), 1U);
}

}  // namespace hs
