// One step of the life cycle (life_cycle.h); for the files that implement it.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "core/engines/life_cycle.h"

namespace hs {

class LifeCycle::Round {
 public:
  Round(LifeCycle& cycle, Now now, const EngineFacts& facts, const std::optional<EngineListing>& listed);

  // Keeps the times. Every node does, so that the next one to decide has them.
  void Watch();
  void Decide();
  Actions TakeActions() { return std::move(actions_); }

 private:
  // Why a seat should go to another box; the later, the more urgent.
  enum class Fault : std::uint8_t { kNone, kCrowded, kLeaving, kOverdue, kLost, kGone };

  // ---- generations (life_cycle.cc)
  bool TidyRosters();
  void Seed();
  void Open();
  bool EndUnneeded();
  bool EndLost();
  void Enter(Roster roster, RosterPhase phase, std::string cause);
  void Say(const char* what, std::string cause);
  bool HasWaited(Duration wait);

  // ---- seats (life_cycle_seats.cc)
  bool FollowListing();
  void ChangeSeats();
  void Replace(const Seat& worst);
  void Change(EngineChange::Kind kind, const Seat& seat, std::string cause);
  void WriteSeats(std::vector<Seat> seats);
  const EngineStatus* StatusOf(const Seat& seat) const;
  bool Serves(const Seat& seat) const;
  bool OthersServe(const Seat& seat) const;
  Fault FaultOf(const Seat& seat) const;
  std::string WhyGoes(const Seat& seat) const;
  std::string NameOfBox(NodeId id) const;
  std::size_t SeatsInZone(const std::vector<Seat>& seats, const std::string& zone) const;
  const EngineBox* BestBox(const std::vector<Seat>& taken, NodeId replaced = {}) const;

  LifeCycle& cycle_;
  const EngineRules& rules_;
  const Now now_;
  const EngineFacts& facts_;
  const Roster* const live_;
  const EngineListing* listed_ = nullptr;  // of `live_`
  Actions actions_;
};

}  // namespace hs
