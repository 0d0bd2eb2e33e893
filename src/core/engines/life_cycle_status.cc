#include "core/engines/life_cycle_status.h"

#include <algorithm>

namespace hs {
namespace {

constexpr std::size_t kBoxesNamedMax = 4;

// "a, b, c, d and 3 more"
std::string FewOf(const std::vector<std::string>& words, const char* between = ", ") {
  std::string text;
  for (std::size_t i = 0; i < std::min(words.size(), kBoxesNamedMax); ++i)
    text += (i == 0 ? "" : between) + words[i];
  if (words.size() > kBoxesNamedMax)
    text += " and " + std::to_string(words.size() - kBoxesNamedMax) + " more";
  return text;
}

std::string AwayRemedy(const std::vector<std::string>& away) {
  return "bring back " + FewOf(away) + ", or remove each box that is gone for good: homeostat nodes rm " +
         away.front();
}

std::vector<std::string> AwayBoxes(const EngineFacts& facts) {
  std::vector<std::string> names;
  for (const EngineBox& box : facts.boxes) {
    if (!box.present) names.push_back(box.name);
  }
  return names;
}

std::vector<std::string> UnableBoxes(const EngineFacts& facts) {
  std::vector<std::string> words;
  for (const EngineBox& box : facts.boxes) {
    if (box.status && box.status->state == EngineState::kUnable)
      words.push_back(box.name + ": " + box.status->why);
  }
  return words;
}

EngineHealth::Place PlaceOfSeat(const EngineFacts& facts, const Roster& roster, const Seat& seat) {
  const EngineBox* box = BoxOf(facts, seat.box);
  EngineHealth::Place place{seat.box, box != nullptr ? box->name : seat.box.Short(), seat.votes};
  if (box == nullptr) {
    place.why = "the box has left or was removed";
  } else if (!box->present) {
    place.why = "the box is away";
  } else if (IsInAnotherRegion(facts, seat.box)) {
    place.why = "the box is in another region";
  } else if (!box->status || box->status->generation != roster.generation ||
             box->status->seat != seat.number) {
    place.why = "its member has not started yet";
  } else {
    place.serves = box->status->state == EngineState::kServing;
    if (!place.serves) place.why = box->status->why.empty() ? ToString(box->status->state) : box->status->why;
  }
  return place;
}

std::string WhyNoneIsOpen(const EngineRules& rules, const EngineFacts& facts) {
  const std::string name = ToString(rules.engine);
  for (const Roster& roster : facts.rosters) {
    if (roster.phase != RosterPhase::kEnding) continue;
    std::vector<std::string> away;
    for (const EngineBox* box : UnconfirmedBoxes(facts, roster)) {
      if (!box->present) away.push_back(box->name);
    }
    if (away.size() <= 1) return "the former members of " + name + " are stopping";
    return "former members of " + name + " may still run on boxes that are away: " + AwayRemedy(away);
  }
  const std::vector<std::string> away = AwayBoxes(facts);
  if (rules.exclusive && !IsGreaterPart(facts) && !away.empty())
    return name + " starts only with more than half of the boxes: " + AwayRemedy(away);
  if (rules.exclusive && facts.partial)
    return name +
           " does not start in a cluster with regions while a box runs a version before 0.4: upgrade all "
           "boxes";
  const std::vector<std::string> unable = UnableBoxes(facts);
  const std::string causes = unable.empty() ? "" : "; " + FewOf(unable, "; ");
  const std::size_t able = facts.boxes.size() - away.size() - unable.size();
  if (LiveRoster(facts.rosters) != nullptr || able >= rules.members_min)
    return name + " is starting" + causes;
  const std::string count = name + " needs " + std::to_string(rules.members_min) +
                            (rules.members_min == 1 ? " box" : " boxes") + ", and " + std::to_string(able) +
                            " can run it";
  if (!unable.empty()) return count + causes;
  return count + (away.empty() ? ": add boxes, small ones are enough" : ": bring back " + FewOf(away));
}

}  // namespace

bool IsInAnotherRegion(const EngineFacts& facts, NodeId box) {
  const EngineBox* found = BoxOf(facts, box);
  return facts.partial && found != nullptr && found->present && !found->status;
}

EngineHealth StandingOf(const EngineRules& rules, const EngineFacts& facts) {
  EngineHealth standing;
  standing.needed = !facts.need.empty();
  standing.absent = std::ranges::all_of(
      facts.rosters, [](const Roster& roster) { return roster.phase == RosterPhase::kOver; });
  if (const Roster* live = LiveRoster(facts.rosters)) {
    for (const Seat& seat : live->seats) standing.members.push_back(PlaceOfSeat(facts, *live, seat));
  }
  const Roster* open = OpenRoster(facts.rosters);
  if (open == nullptr) {
    if (standing.needed) standing.why = WhyNoneIsOpen(rules, facts);
    return standing;
  }
  standing.generation = open->generation;
  std::size_t serving = 0;
  std::vector<std::string> faults = {};
  std::vector<std::string> away;
  std::vector<std::string> elsewhere;
  for (const EngineHealth::Place& place : standing.members) {
    serving += place.serves;
    if (!place.serves) faults.push_back(place.name + ": " + place.why);
    const EngineBox* box = BoxOf(facts, place.box);
    if (box != nullptr && !box->present) away.push_back(place.name);
    if (IsInAnotherRegion(facts, place.box)) elsewhere.push_back(place.name);
  }
  // A member serves only with its majority, also where the others' reports are not here.
  standing.serves = rules.exclusive && !facts.partial ? KeepsMajority(standing, {}) : serving > 0;
  const std::string name = ToString(rules.engine);
  if (!standing.serves && !rules.exclusive && !elsewhere.empty()) {
    standing.warning = name + " runs in another region: ask " + elsewhere.front() + " whether it serves";
  } else if (!standing.serves) {
    if (!standing.needed) return standing;
    standing.why = name + (rules.exclusive ? " has no majority (" : " does not serve (") +
                   FewOf(faults, "; ") + ")" + (away.empty() ? "" : ": " + AwayRemedy(away));
  } else if (serving < rules.members && !facts.partial && (rules.exclusive || !faults.empty())) {
    if (faults.empty()) faults = UnableBoxes(facts);
    standing.warning = name + " serves with " + std::to_string(serving) + " of " +
                       std::to_string(std::max<std::size_t>(rules.members_min, standing.members.size())) +
                       " members" + (faults.empty() ? ": add a box" : " (" + FewOf(faults, "; ") + ")");
  }
  return standing;
}

bool IsSeatMoving(const EngineRules& rules, const EngineFacts& facts, NodeId box) {
  const Roster* open = OpenRoster(facts.rosters);
  if (open == nullptr || SeatOf(*open, box) == nullptr) return false;
  const EngineHealth standing = StandingOf(rules, facts);
  const auto is_well = [](const EngineHealth::Place& place) { return place.serves || !place.votes; };
  const auto could_take_it = [&](const EngineBox& other) {
    return !other.leaving && !other.unfit && other.status && other.status->state == EngineState::kIdle;
  };
  if (!standing.needed || !standing.serves) return false;
  return open->seats.size() > rules.members || !std::ranges::all_of(open->seats, &Seat::votes) ||
         (std::ranges::all_of(standing.members, is_well) && std::ranges::any_of(facts.boxes, could_take_it));
}

bool KeepsMajority(const EngineHealth& standing, const std::vector<NodeId>& lost) {
  std::size_t voters = 0;
  std::size_t left = 0;
  for (const EngineHealth::Place& place : standing.members) {
    voters += place.votes;
    left += place.votes && place.serves && std::ranges::count(lost, place.box) == 0;
  }
  return standing.generation != 0 && left * 2 > voters;
}

}  // namespace hs
