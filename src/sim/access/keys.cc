#include "sim/access/keys.h"

#include <utility>

#include "core/intent/box_keys.h"
#include "core/intent/keys.h"

namespace hs::sim {
namespace {

constexpr Duration kLook = 300ms;
constexpr Duration kAnswerFirst = 300ms;  // before an agent with other keys ends
constexpr Duration kAwake = 2s;
constexpr Duration kFollow = 10s;

}  // namespace

struct KeyChanges::Run {
  HostIndex via;
  KeyLeader leader;
  std::shared_ptr<KeyRotation> told;
};

KeyChanges::KeyChanges(World& world) : world_(world) { FollowAll(); }

std::shared_ptr<KeyRotation> KeyChanges::Rotate(HostIndex via, const std::vector<HostIndex>& without) {
  const auto run = std::make_shared<Run>(Run{via, KeyLeader(world_.now()), std::make_shared<KeyRotation>()});
  for (const HostIndex box : without) {
    const NodeId node = world_.host(box).disk.node;
    run->leader.LeaveOut(node.Hex());
    world_.Write(via, {{NodeKey(node), std::monostate{}}}, [](const Result<Stamp>&) {});
  }
  world_.At(world_.now() + kLook, [this, run] { Look(run); });
  return run->told;
}

BoxKeys KeyChanges::KeysOf(HostIndex via, HostIndex box) const {
  const Host& host = world_.host(box);
  BoxKeys keys = host.keys;
  keys.box = host.disk.node.Hex();
  keys.answers = via == box ? host.Thinking() : world_.Answers(via, box);
  keys.settled = !ending_.contains(box) && world_.now() - host.born > kAwake;
  return keys;
}

void KeyChanges::Look(const std::shared_ptr<Run>& run) {
  if (run->told->end != KeyRotation::End::kNone) return;
  const Host& via = world_.host(run->via);
  if (via.Thinking()) {
    std::vector<KeyMember> members;
    for (const auto& [id, member] : via.node->Members()) {
      members.push_back(
          {.box = id.Hex(),
           .name = member.meta->name,
           .away = member.state == MemberState::kDead || member.state == MemberState::kUnreachable,
           .left = member.state == MemberState::kLeft});
    }
    const std::vector<KeyMember> boxes = run->leader.TakePart(via.meta.name, members);
    std::vector<BoxKeys> keys;
    for (const KeyMember& box : boxes)
      keys.push_back(KeysOf(run->via, world_.IndexOf(*NodeId::FromHex(box.box))));
    const KeyStep step = run->leader.Next(world_.now(), keys);
    run->told->missed = run->leader.missed();
    if (step.kind == KeyStep::Kind::kDone) {
      run->told->end = KeyRotation::End::kDone;
      return;
    }
    if (step.kind == KeyStep::Kind::kWork) Do(*run, step, boxes);
  }
  if (run->leader.IsStuck(world_.now())) {
    run->told->end = KeyRotation::End::kStuck;
    return;
  }
  world_.At(world_.now() + kLook, [this, run] { Look(run); });
}

void KeyChanges::Do(Run& run, const KeyStep& step, const std::vector<KeyMember>& boxes) {
  const auto index = [&](std::size_t i) { return world_.IndexOf(*NodeId::FromHex(boxes[i].box)); };
  const HostIndex box = index(step.box);
  if (step.work == KeyWork::kSeal) {
    sealed_ = world_.host(box).keys.uses;
    return run.leader.Did(world_.now(), step);
  }
  // The giver hands its keys to the box itself.
  const HostIndex giver = step.work == KeyWork::kTake ? index(step.from) : run.via;
  if (giver != run.via && !world_.Answers(run.via, giver)) return;
  if (giver != box && !world_.Answers(giver, box)) return;
  const std::string keys = step.work == KeyWork::kDraw ? "keys " + std::to_string(++drawn_) : step.keys;
  if (!TakesStep(world_.host(box).keys, step.work, keys)) return;
  Change(box, step.work, keys);
  run.leader.Did(world_.now(), step);
}

// They are on the disk at once, and count from the next start on.
void KeyChanges::Change(HostIndex box, KeyWork work, const std::string& keys) {
  Host& host = world_.host(box);
  const Result<bool> changes = TakesStep(host.keys, work, keys);
  if (!changes || !*changes || !ending_.insert(box).second) return;
  if (work == KeyWork::kDrop && host.keys.former == sealed_)
    violations_.push_back(host.meta.name + " dropped the keys of the cluster's secrets");
  const auto start = [this, box, work, keys] {
    Host& again = world_.host(box);
    ending_.erase(box);
    const bool ran = again.node != nullptr;
    world_.KillAgent(box);
    again.keys = AfterStep(again.keys, work, keys);
    if (ran) world_.StartAgent(box);
  };
  world_.At(world_.now() + kAnswerFirst, start);
}

void KeyChanges::ComeBack(HostIndex box, HostIndex via) {
  Host& host = world_.host(box);
  const std::string& good = world_.host(via).keys.uses;
  world_.KillAgent(box);
  if (host.keys.next == good) {
    host.keys = AfterStep(host.keys, KeyWork::kUse, good);
  } else if (host.keys.uses != good) {
    host.keys = {.box = {}, .uses = good, .next = {}, .former = {}};
  }
  world_.StartAgent(box);
}

void KeyChanges::FollowAll() {
  for (HostIndex i = 0; i < world_.size(); ++i) {
    const Host& host = world_.host(i);
    if (host.keys.former.empty() || !host.Thinking() || ending_.contains(i)) continue;
    for (HostIndex other = 0; other < world_.size(); ++other) {
      if (other == i || !world_.Answers(i, other) || !DropsAlone(host.keys, KeysOf(i, other))) continue;
      Change(i, KeyWork::kDrop, host.keys.uses);
      break;
    }
  }
  world_.At(world_.now() + kFollow, [this] { FollowAll(); });
}

}  // namespace hs::sim
