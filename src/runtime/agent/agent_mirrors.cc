// Mirrored volumes: connects the node to homeostat-mirror, and says where their folders are on this box.
//
// Nothing here touches a mount on the agent's thread.
#include <algorithm>
#include <optional>
#include <thread>

#include "core/intent/keys.h"
#include "core/intent/mirror_notes.h"
#include "core/mirror/world.h"
#include "core/model/mirror_postponed.h"
#include "core/worker/mirror_facts.h"
#include "runtime/agent/agent_impl.h"
#include "runtime/container/volume_folder.h"
#include "runtime/mirror/agent/mirror_paths.h"
#include "runtime/mirror/agent/mirror_program.h"
#include "runtime/volumes/home_marks.h"
#include "runtime/volumes/mirror_sweep.h"

namespace hs {

struct Agent::Mirrors {
  std::unique_ptr<MirrorProgram> program;
  std::vector<MirrorStatus> statuses;
  std::optional<std::map<std::string, std::string>> links;  // as they are on the disk; none: not known
  std::map<std::string, std::vector<std::string>> swept;    // by mirror written here: the volumes last erased
  std::string lack;                                         // why this box cannot keep a copy
  Time lack_seen{};
};

namespace {

constexpr Duration kMirrorLackSeen = 10s;  // a package that was installed

// Its plain folder was on this box, and is neither there nor in the mirror. It must not begin empty.
bool IsGoneBeforeMirror(const Node& node, const std::filesystem::path& data_dir, const MirrorStatus* status,
                        const std::string& volume) {
  if (status != nullptr && std::ranges::count(status->volumes, volume) > 0) return false;
  const Document* place = node.FindDocument(VolumeKey(volume));
  return place != nullptr && IsGone(data_dir, volume, place->stamp);
}

bool IsUsedPlain(const MirrorStatus* status, const std::string& volume) {
  return status != nullptr && StaysPlain(*status) && std::ranges::count(status->volumes, volume) == 0;
}

std::string GoneBeforeMirror(const std::string& volume) {
  return "the volume " + volume +
         " has no folder on this box any more: mount its disk, or remove x-survive and put a backup there";
}

}  // namespace

Agent::Mirrors& Agent::OwnMirrors() {
  if (!mirrors_) mirrors_ = std::make_shared<Mirrors>(Mirrors{.lack = WhyCannotMirror()});
  return *mirrors_;
}

bool Agent::CanKeepMirrors() {
  Mirrors& mirrors = OwnMirrors();
  const auto survives = [](const DesiredService& service) { return service.bond.survives; };
  const bool asked = node_ != nullptr &&
                     (!node_->MirrorOrders().empty() || std::ranges::any_of(node_->Services(), survives));
  // Also unasked, but seldom: the first deploy finds the label in place.
  const Time now = ReadClocks().mono;
  if (now - mirrors.lack_seen >= kMirrorLackSeen * (asked ? 1 : 6)) {
    mirrors.lack_seen = now;
    mirrors.lack = WhyCannotMirror();
  }
  return mirrors.lack.empty();
}

// Where there is an order, the program says what is wrong.
std::vector<Condition> Agent::MirrorTroubles() {
  std::set<Condition> troubles;
  for (const DesiredService& service : node_->Services()) {
    const Bond& bond = service.bond;
    if (bond.survives && bond.box == identity_.node && !OwnMirrors().lack.empty() &&
        MirrorOfVolume(node_->MirrorOrders(), bond.volume) == nullptr)
      troubles.insert(
          {"the volume " + bond.volume + " has x-survive and is not mirrored: " + OwnMirrors().lack,
           {ReasonCode::kVolumeUnprotected, bond.volume}});
  }
  for (const MirrorOrder& order : node_->MirrorOrders()) {
    const MirrorStatus* status = FindMirrorStatus(OwnMirrors().statuses, order.id);
    if (status == nullptr || status->state != MirrorState::kWriting) continue;
    for (const std::string& volume : order.volumes) {
      if (IsGoneBeforeMirror(*node_, directory_.path(), status, volume))
        troubles.insert({GoneBeforeMirror(volume), {ReasonCode::kVolumeUnprotected, volume}});
    }
  }
  return {troubles.begin(), troubles.end()};
}

void Agent::StartMirrors() {
  MirrorProgram::Calls calls;
  calls.look = [this] {
    mirror::World world = node_->MirrorWorld();
    for (const MirrorOrder& order : world.orders) {
      const MirrorStatus* status = FindMirrorStatus(OwnMirrors().statuses, order.id);
      for (const std::string& volume : order.volumes) {
        if (IsVolumeInUse(volume)) world.in_use.push_back(volume);
        if (IsGoneBeforeMirror(*node_, directory_.path(), status, volume))
          std::erase(world.placed_here, volume);
      }
    }
    std::ranges::sort(world.in_use);
    return world;
  };
  calls.seen = [this](std::vector<MirrorStatus> statuses) {
    OwnMirrors().statuses = statuses;
    Feed(MirrorsSeen{std::move(statuses)});
    LookAtMirrors();
    LookAtOneOffs();
  };
  calls.tell = [this](Decision news) { Feed(Happened{std::move(news)}); };
  OwnMirrors().program =
      std::make_unique<MirrorProgram>(loop_, std::filesystem::absolute(directory_.path()),
                                      options_.program_dir + "/homeostat-mirror", std::move(calls));
}

void Agent::StopMirrors(std::function<void()> done) { OwnMirrors().program->Shutdown(std::move(done)); }

bool Agent::IsVolumeInUse(const std::string& volume) const {
  return volumes_->IsCopied(volume) || !processes_->UsersOf(volume).empty() ||
         !one_offs_->UsersOf(volume).empty() || !loads_->UsersOf(volume).empty();
}

// A follower has its links before it needs them, since its disk may be full by then.
Result<void> Agent::LinkMirrors() {
  Mirrors& mirrors = OwnMirrors();
  const std::string data_dir = std::filesystem::absolute(directory_.path());
  std::map<std::string, std::string> links, mounted;
  for (const MirrorOrder& order : node_->MirrorOrders()) {
    const MirrorStatus* status = FindMirrorStatus(mirrors.statuses, order.id);
    const std::filesystem::path mount = MirrorMount(data_dir, order.id);
    for (const std::string& volume : order.volumes) {
      if (IsUsedPlain(status, volume)) continue;
      // A link stays as long as the order has its volume.
      const bool linked = mirrors.links
                              ? mirrors.links->contains(volume) && mirrors.links->at(volume) == mount
                              : VolumeFolder(data_dir, volume) == mount / volume;
      if (linked || (status != nullptr && status->state == MirrorState::kFollowing))
        links.try_emplace(volume, mount);
      if (status != nullptr && std::ranges::count(status->volumes, volume) > 0)
        mounted.try_emplace(volume, mount);
    }
  }
  for (auto& [volume, mount] : mounted) links[volume] = std::move(mount);
  if (mirrors.links == links) return {};
  Result<void> done = LinkMirroredVolumes(data_dir, links);
  mirrors.links = done ? std::optional(std::move(links)) : std::nullopt;
  return done;
}

std::string Agent::WhyMirrorBars(const std::string& volume) {
  if (std::string why = node_->WhyMirrorBars(volume); !why.empty()) return why;
  const Result<void> linked = LinkMirrors();
  const MirrorOrder* order = MirrorOfVolume(node_->MirrorOrders(), volume);
  const MirrorStatus* status =
      order == nullptr ? nullptr : FindMirrorStatus(OwnMirrors().statuses, order->id);
  if (IsUsedPlain(status, volume) && IsGoneBeforeMirror(*node_, directory_.path(), status, volume))
    return GoneBeforeMirror(volume);
  const bool concerned = order != nullptr || IsInMirror(directory_.path(), volume);
  return linked || !concerned ? "" : linked.error().message;
}

// A writer that holds its writes may go on in a moment.
std::string Agent::WhyMirrorEnds(const std::string& volume) {
  const MirrorOrder* order = MirrorOfVolume(node_->MirrorOrders(), volume);
  const MirrorStatus* status =
      order == nullptr ? nullptr : FindMirrorStatus(OwnMirrors().statuses, order->id);
  if (status == nullptr || status->state == MirrorState::kHeld) return {};
  return node_->WhyMirrorBars(volume);
}

void Agent::LookAtMirrors() {
  Mirrors& mirrors = OwnMirrors();
  (void)LinkMirrors();  // a failure is told when something is to start
  const auto swept = std::exchange(mirrors.swept, {});
  for (const MirrorStatus& status : mirrors.statuses) {
    if (status.state != MirrorState::kWriting) continue;
    std::vector<std::string>& removed = mirrors.swept[status.id];
    for (const std::string& volume : status.volumes) {
      const Document* place = node_->FindDocument(VolumeKey(volume));
      if (place != nullptr && place->IsTombstone() && !IsVolumeInUse(volume) &&
          MirrorOfVolume(node_->MirrorOrders(), volume) == nullptr)
        removed.push_back(volume);
    }
    const auto before = swept.find(status.id);
    if (before != swept.end() && std::ranges::includes(before->second, removed)) continue;
    // The agent's end does not wait for this thread.
    std::thread(SweepMirror, MirrorMount(std::filesystem::absolute(directory_.path()), status.id), removed)
        .detach();
  }
}

}  // namespace hs
