#include "core/jobs/results.h"

#include <algorithm>
#include <map>
#include <set>

namespace hs {
namespace {

bool IsNumber(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

// `a.log` of `a.log.00002`; other names stay as they are.
std::string_view WithoutPieceNumber(std::string_view name) {
  const std::size_t dot = name.rfind('.');
  const bool piece =
      dot != std::string_view::npos && name.size() - dot > kPieceDigits && IsNumber(name.substr(dot + 1));
  return piece ? name.substr(0, dot) : name;
}

bool WritesAmongInputs(const JobSpec& job) {
  const std::string_view folder = FixedFolder(job.glob);
  return job.to.size() > folder.size() && job.to.starts_with(folder);
}

// The names that a job claims below its prefix.
class ResultScope {
 public:
  ResultScope(const JobSpec& job, const std::vector<TaskInput>& inputs) : job_(job) {
    if (job.over != JobOver::kObjects) return;
    for (const TaskInput& input : inputs)
      wholes_.insert(ResultName(job, 0, input.object.empty() ? input.name : input.object));
  }

  // `name`: of a result.
  bool IsInput(const std::string& name) const {
    return job_.over == JobOver::kObjects && !WritesAmongInputs(job_) && Selects(job_.glob, name);
  }

  // `writer`: the job whose result it is; null: not known.
  bool Has(const std::string& name, const JobSpec* writer) const {
    const bool over_objects = job_.over == JobOver::kObjects;
    if (IsInput(name)) return false;
    if (writer != nullptr && IsRerun(job_, *writer)) return true;
    if (!over_objects) return IsNumber(std::string_view(name).substr(job_.to.size()));
    const std::string_view whole = writer == nullptr || writer->split > 0 ? WithoutPieceNumber(name) : name;
    if (wholes_.contains(name) || wholes_.contains(whole)) return true;
    if (writer == nullptr) return false;
    return Selects(job_.glob, std::string(FixedFolder(writer->glob)).append(whole.substr(job_.to.size())));
  }

 private:
  const JobSpec& job_;
  std::set<std::string, std::less<>> wholes_;  // names of results as they are without --split
};

using WritersByStamp = std::map<std::uint64_t, const JobSpec*>;

// The reduction carries no stamp of a job: it is that of the last job with --reduce before it.
const JobSpec* FindWriter(const WritersByStamp& writers, const OutputObject& object, bool reduction) {
  if (const auto writer = writers.find(object.job_stamp); writer != writers.end()) return writer->second;
  const JobSpec* last = nullptr;
  if (!reduction) return last;
  for (const auto& [stamp, writer] : writers) {
    if (stamp <= object.stamp && !writer->reduce.empty()) last = writer;
  }
  return last;
}

}  // namespace

std::uint64_t StaleBefore(const JobSpec& job, const OutputReview& review, std::string_view name) {
  const bool reduction = name.substr(job.to.size()) == kReducedName;
  return reduction ? std::max(job.stamp, review.stale_reduction + 1) : job.stamp;
}

bool IsResultAmongInputs(const JobSpec& job, std::string_view name, std::uint64_t job_stamp) {
  return WritesAmongInputs(job) && name.starts_with(job.to) &&
         (job_stamp != 0 || name.substr(job.to.size()) == kReducedName);
}

bool IsRerun(const JobSpec& a, const JobSpec& b) {
  return a.over != JobOver::kObjects || b.over != JobOver::kObjects || a.glob == b.glob;
}

JobSpec WriterOf(const JobSpec& job) {
  JobSpec writer;
  writer.id = job.id;
  writer.command = {"-"};
  writer.over = job.over;
  writer.glob = job.glob;
  writer.to = job.to;
  if (!job.reduce.empty()) writer.reduce.push_back('-');
  writer.split = job.split;
  writer.stamp = job.stamp;
  return writer;
}

OutputReview ReviewOutput(const JobSpec& job, const std::vector<TaskInput>& inputs,
                          const std::vector<JobSpec>& writers, const std::vector<OutputObject>& objects) {
  OutputReview review;
  std::vector<bool> named(objects.size());  // the job has a result of this name
  for (std::uint32_t task = 0; task < job.tasks; ++task) {
    const std::string name = ResultName(job, task, task < inputs.size() ? inputs[task].name : std::string());
    const auto object = std::ranges::lower_bound(objects, name, {}, &OutputObject::name);
    if (object == objects.end() || object->name != name) continue;
    named[static_cast<std::size_t>(object - objects.begin())] = true;
    if ((object->job_stamp != 0 ? object->job_stamp : object->stamp) >= job.stamp) review.present.Add(task);
  }
  WritersByStamp by_stamp;
  for (const JobSpec& writer : writers) by_stamp.emplace(writer.stamp, &writer);
  const ResultScope scope(job, inputs);
  const std::string reduced = job.to + std::string(kReducedName);
  std::set<std::uint64_t> staying;  // stamps of jobs
  std::set<std::uint64_t> redone;   // stamps of jobs with a result that this job replaces
  std::map<std::uint64_t, std::string>
      left;  // by the stamp of a known earlier job: one of its results that stay
  for (std::size_t i = 0; i < objects.size(); ++i) {
    const OutputObject& object = objects[i];
    const bool reduction = object.name == reduced && object.job_stamp == 0;
    if (reduction && !job.reduce.empty()) continue;
    const JobSpec* writer = FindWriter(by_stamp, object, reduction);
    const std::uint64_t written_by = writer != nullptr ? writer->stamp : object.job_stamp;
    const bool claimed = named[i] || (written_by != 0 && scope.Has(object.name, writer));
    if (claimed && writer != nullptr && written_by > job.stamp) review.later_job = writer->id;
    if (claimed && !reduction) redone.insert(written_by);
    if (named[i]) continue;
    if (claimed && written_by < job.stamp) {
      review.stale.push_back(object.name);
      if (reduction) review.stale_reduction = object.stamp;
    } else {
      ++review.others;
      staying.insert(written_by);
      if (writer != nullptr && written_by < job.stamp && !scope.IsInput(object.name))
        left.try_emplace(written_by, object.name);
    }
  }
  for (const auto& [stamp, name] : left) {
    const std::string& glob = by_stamp.at(stamp)->glob;
    const auto selected = [&](const TaskInput& input) {
      return Selects(glob, input.object.empty() ? input.name : input.object);
    };
    if (redone.contains(stamp) || std::ranges::any_of(inputs, selected)) review.left_over = name;
  }
  for (const auto& [stamp, writer] : by_stamp) {
    // A job over other objects may still run and have no result yet.
    const bool ended = IsRerun(job, *writer) || stamp + kJobKeptMicros < job.stamp;
    if (stamp < job.stamp && ended && !staying.contains(stamp)) review.spent.push_back(stamp);
  }
  return review;
}

}  // namespace hs
