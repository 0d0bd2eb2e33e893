#include "sim/record/recorded_events.h"

#include <algorithm>
#include <tuple>

namespace hs::sim {

std::vector<AuditSegment> RecordedEvents::BoxRecord::List() const {
  std::vector<AuditSegment> segments;
  for (const auto& [id, bytes] : files) segments.push_back({id, bytes.size()});
  return segments;
}

RecordedEvents::BoxRecord& RecordedEvents::RecordOf(HostIndex index) {
  const Host& host = world_.host(index);
  BoxRecord& box = boxes_[index];
  if (std::exchange(box.disk, host.disk.node) != host.disk.node) {
    box.files.clear();
    box.replicator.reset();
  }
  if (std::exchange(box.life, host.life) != host.life || !box.replicator) {
    box.own = record::MakeSegmentId(record::Tier::kNotable, 0, prng_.Next());
    box.replicator.emplace(box.disk);
  }
  return box;
}

void RecordedEvents::Schedule(Time end) {
  writes_until_ = end;
  world_.Watch(this);
  Pulse();
}

void RecordedEvents::OnOutput(Time now, const Host& host, const Output& output) {
  const auto* emitted = std::get_if<EmitEvent>(&output);
  if (emitted == nullptr || !emitted->spread || record::IsRoutine(emitted->event)) return;
  if (now >= writes_until_ || host.disk_full || host.index >= boxes_.size()) return;
  const Event& event = emitted->event;
  BoxRecord& box = RecordOf(host.index);
  box.replicator->NoteOwnEvent(event);
  std::string& file = box.files[box.own];
  file +=
      record::EncodeFrame({record::Tier::kNotable, {event.at_ms, event.at_ms}, record::OrderedEvent{event}});
  written_.push_back({box.own, file.size(), event});
  box.replicator->OfferOwn({{box.own, file.size()}});
}

void RecordedEvents::Pulse() {
  if (finished_) return;
  for (const HostIndex index : Living()) {
    BoxRecord& box = RecordOf(index);
    const MemberTable& members = world_.host(index).node->Members();
    if (box.replicator->TakeListingDue(world_.now(), members)) box.replicator->OfferAll(box.List());
    const bool is_round = box.replicator->TakeRoundDue(world_.now(), members);
    Send(index, is_round ? box.replicator->StartCopies(world_.now(), members)
                         : box.replicator->Retry(world_.now(), members));
  }
  world_.At(world_.now() + 1s, [this] { Pulse(); });
}

void RecordedEvents::Send(HostIndex index, record::Replicator::Sends sends) {
  BoxRecord& box = RecordOf(index);
  for (AuditCopier::Send& send : sends) {
    for (AuditPiece& piece : send.pieces)
      piece.bytes = box.files.at(piece.segment.id).substr(piece.offset, piece.length);
    world_.At(world_.now() + prng_.Between(1ms, 300ms),
              [this, index, life = box.life, send] { Deliver(index, life, send); });
  }
}

void RecordedEvents::Deliver(HostIndex from, std::uint32_t life, const AuditCopier::Send& send) {
  if (finished_ || world_.host(from).life != life) return;
  if (!world_.host(from).Thinking()) {
    world_.At(world_.now() + 1s, [this, from, life, send] { Deliver(from, life, send); });
    return;
  }
  std::optional<AuditReceipt> receipt;
  for (HostIndex to = 0; to < boxes_.size(); ++to) {
    if (world_.host(to).disk.node != send.to || world_.host(to).disk_full || !world_.Answers(from, to))
      continue;
    BoxRecord& box = RecordOf(to);
    const AuditIntake intake = record::PlanCopies(box.List(), send.pieces, 0, record::kBudgetMax);
    for (const AuditPiece& piece : intake.appends) box.files[piece.segment.id] += piece.bytes;
    if (!intake.appends.empty()) box.replicator->NoteReceived(world_.now());
    const bool answer_lost = world_.now() < writes_until_ && prng_.Chance(0.1);
    if (!answer_lost) receipt = intake.receipt;
  }
  const MemberTable& members = world_.host(from).node->Members();
  Send(from, RecordOf(from).replicator->Answered(world_.now(), members, send.number, receipt));
}

std::vector<HostIndex> RecordedEvents::Living() const {
  std::vector<HostIndex> living;
  for (HostIndex i = 0; i < boxes_.size(); ++i) {
    if (world_.host(i).Thinking()) living.push_back(i);
  }
  return living;
}

std::map<SegmentId, std::size_t> RecordedEvents::LongestCopies() {
  std::map<SegmentId, std::size_t> longest;
  for (const HostIndex i : Living()) {
    for (const auto& [id, bytes] : RecordOf(i).files) longest[id] = std::max(longest[id], bytes.size());
  }
  return longest;
}

bool RecordedEvents::HasAllCopies() {
  const std::vector<HostIndex> living = Living();
  if (living.empty()) return true;
  const auto searched = record::BoxesToSearch(world_.host(living.back()).node->Members(), {});
  return std::ranges::all_of(LongestCopies(), [&](const auto& longest) {
    const auto has_it = [&](HostIndex i) {
      const auto copy = boxes_[i].files.find(longest.first);
      return std::ranges::count(searched, boxes_[i].disk) > 0 && copy != boxes_[i].files.end() &&
             copy->second.size() == longest.second;
    };
    return std::ranges::count_if(living, has_it) >= std::min<std::ptrdiff_t>(3, std::ssize(living));
  });
}

bool RecordedEvents::SearchFindsAll() {
  const std::vector<HostIndex> living = Living();
  if (living.empty()) return true;
  std::set<std::tuple<WallMs, NodeId, std::string>> expected, found;
  const auto add = [](auto& set, const Event& event) {
    set.emplace(event.at_ms, event.node, event.kind + event.subject + event.cause);
  };
  auto longest = LongestCopies();
  for (const Written& each : written_) {
    if (each.end <= longest[each.segment]) add(expected, each.event);
  }
  const NodeId asker = boxes_[living.back()].disk;
  std::vector<NodeId> visited = record::BoxesToSearch(world_.host(living.back()).node->Members(), asker);
  visited.insert(visited.begin(), asker);
  record::SearchRequest request{{.notable_events = true}};
  for (std::size_t turn = 0; turn < visited.size(); ++turn) {
    const auto box = std::ranges::find(living, visited[turn], [this](HostIndex i) { return boxes_[i].disk; });
    if (box == living.end() || (living.size() >= 3 && turn == 1)) continue;
    auto result = record::SearchSegments(request, boxes_[*box].List(), [&](const AuditSegment& segment) {
      std::string& bytes = boxes_[*box].files.at(segment.id);
      if (living.size() >= 3 && turn == 0) bytes[prng_.Below(bytes.size())] ^= 1;
      return std::string_view(bytes);
    });
    request.unread = std::move(result.unread);
    for (const Event& event : result.found.events) add(found, event);
  }
  return found == expected;
}

void RecordedEvents::Finish(std::vector<std::string>& violations) {
  if (!HasAllCopies() && !world_.RunUntilTrue(
                             90s, [this] { return HasAllCopies(); }, 1s)) {
    violations.emplace_back("record: an event is on fewer than three of the boxes that a search asks");
  } else if (!SearchFindsAll()) {
    violations.emplace_back("record: a search does not find the events that were recorded");
  }
  finished_ = true;
}

}  // namespace hs::sim
