#include "wire/jobs/job_words.h"

#include <functional>
#include <map>

#include "base/quote.h"
#include "core/jobs/job_quotes.h"
#include "wire/data/packing.h"
#include "wire/released/reasons.h"

namespace hs {
namespace {

// Named fields, one after the other: a reader passes over those that it does not know.
class FieldWriter {
 public:
  FieldWriter& Text(std::string_view name, std::string_view value) {
    packer_.Text(name).Text(value);
    return *this;
  }
  FieldWriter& Number(std::string_view name, std::uint64_t value) {
    return value == 0 ? *this : Text(name, std::to_string(value));
  }
  FieldWriter& Tasks(std::string_view name, const std::vector<std::uint32_t>& tasks) {
    TaskSet set;
    for (const std::uint32_t task : tasks) set.Add(task);
    return tasks.empty() ? *this : Text(name, set.Text());
  }
  std::string Take() { return packer_.Take(); }

 private:
  Packer packer_;
};

using Take = std::function<void(std::string_view value)>;

bool ReadFields(std::string_view bytes, const std::map<std::string_view, Take>& fields) {
  Unpacker in(bytes);
  while (!in.empty()) {
    const std::string_view name = in.Text();
    const std::string_view value = in.Text();
    const auto field = fields.find(name);
    if (in.good() && field != fields.end()) field->second(value);
  }
  return in.good();
}

template <typename Number>
Take Into(Number& number) {
  return [&number](std::string_view value) {
    std::uint64_t read = 0;
    for (const char c : value) {
      if (c < '0' || c > '9') return;
      read = read * 10 + static_cast<std::uint64_t>(c - '0');
    }
    number = static_cast<Number>(read);
  };
}
Take Into(std::string& text) {
  return [&text](std::string_view value) { text = value; };
}
Take Into(std::vector<std::string>& list) {
  return [&list](std::string_view value) { list.emplace_back(value); };
}
// Ranges are spelled out here, so their size has a limit.
Take Into(std::vector<std::uint32_t>& tasks) {
  return [&tasks](std::string_view value) {
    const auto set = TaskSet::Parse(value);
    if (!set || set->size() > 1'000'000) return;
    for (const auto& [first, last] : set->ranges()) {
      for (std::uint64_t task = first; task <= last; ++task)
        tasks.push_back(static_cast<std::uint32_t>(task));
    }
  };
}

std::string EndedText(const EndedTask& ended) {
  return Packer()
      .Number(ended.task, 4)
      .Number(static_cast<std::uint64_t>(ended.result), 1)
      .Number(ended.micros, 4)
      .Text(ended.words)
      .Number(static_cast<std::uint64_t>(ended.code), 1)
      .Take();
}

Take Into(std::vector<EndedTask>& list) {
  return [&list](std::string_view value) {
    Unpacker in(value);
    EndedTask ended;
    ended.task = static_cast<std::uint32_t>(in.Number(4));
    const std::uint64_t result = in.Number(1);
    ended.micros = static_cast<std::uint32_t>(in.Number(4));
    ended.words = in.Text();
    ended.code = in.empty() ? released::CodeOfTask(ended.words) : ReasonCodeOf(in.Number(1));
    if (!in.good() || result > static_cast<std::uint64_t>(TaskResult::kNoCommand)) return;
    ended.result = static_cast<TaskResult>(result);
    list.push_back(std::move(ended));
  };
}

// A piece has its object and its beginning behind its name, on lines of their own: neither names nor lines have several.
void PackInputs(Packer& packer, const std::vector<TaskInput>& inputs) {
  for (const TaskInput& input : inputs) {
    const std::string piece =
        input.object.empty() ? "" : "\n" + input.object + "\n" + std::to_string(input.from);
    packer.Text(input.name + piece).Number(input.size).Bytes(input.digest);
  }
}

bool TakePiece(TaskInput& input) {
  const std::size_t object = input.name.find('\n');
  if (object == std::string::npos) return true;
  const std::size_t from = input.name.find('\n', object + 1);
  if (from == std::string::npos) return false;
  input.object = input.name.substr(object + 1, from - object - 1);
  Into(input.from)(std::string_view(input.name).substr(from + 1));
  input.name.resize(object);
  return true;
}

}  // namespace

std::string JobText(const JobSpec& spec) {
  FieldWriter out;
  out.Text("id", spec.id);
  for (const std::string& word : spec.command) out.Text("command", word);
  out.Number("over", static_cast<std::uint64_t>(spec.over))
      .Text("glob", spec.glob)
      .Number("tasks", spec.tasks);
  out.Text("to", spec.to).Text("reduce", spec.reduce);
  out.Number("attempts", spec.rules.retries + std::uint64_t{1}).Number("workers_max", spec.rules.workers_max);
  out.Text("priority", std::to_string(spec.priority)).Number("timeout_ms", spec.timeout_ms);
  out.Number("split", spec.split);
  out.Number("output_max", spec.output_max)
      .Number("copies", spec.copies)
      .Number("worker", spec.worker ? 1 : 0);
  if (spec.bundle) out.Text("bundle", spec.bundle.Hex());
  out.Number("by_key", spec.by_key ? 1 : 0).Text("service", spec.service);
  if (spec.adds) out.Number("adds", 1);
  if (spec.parts > 1) out.Number("parts", spec.parts);
  for (const std::string& variable : spec.environment) out.Text("environment", variable);
  out.Text("image", spec.image.name).Text("start", spec.image.working_dir);
  for (const ImageLayers& image : spec.image.layers) {
    out.Text("architecture", image.architecture);
    for (const Digest& layer : image.layers) out.Text("layer", layer.Hex());
  }
  return out.Number("stamp", spec.stamp).Number("replaces", spec.replaces ? 1 : 0).Take();
}

std::optional<JobSpec> ReadJob(std::string_view bytes) {
  JobSpec spec;
  std::uint32_t attempts = 1;
  std::uint32_t over = 0;
  const Take priority = [&](std::string_view value) {
    const bool negative = value.starts_with('-');
    std::uint32_t size = 0;
    Into(size)(value.substr(negative ? 1 : 0));
    spec.priority = static_cast<std::int32_t>(size) * (negative ? -1 : 1);
  };
  const Take bundle = [&](std::string_view value) {
    spec.bundle = Digest::FromHex(value).value_or(Digest{});
  };
  const Take architecture = [&](std::string_view value) {
    spec.image.layers.push_back({std::string(value), {}});
  };
  const Take layer = [&](std::string_view value) {
    const auto digest = Digest::FromHex(value);
    if (digest && !spec.image.layers.empty()) spec.image.layers.back().layers.push_back(*digest);
  };
  const bool good = ReadFields(bytes, {{"id", Into(spec.id)},
                                       {"by_key", Into(spec.by_key)},
                                       {"parts", Into(spec.parts)},
                                       {"service", Into(spec.service)},
                                       {"environment", Into(spec.environment)},
                                       {"image", Into(spec.image.name)},
                                       {"start", Into(spec.image.working_dir)},
                                       {"architecture", architecture},
                                       {"layer", layer},
                                       {"command", Into(spec.command)},
                                       {"over", Into(over)},
                                       {"glob", Into(spec.glob)},
                                       {"tasks", Into(spec.tasks)},
                                       {"to", Into(spec.to)},
                                       {"reduce", Into(spec.reduce)},
                                       {"attempts", Into(attempts)},
                                       {"workers_max", Into(spec.rules.workers_max)},
                                       {"priority", priority},
                                       {"timeout_ms", Into(spec.timeout_ms)},
                                       {"output_max", Into(spec.output_max)},
                                       {"split", Into(spec.split)},
                                       {"copies", Into(spec.copies)},
                                       {"worker", Into(spec.worker)},
                                       {"bundle", bundle},
                                       {"adds", Into(spec.adds)},
                                       {"replaces", Into(spec.replaces)},
                                       {"stamp", Into(spec.stamp)}});
  if (!good || spec.command.empty() || attempts == 0 || over > static_cast<std::uint32_t>(JobOver::kParts))
    return std::nullopt;
  spec.over = static_cast<JobOver>(over);
  spec.rules.retries = attempts - 1;
  return spec;
}

std::string InputsText(const std::vector<TaskInput>& inputs) {
  Packer packer;
  PackInputs(packer, inputs);
  return packer.Take();
}

std::optional<std::vector<TaskInput>> ReadInputs(std::string_view bytes) {
  std::vector<TaskInput> inputs;
  Unpacker in(bytes);
  while (!in.empty()) {
    TaskInput input;
    input.name = in.Text();
    input.size = in.Number();
    input.digest = in.Bytes<Digest>();
    if (!TakePiece(input)) return std::nullopt;
    inputs.push_back(std::move(input));
  }
  if (!in.good()) return std::nullopt;
  return inputs;
}

std::string ReportText(const JobReport& report) {
  FieldWriter out;
  out.Text("job", report.job).Number("workers", report.report.workers);
  for (const EndedTask& ended : report.report.ended) out.Text("ended", EndedText(ended));
  return out.Tasks("running", report.report.running).Tasks("waiting", report.report.waiting).Take();
}

std::optional<JobReport> ReadReport(std::string_view bytes) {
  JobReport report;
  const bool good = ReadFields(bytes, {{"job", Into(report.job)},
                                       {"workers", Into(report.report.workers)},
                                       {"ended", Into(report.report.ended)},
                                       {"running", Into(report.report.running)},
                                       {"waiting", Into(report.report.waiting)}});
  if (!good) return std::nullopt;
  return report;
}

std::string OrderText(const JobOrder& order) {
  FieldWriter out;
  // In their order: inputs stand beside them.
  Packer run;
  for (const std::uint32_t task : order.order.run) run.Number(task, 4);
  out.Text("run", run.Take()).Text("inputs", InputsText(order.inputs));
  out.Tasks("drop", order.order.drop).Tasks("end", order.order.end);
  out.Number("workers", order.order.workers).Number("over", order.order.over ? 1 : 0);
  return out.Number("retried", order.retried).Take();
}

std::optional<JobOrder> ReadOrder(std::string_view bytes) {
  JobOrder order;
  bool readable = true;
  const Take run = [&](std::string_view value) {
    Unpacker in(value);
    while (!in.empty()) order.order.run.push_back(static_cast<std::uint32_t>(in.Number(4)));
  };
  const Take inputs = [&](std::string_view value) {
    auto read = ReadInputs(value);
    readable = read.has_value();
    if (read) order.inputs = *std::move(read);
  };
  const bool good = ReadFields(bytes, {{"run", run},
                                       {"inputs", inputs},
                                       {"drop", Into(order.order.drop)},
                                       {"end", Into(order.order.end)},
                                       {"workers", Into(order.order.workers)},
                                       {"over", Into(order.order.over)},
                                       {"retried", Into(order.retried)}});
  if (!good || !readable || (!order.inputs.empty() && order.inputs.size() != order.order.run.size()))
    return std::nullopt;
  return order;
}

std::string PieceRequestText(const PieceRequest& request) {
  FieldWriter out;
  out.Text("job", request.job).Number("part", request.part).Number("from", request.from);
  return out.Tasks("tasks", request.tasks).Take();
}

std::optional<PieceRequest> ReadPieceRequest(std::string_view bytes) {
  PieceRequest request;
  const bool good = ReadFields(bytes, {{"job", Into(request.job)},
                                       {"part", Into(request.part)},
                                       {"from", Into(request.from)},
                                       {"tasks", Into(request.tasks)}});
  if (!good) return std::nullopt;
  return request;
}

std::string PiecesText(const std::vector<ResultPiece>& pieces) {
  Packer packer;
  for (const ResultPiece& piece : pieces) packer.Number(piece.size).Text(piece.bytes);
  return packer.Take();
}

std::optional<std::vector<ResultPiece>> ReadPieces(std::string_view bytes) {
  std::vector<ResultPiece> pieces;
  Unpacker in(bytes);
  while (!in.empty()) {
    const std::uint64_t size = in.Number();
    pieces.push_back({size, std::string(in.Text())});
  }
  if (!in.good()) return std::nullopt;
  return pieces;
}

std::string StateText(const JobState& state) {
  const JobProgress& progress = state.progress;
  FieldWriter out;
  out.Number("tasks", progress.tasks).Number("done", progress.done).Number("failed", progress.failed);
  out.Number("running", progress.running)
      .Number("elsewhere", progress.elsewhere)
      .Number("boxes", progress.boxes);
  if (progress.left >= 0s) out.Number("left_ms", static_cast<std::uint64_t>(ToMs(progress.left)) + 1);
  out.Number("over", progress.over ? 1 : 0).Text("stopped", progress.stopped).Number("ended", state.ended);
  if (!progress.stopped.empty()) out.Number("stop_code", static_cast<std::uint64_t>(progress.stop_code));
  for (const std::string& line : state.running) out.Text("under way", line);
  for (const std::string& note : state.notes) out.Text("note", note);
  for (const std::string& failure : state.failures) out.Text("failure", failure);
  if (state.finished.size() > 0) out.Text("finished", state.finished.Text());
  return out.Number("retried", state.retried).Number("others", state.others).Take();
}

std::optional<JobState> ReadState(std::string_view bytes) {
  JobState state;
  JobProgress& progress = state.progress;
  std::uint64_t left_ms = 0;
  constexpr std::uint64_t kAbsent = 256;
  std::uint64_t stop_code = kAbsent;
  const Take finished = [&](std::string_view value) {
    state.finished = TaskSet::Parse(value).value_or(TaskSet{});
  };
  const bool good = ReadFields(bytes, {{"tasks", Into(progress.tasks)},
                                       {"done", Into(progress.done)},
                                       {"failed", Into(progress.failed)},
                                       {"running", Into(progress.running)},
                                       {"elsewhere", Into(progress.elsewhere)},
                                       {"boxes", Into(progress.boxes)},
                                       {"left_ms", Into(left_ms)},
                                       {"over", Into(progress.over)},
                                       {"stopped", Into(progress.stopped)},
                                       {"stop_code", Into(stop_code)},
                                       {"ended", Into(state.ended)},
                                       {"retried", Into(state.retried)},
                                       {"others", Into(state.others)},
                                       {"finished", finished},
                                       {"under way", Into(state.running)},
                                       {"note", Into(state.notes)},
                                       {"failure", Into(state.failures)}});
  if (!good) return std::nullopt;
  progress.stop_code =
      stop_code == kAbsent ? released::CodeOfTask(progress.stopped) : ReasonCodeOf(stop_code);
  if (left_ms > 0) progress.left = std::chrono::milliseconds(left_ms - 1);
  return state;
}

std::string RequestText(const JobRequest& request) {
  return Packer().Text(JobText(request.spec)).Text(InputsText(request.inputs)).Take();
}

std::optional<JobRequest> ReadRequest(std::string_view bytes) {
  Unpacker in(bytes);
  auto spec = ReadJob(in.Text());
  auto inputs = ReadInputs(in.Text());
  if (!in.good() || !spec || !inputs) return std::nullopt;
  return JobRequest{*std::move(spec), *std::move(inputs)};
}

std::string ShownText(const std::vector<ShownJob>& jobs) {
  Packer out;
  for (ShownJob job : jobs) {
    QuoteJob(job.spec, job.state, RevealQuotes);  // while its variables are known
    job.state.finished = {};
    out.Text(JobText(job.spec)).Text(StateText(job.state));
  }
  return out.Take();
}

std::optional<std::vector<ShownJob>> ReadShown(std::string_view bytes) {
  std::vector<ShownJob> jobs;
  Unpacker in(bytes);
  while (!in.empty()) {
    auto spec = ReadJob(in.Text());
    auto state = ReadState(in.Text());
    if (!in.good() || !spec || !state) return std::nullopt;
    jobs.push_back({*std::move(spec), *std::move(state)});
  }
  if (!in.good()) return std::nullopt;
  return jobs;
}

}  // namespace hs
