#include "runtime/agent/request_recorder.h"

#include "core/node/node.h"
#include "runtime/door/commands.h"
#include "runtime/os/clock.h"

namespace hs {
namespace {

// Of each service. Beyond these, a storm would keep the agent's thread from its other work.
constexpr int kAccessLinesBurst = 10'000, kAccessLinesPerSecond = 1000;

}  // namespace

void RequestRecorder::RecordLine(const Node& node, std::string_view line) {
  std::optional<FailedRequest> failed = ParseFailedRequest(line);
  if (failed && failed->request.id.empty() && quota_.Admit(*failed)) Store(node, *std::move(failed), files_);
}

void RequestRecorder::RecordAccessLine(const Node& node, std::string_view line) {
  const std::optional<std::string_view> service = ServiceOfAccessLine(line);
  if (!service) {
    // HAProxy does not say whose lines it has dropped.
    const std::uint64_t dropped = ParseDroppedLines(line).value_or(0);
    for (const auto& [name, lines] : access_lines_) access_left_out_[name] += dropped / access_lines_.size();
    return;
  }
  const auto known = access_lines_.find(*service);
  if (known != access_lines_.end() && known->second >= kAccessLinesBurst) {
    ++access_left_out_[known->first];
  } else if (std::optional<FailedRequest> logged = ParseAccessLine(line)) {
    ++access_lines_[logged->service];
    quota_.CountKept(*logged);
    Store(node, *std::move(logged), access_files_);
  }
}

void RequestRecorder::Store(const Node& node, FailedRequest logged, RequestFiles& files) {
  constexpr int kWrittenAtOnce = 20;  // Further lines wait for the end of the second, or until they are many.
  constexpr int kUnwrittenMax = 1000;
  logged.request.replica = ReplicaNameOf(node, logged);
  logged.request.door = NameOf(node.Members(), self_);
  files.Add(WallNow(), logged.service, LoggedRequestText(logged.request));
  if (++lines_this_second_ <= kWrittenAtOnce || lines_this_second_ % kUnwrittenMax == 0) files.Flush();
}

void RequestRecorder::RecordCounts(const std::vector<WorkerStats>& workers) {
  for (const auto& [service, count] : quota_.TakeLeftOut(workers))
    files_.AddLeftOut(WallNow(), service, count);
  for (const auto& [service, count] : std::exchange(access_left_out_, {})) {
    if (count > 0) access_files_.AddLeftOut(WallNow(), service, count);
  }
  for (auto& [service, lines] : access_lines_) lines -= kAccessLinesPerSecond;
  std::erase_if(access_lines_, [](const auto& entry) { return entry.second <= 0; });
  lines_this_second_ = 0;
  files_.Flush();
  access_files_.Flush();
}

// Without an answer, the door knows only the box that it chose. That names the replica if the box has just one.
std::string RequestRecorder::ReplicaNameOf(const Node& node, const FailedRequest& failed) const {
  const bool here = failed.server == kOwnServer || (failed.replica && !NodeId::FromHex(failed.server));
  const NodeId box = here ? self_ : NodeId::FromHex(failed.server).value_or(NodeId{});
  const std::shared_ptr<const RecordBody> body = node.ReportOf(box);
  std::vector<ReplicaId> candidates;
  if (const auto* report = std::get_if<NodeReport>(body.get())) {
    for (const ReplicaStatus& status : report->replicas) {
      if (status.id == failed.replica) return ReplicaName(status.service, status.id);
      if (status.service == failed.service) candidates.push_back(status.id);
    }
  }
  if (failed.replica) return ReplicaName(failed.service, *failed.replica);
  if (candidates.size() != 1 || failed.request.outcome == "refused") return "";
  return ReplicaName(failed.service, candidates.front());
}

}  // namespace hs
