#include "core/routing/router.h"

#include <algorithm>
#include <iterator>

namespace hs {
namespace {

// Between two words on whom this node does not reach.
constexpr Duration kReachPause = 1s;
constexpr std::size_t kToldToAll = 4;  // detours

}  // namespace

Time Router::NextDeadline(bool dials_out) const {
  return std::min({routing_.NextDeadline(), reach_version_ == routing_.version() ? kNever : reach_next_,
                   dials_out ? dialing_.NextDeadline() : kNever});
}

void Router::Note(const std::optional<Member>& before, const Member& after) {
  dialing_due_ = true;
  if (after.id != self_ && (!before || before->meta->address != after.meta->address))
    addresses_changed_ = true;
}

void Router::NoteSource(Time now, const DatagramReceived& datagram) {
  if (routing_.AnyDialsOut()) way_out_.Note(now, members_, datagram.from, datagram.address);
}

void Router::Direct(Time now, Outputs& outputs) const {
  if (!routing_.AnyDetour() && !routing_.AnyDialsOut()) return;
  for (Output& output : outputs) {
    if (auto* datagram = std::get_if<SendDatagram>(&output))
      way_out_.Direct(now, members_, routing_, *datagram);
  }
}

bool Router::IsDialingDue(Time now) {
  const bool others = version_ != routing_.version();
  return std::exchange(dialing_due_, false) || others || addresses_changed_ || dialing_.NextDeadline() <= now;
}

std::optional<UseLines> Router::Lines(const std::vector<NodeId>& relays) {
  std::vector<std::pair<NodeId, Endpoint>> lines;
  for (const NodeId& relay : relays) lines.emplace_back(relay, AddressOf(members_, relay));
  if (lines == lines_) return std::nullopt;
  lines_ = lines;
  return UseLines{std::move(lines)};
}

std::optional<UseDetours> Router::Detours() {
  const bool moved = std::exchange(addresses_changed_, false) && !detours_.empty();
  if (std::exchange(version_, routing_.version()) == routing_.version() && !moved) return std::nullopt;
  std::vector<Detour> detours;
  const auto add = [&](NodeId peer, const Relays& relays) {
    const Member* member = members_.Find(peer);
    Detour detour{peer, AddressOf(members_, peer), {}, member != nullptr && member->meta->dials_out};
    for (const NodeId& relay : relays) detour.relays.emplace_back(relay, AddressOf(members_, relay));
    detours.push_back(std::move(detour));
  };
  for (const auto& [peer, relays] : routing_.Detours()) add(peer, relays);
  for (const NodeId& peer : routing_.Lines()) {
    if (routing_.ForLinks(peer).empty()) add(peer, {});  // else that path is cut as well
  }
  std::ranges::sort(detours, {}, &Detour::peer);
  if (detours == detours_) return std::nullopt;
  detours_ = detours;
  return UseDetours{std::move(detours)};
}

std::optional<WatchPaths> Router::Watch(std::vector<NodeId> of_door, const std::vector<NodeId>& relays) {
  of_door_ = std::move(of_door);
  std::vector<NodeId> paths;
  std::ranges::set_union(of_door_, relays, std::back_inserter(paths));
  if (paths == watched_) return std::nullopt;
  watched_ = paths;
  return WatchPaths{std::move(paths)};
}

bool Router::IsForAll(Time now, bool dials_out) {
  return !dials_out && routing_.Detours().size() <= kToldToAll && route_news_.Take(now) == 1;
}

std::optional<ReachReport> Router::Reach(Time now) {
  if (reach_version_ == routing_.version() || reach_next_ > now) return std::nullopt;
  reach_next_ = now + kReachPause;
  ReachReport report = routing_.Report();
  // Ways to members that dial out are no news.
  const bool news = report != reach_;
  if (news && reach_news_.Take(now) == 0) return std::nullopt;
  reach_version_ = routing_.version();
  if (!news) return std::nullopt;
  reach_ = report;
  return report;
}

}  // namespace hs
