// Decides whether this node holds one floating address. Every node runs it on its own member table; there are no votes.
//
// 1. A holder keeps the address until its door fails, it is outranked, or it leaves and another member has taken over.
// 2. Among the ready members the one with the greatest rendezvous score is the successor. Only the successor takes.
// 3. It takes at once when the holder gives the address up, or when the holder is absent and its door does not answer.
// 4. Without such evidence it probes the network first, and does not take an address for which a machine answers.
//    A silent holder is evidence only in the greater part of the cluster: the rest may be the ones that are cut off.
// 5. Two holders that hear each other compare claims. The lesser one releases, and the other announces the address again.
// 6. The command of an address runs on its holder, in the greater part only, until it succeeds.
//
// The caller keeps the address on an interface while claim().Holds(), publishes claim(), and carries out the actions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/backoff.h"
#include "base/reason.h"
#include "base/time.h"
#include "core/address/address_claim.h"
#include "core/address/floating_address.h"
#include "core/model/event.h"

namespace hs {

inline constexpr Duration kAddressLifetime =
    3s;  // the kernel removes an address that is not renewed for this long
inline constexpr Duration kAddressCommandTimeout = 30s;

class AddressElection {
 public:
  struct Peer {
    NodeId id;
    std::string name;
    MemberState state = MemberState::kAlive;
    Time state_since{};
    std::optional<AddressClaim> claim;
  };
  // Another machine has announced the address, or has answered a probe.
  struct Heard {
    std::string hardware;  // 02:00:5e:10:00:01
  };
  enum class DoorAnswer : std::uint8_t { kAnswers, kRefuses, kSilent };
  struct Input {
    FloatingAddress address;
    ClaimState ability =
        ClaimState::kReady;        // or what keeps this box from holding; kStarting keeps it only from taking
    bool leaving = false;          // drained, or shuts down
    bool greater_part = false;     // more than half of the boxes are present
    std::vector<Peer> peers = {};  // all other members
    std::optional<Heard> heard = {};
    std::optional<DoorAnswer> door = {};           // the result of Actions::ask_door
    std::optional<Result<void>> command_end = {};  // the result of Actions::run_command
  };
  struct Actions {
    bool announce = false;
    bool probe = false;  // ask the network whether another machine has the address
    NodeId ask_door;     // try the door of this holder; an earlier try is dropped
    bool run_command = false;
    std::vector<Decision> decisions;
  };

  // `started`: of the agent. `term`: the address is on an interface from the agent's last life, with this term.
  AddressElection(NodeId self, Time started, std::optional<std::uint32_t> term);

  Actions Step(Time now, const Input& input);
  // The next Step is needed within milliseconds. Otherwise five steps a second are enough.
  bool IsBusy() const { return watch_.has_value() || probes_ > 0; }

  const AddressClaim& claim() const { return claim_; }
  // False: a command that still runs is to be killed, and its end is not wanted.
  bool AwaitsCommand() const { return command_runs_; }
  // What only a person can put right, as sentences.
  std::vector<Condition> Troubles() const;

 private:
  // Of a holder whose agent does not answer.
  struct Watch {
    Time since{};
    Time ask_at{};                   // kNever while a try is under way
    Time unanswered_since = kNever;  // of the oldest try without an answer
    bool refused = false;
  };
  struct Vacancy {
    std::string cause;
    bool proven = false;  // by the holder's own word, or by its kernel's
  };

  void StepHolding(Time now, const Input& input, const Peer* rival, Actions& actions);
  void Defend(Time now, const Input& input, bool has_rival, Actions& actions);
  void StepCommand(Time now, const Input& input, Actions& actions);
  void StepWaiting(Time now, const Input& input, const Peer* holder, Actions& actions);
  void NoteRelease(Time now, const Input& input);
  std::optional<Vacancy> WatchHolder(Time now, const Input& input, const Peer& holder, Actions& actions);
  void ProbeAndTake(Time now, const Input& input, const std::string& cause, Actions& actions);
  void Take(Time now, const Input& input, const Vacancy& vacancy, Actions& actions);
  void Release(const Input& input, const std::string& cause, Actions& actions);
  void StopTaking();
  bool IsCalm(Time now) const;

  NodeId self_;
  AddressClaim claim_;
  std::uint32_t term_max_ = 0;  // of all claims that were seen
  Time greater_since_;          // kNever: this node is not surely in the greater part
  NodeId holder_;               // the last other member that was seen to hold it
  std::string other_machine_;   // hardware address of a machine that has the address too
  Time probe_at_{};
  Time stepped_at_{};

  // While another member holds it, or none.
  std::optional<Watch> watch_;
  Vacancy released_;
  Time released_at_{};
  int probes_ = 0;  // in a row without an answer

  // While this node holds it.
  Time taken_at_{};
  Time announce_from_ = kNever;
  std::size_t announced_ = 0;  // since then
  Time heard_first_ = kNever;  // of an unbroken series
  Time heard_last_{};
  Time defended_at_{};
  Time outranked_since_ = kNever;
  std::size_t present_ = 0;  // peers at the last step
  bool had_rival_ = false;
  bool command_runs_ = false;
  bool command_waits_ = true;  // for a majority that has lasted
  Time command_at_{};          // kNever: it has succeeded
  Backoff command_pauses_{1s, 30s};
  std::string command_error_;
};

}  // namespace hs
