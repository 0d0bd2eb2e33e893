#include "runtime/jobs/coordination.h"

#include <algorithm>
#include <chrono>
#include <iterator>

#include "core/jobs/job.h"
#include "runtime/jobs/output.h"
#include "runtime/os/clock.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

constexpr Duration kRecruitEvery = 1s;
constexpr Duration kReplacePatience = 30s;  // while boxes do not answer, or an earlier run does not end
constexpr std::size_t kShownMax = 50;
constexpr std::uint64_t kJobIsNew = 3600ULL * 1'000'000;  // microseconds
constexpr std::size_t kNotesTold = 20;                    // of one job, as events

std::uint64_t WallMicros() {
  return static_cast<std::uint64_t>(std::chrono::system_clock::now().time_since_epoch() / 1us);
}

struct DoneRecords {
  TaskSet tasks;
  std::uint64_t retried = 0;  // when the newest record of a retry was written
};

// `box`: whose records; none: of all boxes.
Result<DoneRecords> LoadDone(Objects& objects, const std::string& id, NodeId box = {}) {
  DoneRecords done;
  const std::string prefix = JobObject("done", id) + "/" + (box == NodeId{} ? "" : box.Hex() + "-");
  const auto rows = ListEvery(objects, prefix);
  if (!rows) return std::unexpected(rows.error());
  for (const ObjectInfo& row : *rows) {
    const auto text = ReadObject(objects, row.name);
    if (!text && text.error().reaction != Reaction::kFixInput) return std::unexpected(text.error());
    const auto set = text ? TaskSet::Parse(*text) : std::nullopt;
    if (!set) continue;
    for (const auto& [first, last] : set->ranges()) done.tasks.Add(first, last);
    if (row.name.find(kRetryRecord) != std::string::npos) done.retried = std::max(done.retried, row.stamp);
  }
  return done;
}

// For people a part is a task as any other.
void AddParts(JobState& state, const JobState& parts) {
  JobProgress& progress = state.progress;
  progress.tasks += parts.progress.tasks;
  progress.done += parts.progress.done;
  progress.failed += parts.progress.failed;
  progress.running = parts.progress.running;
  progress.boxes = std::max(progress.boxes, parts.progress.boxes);
  progress.left = parts.progress.left;
  state.running = parts.running;
  state.notes.insert(state.notes.end(), parts.notes.begin(), parts.notes.end());
  state.failures.insert(state.failures.end(), parts.failures.begin(), parts.failures.end());
}

}  // namespace

Result<std::string> ReadObject(Objects& objects, const std::string& name) {
  const auto open = objects.Open(name);
  if (!open) return std::unexpected(open.error());
  return ReadFile((*open)->path());
}

Result<JobSpec> LoadJob(Objects& objects, const std::string& id) {
  const auto text = ReadObject(objects, JobObject("def", id));
  if (!text) {
    if (text.error().reaction == Reaction::kFixInput) return BadInput("there is no job " + id);
    return std::unexpected(text.error());
  }
  auto spec = ReadJob(*text);
  if (!spec || spec->id != id) return BadInput("job " + id + " is not readable: a later release wrote it");
  return *std::move(spec);
}

Result<std::vector<TaskInput>> LoadInputs(Objects& objects, const std::string& id) {
  const auto text = ReadObject(objects, JobObject("in", id));
  if (!text) return std::unexpected(text.error());
  auto inputs = ReadInputs(*text);
  if (!inputs) return BadInput("the inputs of job " + id + " are damaged");
  return *std::move(inputs);
}

Result<std::optional<JobState>> LoadEnd(Objects& objects, const std::string& id) {
  const auto text = ReadObject(objects, JobObject("end", id));
  if (text) return ReadState(*text);
  if (text.error().reaction == Reaction::kFixInput) return std::nullopt;
  return std::unexpected(text.error());
}

Decision EndEvent(const ShownJob& job) {
  const JobProgress& progress = job.state.progress;
  const bool early = !progress.stopped.empty();
  const std::string count = std::to_string(progress.done) + " of " + std::to_string(progress.tasks);
  return {early                 ? "job.stopped"
          : progress.failed > 0 ? "job.failed"
                                : "job.done",
          SubjectOf(job.spec),
          "job " + job.spec.id + ": " + count + " tasks done" + (early ? ": " + progress.stopped : ""),
          {ReasonCode::kJobEnded, job.spec.id}};
}

Coordination::Coordination(Objects& objects, JobSpec spec, RunnerOptions options)
    : objects_(objects),
      spec_(std::move(spec)),
      options_(std::move(options)),
      coordinator_(spec_.rules, spec_.tasks) {}

Result<std::unique_ptr<Coordination>> Coordination::Take(Objects& objects, const std::string& id,
                                                         RunnerOptions options) {
  auto spec = LoadJob(objects, id);
  if (!spec) return std::unexpected(spec.error());
  std::unique_ptr<Coordination> job(new Coordination(objects, *std::move(spec), std::move(options)));
  if (auto loaded = job->Load(); !loaded) return std::unexpected(loaded.error());
  if (!job->ended_) {
    job->drive_ = std::thread([raw = job.get()] { raw->Drive(); });
    job->recruit_ = std::thread([raw = job.get()] { raw->Recruit(); });
  }
  return job;
}

Coordination::~Coordination() {
  {
    const std::lock_guard lock(mutex_);
    ending_ = true;
  }
  changed_.notify_all();
  if (drive_.joinable()) drive_.join();
  if (recruit_.joinable()) recruit_.join();
}

Result<void> Coordination::Load() {
  auto end = LoadEnd(objects_, spec_.id);
  const auto done = LoadDone(objects_, spec_.id);
  if (!done) return std::unexpected(done.error());
  // Boxes that may have its end are away. One that has ended keeps no records of its tasks, and a new one has none yet.
  retried_ = done->retried;
  const bool goes_on = done->tasks.size() > 0 || WallMicros() < std::max(spec_.stamp, retried_) + kJobIsNew;
  if (!end && !goes_on) return std::unexpected(end.error());
  if (end && *end) {
    end_ = *std::move(end);
    ended_ = true;
    return {};
  }
  if (spec_.over != JobOver::kNumbers) {
    auto inputs = LoadInputs(objects_, spec_.id);
    if (!inputs) return std::unexpected(inputs.error());
    if (inputs->size() != spec_.tasks) return BadInput("the inputs of job " + spec_.id + " are damaged");
    inputs_ = *std::move(inputs);
  }
  coordinator_.SetDone(done->tasks);
  for (std::uint32_t task = 0; spec_.over == JobOver::kObjects && task < spec_.tasks; ++task) {
    if (done->tasks.Has(task)) continue;
    const TaskInput& input = inputs_[task];
    coordinator_.SetInput(task,
                          input.object.empty() ? objects_.Holders(input.name)
                                               : objects_.HoldersAt(input.object, input.digest, input.from),
                          input.size);
  }
  if (objects_.Stat(JobObject("stop", spec_.id))) Stop();
  return {};
}

JobOrder Coordination::Answer(const BoxReport& report) {
  const Time now = MonotonicNow();
  const std::lock_guard lock(mutex_);
  JobOrder order{.retried = retried_};
  if (ended_) {
    order.order.over = true;
    return order;
  }
  heard_[report.box] = now;
  order.order = coordinator_.Step(now, report);
  if (!inputs_.empty()) {
    for (const std::uint32_t task : order.order.run) order.inputs.push_back(inputs_[task]);
  }
  if (order.order.over) changed_.notify_all();
  return order;
}

void Coordination::Stop() {
  const std::lock_guard lock(mutex_);
  stopped_ = true;
  coordinator_.Stop("stopped");
  changed_.notify_all();
}

void Coordination::AwaitEnd() {
  if (drive_.joinable()) drive_.join();
}

bool Coordination::AllDone() const {
  const std::lock_guard lock(mutex_);
  return coordinator_.Progress(MonotonicNow()).over;
}

void Coordination::Recruit() {
  while (!ending_ && !ended_) {
    std::vector<std::thread> calls;
    for (const DataMember& member : objects_.Members()) {
      {
        const std::lock_guard lock(mutex_);
        const auto heard = heard_.find(member.id);
        if (heard != heard_.end() && MonotonicNow() - heard->second < 2 * kRecruitEvery) continue;
      }
      // One that does not answer is asked again.
      if (member.present && !member.drained)
        calls.emplace_back([this, id = member.id] { (void)objects_.Call(id, "/jobs/join", spec_.id); });
    }
    for (std::thread& call : calls) call.join();
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, kRecruitEvery, [&] { return ending_ || ended_; });
  }
}

// What boxes that reported and are gone now have recorded. Their last tasks may be done without a report of it.
TaskSet Coordination::RecordedByLost(const ReachableBoxes& present) {
  std::vector<NodeId> lost;
  {
    const std::lock_guard lock(mutex_);
    std::erase_if(heard_, [&](const auto& entry) {
      const bool gone = std::ranges::find(present.boxes, entry.first) == present.boxes.end();
      if (gone) lost.push_back(entry.first);
      return gone;
    });
  }
  TaskSet tasks;
  for (const NodeId box : lost) {
    // Without the records those tasks run again.
    const auto done = LoadDone(objects_, spec_.id, box);
    if (!done) continue;
    for (const auto& [first, last] : done->tasks.ranges()) tasks.Add(first, last);
  }
  return tasks;
}

void Coordination::Drive() {
  while (!ending_) {
    ReachableBoxes present;
    for (const DataMember& member : objects_.Members()) {
      if (member.present) present.boxes.push_back(member.id);
    }
    const TaskSet left = RecordedByLost(present);
    std::unique_lock lock(mutex_);
    coordinator_.SetDone(left);
    coordinator_.Step(MonotonicNow(), present);
    TellNotes();
    const JobProgress progress = coordinator_.Progress(MonotonicNow());
    if (progress.over) {
      lock.unlock();
      const auto others =
          progress.stopped.empty() && progress.failed == 0 ? Complete() : Result<std::uint32_t>(0);
      if (!ending_) WriteEnd(others);
      return;
    }
    changed_.wait_for(lock, 200ms, [&] { return ending_ || coordinator_.Progress(MonotonicNow()).over; });
  }
}

Result<std::uint32_t> Coordination::Complete() {
  if (!spec_.reduce.empty()) {
    if (auto reduced = ReduceAll(); !reduced) return BadInput("--reduce: " + reduced.error().message);
  }
  if (!spec_.replaces) return 0;
  const auto cancelled = [this] { return ending_ || stopped_; };
  const Time give_up = MonotonicNow() + kReplacePatience;
  while (true) {
    auto others = RemoveStaleResults(objects_, spec_, inputs_, cancelled);
    if (others || others.error().reaction == Reaction::kFixInput) return others;
    std::unique_lock lock(mutex_);
    if (changed_.wait_for(lock, 200ms, cancelled) || MonotonicNow() > give_up)
      return BadInput("results of earlier jobs are still below " + spec_.to + ": " + others.error().message);
  }
}

// With the lock held.
void Coordination::TellNotes() {
  const auto& notes = coordinator_.notes();
  const std::string id(MainJob(spec_.id));
  std::size_t fresh = std::min(coordinator_.noted() - seen_notes_, notes.size());
  seen_notes_ = coordinator_.noted();
  for (; fresh > 0 && told_notes_ <= kNotesTold; --fresh, ++told_notes_) {
    const JobNote& note = notes[notes.size() - fresh];
    const bool last = told_notes_ == kNotesTold;
    options_.tell({note.kind == JobNote::Kind::kFailed ? "job.task-failed" : "job.task", SubjectOf(spec_),
                   last ? "more is in: homeostat jobs show " + id : "job " + id + ": " + NoteText(note)});
  }
}

void Coordination::WriteEnd(const Result<std::uint32_t>& others) {
  JobState state = Show().state;
  state.ended = WallMicros();
  state.running.clear();
  state.others = others.value_or(0);
  if (!others) state.progress.stopped = others.error().message;
  // A retry needs to know what is done.
  while (!IsComplete(state)) {
    if (auto done = LoadDone(objects_, spec_.id)) {
      state.finished = std::move(done->tasks);
      break;
    }
    std::unique_lock lock(mutex_);
    if (changed_.wait_for(lock, 500ms, [&] { return ending_.load(); })) return;
  }
  const std::string text = StateText(state);
  auto put = objects_.Put({{.name = JobObject("end", spec_.id), .bytes = text, .only_if_absent = true}});
  while (!put) {
    std::unique_lock lock(mutex_);
    // The next coordinator needs the records.
    if (changed_.wait_for(lock, 500ms, [&] { return ending_.load(); })) return;
    lock.unlock();
    put = objects_.Put({{.name = JobObject("end", spec_.id), .bytes = text, .only_if_absent = true}});
  }
  const bool first = put->front().written;
  // Another coordinator was faster, and has tidied up by now.
  if (const auto end = first ? std::nullopt : LoadEnd(objects_, spec_.id).value_or(std::nullopt); end)
    state = *end;
  if (first && !ending_ && spec_.over != JobOver::kParts) options_.tell(EndEvent({spec_, state}));
  const bool complete = IsComplete(state);
  {
    const std::lock_guard lock(mutex_);
    end_ = std::move(state);
    ended_ = true;
  }
  changed_.notify_all();
  // From here on nobody needs them. A retry needs the parts that are reduced.
  for (const char* kind : {"done", "part"}) {
    if (!complete && kind == std::string_view("part")) continue;
    const auto records = objects_.List(JobObject(kind, spec_.id) + "/", "", kJobRowsMax);
    for (std::size_t i = 0; records && i < records->size(); ++i) (void)objects_.Remove((*records)[i].name);
  }
}

// ---------------------------------------------------------------------------------------------------- for people

std::string Coordination::NameOf(NodeId box) const {
  for (const DataMember& member : objects_.Members()) {
    if (member.id == box) return member.name;
  }
  return box.Short();
}

std::string Coordination::NoteText(const JobNote& note) const {
  const std::string task = TaskName(spec_, note.task, inputs_);
  const std::string box = NameOf(note.box);
  switch (note.kind) {
    case JobNote::Kind::kAgain:
      return task + " runs again: " + note.words + " on " + box;
    case JobNote::Kind::kFailed:
      return task + " failed on " + box + ": " + note.words;
    case JobNote::Kind::kElsewhere:
      return task + " runs on " + box + ", which fetches its input: " + note.words;
    case JobNote::Kind::kTwice:
      return task + " runs on " + box + " too: " + note.words;
    case JobNote::Kind::kLost:
      return task + " runs again: " + box + " was lost while it ran";
    case JobNote::Kind::kNoCommand:
      return box + " gets no tasks: " + note.words;
  }
  return task;
}

// With the lock held.
JobState Coordination::StateNow() const {
  if (end_) return *end_;
  const Time now = MonotonicNow();
  JobState state{.progress = coordinator_.Progress(now), .retried = retried_};
  for (const JobCoordinator::UnderWay& each : coordinator_.Under(now, kShownMax)) {
    const char* why = spec_.over != JobOver::kObjects ? ""
                      : each.elsewhere                ? ", which fetched its input"
                                                      : ", which has a copy of it";
    state.running.push_back(TaskName(spec_, each.task, inputs_) + " for " + std::to_string(each.runs / 1s) +
                            " s on " + NameOf(each.box) + why);
  }
  for (const JobNote& note : coordinator_.notes()) state.notes.push_back(NoteText(note));
  for (const auto& [task, words] : coordinator_.failures()) {
    if (state.failures.size() < kShownMax)
      state.failures.push_back(TaskName(spec_, task, inputs_) + ": " + words);
  }
  if (parts_) AddParts(state, *parts_);
  return state;
}

ShownJob Coordination::Show() const {
  const std::lock_guard lock(mutex_);
  return {spec_, StateNow()};
}

}  // namespace hs
