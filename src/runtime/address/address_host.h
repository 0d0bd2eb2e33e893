// The floating addresses on this box: gathers the facts for each election (core/address), and carries out what it decides.
//
// It has no timer and no callback on a socket. The caller steps it by NextDeadline(), and soon after the members have changed.
// Destroying it leaves the addresses to the renewer (renewer.h), and the next agent adopts them from the kernel.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/address/address_election.h"
#include "core/model/document.h"
#include "core/model/member.h"
#include "runtime/address/address_command.h"
#include "runtime/address/door_probe.h"
#include "runtime/address/interfaces.h"
#include "runtime/address/neighbours.h"
#include "runtime/address/renewer.h"

namespace hs {

class AddressHost {
 public:
  struct Options {
    NodeId self;
    std::string name;
    IpAddress own;  // as advertised
    Endpoint door;  // as it listens; port 0: none
    std::string program;
    std::string socket_path;
    Duration start_patience{};  // it takes no address before it has had this long to find the members
    std::function<Result<std::string>(const SecretDoc&)> open;
  };
  struct Cluster {
    const MemberTable& members;
    std::function<const Document*(const std::string& key)> find;
    bool greater_part = false;
    bool leaving = false;
    bool has_services = false;  // HAProxy starts with the first one
    bool door_fails = false;    // it may accept connections all the same
  };

  AddressHost(Options options, Time now);

  // Every document that the node loads or stores.
  void Note(const Document& document);
  std::vector<Decision> Step(Time now, const Cluster& cluster);
  // kNever: no address was ever noted, and no change of members or documents needs a step.
  Time NextDeadline() const { return next_step_; }
  // Gives all addresses up for good.
  void Close();

  // For kAddressLabel; empty without addresses.
  const std::string& label() const { return label_; }
  const std::vector<Condition>& troubles() const { return troubles_; }

 private:
  struct Entry {
    explicit Entry(AddressElection made) : election(std::move(made)) {}
    AddressElection election;
    FloatingAddress address;
    std::optional<DoorProbe> door_probe;
    std::optional<AddressCommand> command;
    std::optional<Result<void>> command_end;
    std::string failure;  // of the last call of the kernel
    Time failed_until{};
  };

  void ReadAddresses(const Cluster& cluster);
  void LookAtBox(Time now, const Cluster& cluster);
  ClaimState AbilityFor(Time now, const Entry& entry, const Cluster& cluster) const;
  AddressElection::Input InputFor(Time now, Entry& entry, const Cluster& cluster) const;
  void CarryOut(Time now, Entry& entry, const AddressElection::Actions& actions, const Cluster& cluster);
  void RunCommand(Entry& entry, const Cluster& cluster) const;
  void Hold(Time now, std::vector<HeldAddress> held);
  const BoxInterface* InterfaceOf(const Entry& entry) const;
  static void NoteFailure(Time now, Entry& entry, const Result<void>& result);

  const Options options_;
  const Time started_;
  std::set<std::string> keys_;  // of documents that are notes of addresses, or were
  std::map<IpAddress, Entry> entries_;
  bool adopts_ = true;  // until the first step
  bool closed_ = false;
  Time next_step_{};

  Time interfaces_seen_{};
  Time door_tried_{};
  std::vector<BoxInterface> interfaces_;
  std::vector<InterfaceAddress> addresses_;
  std::optional<Result<Neighbours>> neighbours_;  // while there are addresses
  bool door_seen_ = false;                        // it has accepted a connection in this life of the agent
  Time door_missed_since_ = kNever;

  RenewerLink renewer_;
  std::string renewer_error_;
  std::vector<HeldAddress> held_;
  Time renewed_{};
  std::string label_;
  std::vector<Condition> troubles_;
};

}  // namespace hs
