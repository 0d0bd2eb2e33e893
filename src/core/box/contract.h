// The contract between a Box and the world that runs it (runtime/ on a real box, sim/ in virtual time). It holds the node's
// contract (core/contract.h), and adds addresses, engines, fences, the bus, backups, mirrors, certificates and pools.
//
//   outputs = box.Step(now, input);    // for every input, in the order they happened
//   deadline = box.NextDeadline();     // call Step(now, Tick{}) at or soon after it
//
// The caller's duties, beside those of core/contract.h and core/backup/backup_tasks.h:
//  1. An output that names an answer gets exactly one, never within the Step that gave it.
//  2. Pulse comes once a second. BoxSeen comes after the first Tick, and whenever it may have changed.
//  3. EnginesSeen, FencesSeen, LeaseDue and SiteTroubles are never handed in: the Box makes them.
//  4. BoxFacts answers at once, and tells what is true at that moment.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/address/address_election.h"
#include "core/backup/backup_tasks.h"
#include "core/bus/bus.h"
#include "core/certificates/certificates.h"
#include "core/contract.h"
#include "core/fence/fence.h"
#include "core/intent/desired.h"
#include "core/model/pool_calls.h"

namespace hs {

// What the box has, and what its keys open. No call changes anything. These are no inputs, because an answer that is a moment
// old could let a folder be renamed under a process that has just started.
class BoxFacts {
 public:
  virtual ~BoxFacts() = default;

  virtual std::vector<std::string> Folders() const = 0;  // of volumes
  // Also true when that cannot be told.
  virtual bool HasContent(const std::string& volume) const = 0;
  // Its folder was here under the document with this stamp (MarkVolumeHome), and is no more.
  virtual bool IsGone(const std::string& volume, const Stamp& stamp) const = 0;
  // ReplicaName of the replicas whose processes have the volume, or are about to.
  virtual std::vector<std::string> Users(const std::string& volume) const = 0;
  // It is being exported, imported or moved.
  virtual bool IsCopied(const std::string& volume) const = 0;
  // By replicas, transfers, one-off commands or a restore.
  virtual bool IsInUse(const std::string& volume) const = 0;
  // The last LinkMirrors that was carried out, also by an earlier agent, has this row.
  virtual bool IsLinked(const std::string& volume, const std::string& mirror) const = 0;
  // Why the box cannot keep a side of a mirror; empty: it can.
  virtual std::string MirrorLack() const = 0;
  // That may hold objects, present or not.
  virtual std::uint32_t ClusterBoxes() const = 0;

  virtual Result<std::string> Open(const SecretDoc& secret) const = 0;
  // Fails unless `pem` has a certificate for the host with its key.
  virtual Result<CertificateClerk::Span> SpanOf(const std::string& pem, const std::string& host) const = 0;
  // RFC 7638; empty: it is no key.
  virtual std::string Thumbprint(const std::string& account_key) const = 0;
};

struct Pulse {};

// ------------------------------------------------------------------------------------------------- documents

// Seal the secrets that are text, and write all as a person's ClientWrite is written. Answer: DocumentsStored.
struct StoreDocuments {
  std::uint64_t id = 0;
  Writes documents;
};
struct DocumentsStored {
  std::uint64_t id = 0;
  std::string error;  // empty: they are stored
};

// Draw these secrets from true randomness, and store them.
struct DrawSecrets {
  enum class Kind : std::uint8_t { kBusPassword, kAccountKey };
  Kind kind = Kind::kBusPassword;
  std::vector<std::string> names;
};

// ---------------------------------------------------------------------------------------- floating addresses

// Answer: AddressesSeen, with a row for each address in this order.
struct LookAtAddresses {
  std::vector<FloatingAddress> addresses;
  bool tries_door = false;
};
struct AddressSeen {
  FloatingAddress address;
  bool is_own = false;                     // the box has it, and not as a floating address
  bool on_network = true;                  // an interface can take it
  std::optional<std::uint32_t> term = {};  // the kernel has it as a floating address
  // Each of these is told once.
  std::optional<AddressElection::Heard> heard = {};
  std::optional<AddressElection::DoorAnswer> door = {};
  std::optional<Result<void>> command_end = {};
};
struct AddressesSeen {
  std::vector<AddressSeen> rows;
  ClaimState link = ClaimState::kReady;  // or kNotAllowed or kFailed: the box cannot announce addresses
  bool door_refuses = false;             // with `tries_door`: on the box's loopback
  bool door_has_services = false;        // HAProxy starts with the first one
};

struct AddressWork {
  FloatingAddress address;
  std::optional<std::uint32_t> term;  // the kernel is to have it, with this term
  bool announce = false;
  bool probe = false;                       // ask the network whether another machine has it
  Endpoint ask_door = {};                   // try this door; an earlier try is dropped
  bool awaits_command = false;              // false: kill a command that still runs, and drop its end
  std::optional<std::string> command = {};  // run it, in place of one that still runs
};
// All addresses; the box gives up any other. Answer, unless there is none: AddressesKept.
struct KeepAddresses {
  std::vector<AddressWork> rows;
  std::uint16_t door_port =
      0;  // without an agent they are given up when it refuses; 0: the box needs no HAProxy
};
struct AddressesKept {
  std::map<IpAddress, std::string>
      failures;               // the kernel did not take it, or a probe before taking was not sent
  std::string renewer_error;  // they would not outlast the agent
};

// -------------------------------------------------------------------------------------- etcd, fences, the bus

// Do this box's DutyOf (core/engines/life_cycle_member.h), and carry out `change`. Answer: EngineFollowed.
struct FollowEngine {
  Engine engine = Engine::kEtcd;
  EngineFacts facts;
  std::optional<EngineChange> change;
};
struct EngineFollowed {
  Engine engine = Engine::kEtcd;
  EngineStatus status;                       // without `engine` and `knows`
  std::optional<EngineListing> listed = {};  // of an exclusive engine, where this node decides
  std::vector<Decision> decisions = {};
};

// Tell the shims of the service until when its replicas may run. Answer: FenceWritten.
struct WriteFence {
  std::string service;
  Time until;
};
struct FenceWritten {
  std::string service;
  std::string error;
};
// Read or swap the service's key in etcd. Answer: FenceCalled.
struct CallFence {
  std::string service;
  FenceLease::Ask ask;
};
struct FenceCalled {
  std::string service;
  std::optional<FenceKey> key;  // nothing: etcd did not answer
};
// No replica of the service is here, and no call is under way.
struct ForgetFence {
  std::string service;
};

// One to four times a second while the bus is in use, and once when that ends.
struct ServeBus {
  BusSettings settings;
  bool has_server = false;
  bool reports = false;  // this box publishes events and counts messages
};

// --------------------------------------------------------------------------------------- backups and mirrors

// ClearVolume or KeepFormerVolume has given the content of `volume` the name `kept`.
struct VolumeKept {
  std::string volume;
  std::string kept;
};

// Tell the shims of services with backups how long their replicas may run (core/worker/lease.h).
struct RenewLeases {
  Time until;                          // zero: what was said before holds
  std::map<std::string, bool> leased;  // by service; false: its replicas run without a limit
};

// Where the folders of mirrored volumes are: the whole set each time.
struct LinkMirrors {
  std::map<std::string, std::string> mirrors;  // id by volume
};
// Erase these volumes in the mirror, and what interrupted transfers have left there.
struct SweepMirrorFolders {
  std::string mirror;
  std::vector<std::string> removed;
};

// ---------------------------------------------------------------------------------------------- certificates

struct SecureDoor {
  DoorSites sites;
};

// Answer: CertificateIssued.
struct RequestCertificate {
  std::string account_key;
  std::string host;
  std::string dns_provider;  // empty: the doors give the proof
  std::string dns_settings;
};
struct CertificateIssued {
  std::string account_key;
  std::string host;
  std::expected<std::string, OrderFailure> pem;
};

// Whether an order with this provider could be made. Answer: DnsProviderTried.
struct TryDnsProvider {
  std::string account_key;
  std::string host;
  std::string provider;
};
struct DnsProviderTried {
  std::string provider;
  std::string failure;
};

// ------------------------------------------------------------------------------------------------------- all

using BoxInput = std::variant<Input, Pulse, DocumentsStored, AddressesSeen, AddressesKept, EngineFollowed,
                              FenceWritten, FenceCalled, BackupTaskDone, VolumeKept, FolderCompared,
                              CertificateIssued, DnsProviderTried, PoolCalled, MachineJoined>;

using BoxOutput =
    std::variant<Output, StoreDocuments, DrawSecrets, LookAtAddresses, KeepAddresses, FollowEngine,
                 WriteFence, CallFence, ForgetFence, ServeBus, BackupTask, DropDraft, KeepFormerVolume,
                 MarkVolumeHome, CompareFolder, RenewLeases, LinkMirrors, SweepMirrorFolders, SecureDoor,
                 RequestCertificate, TryDnsProvider, CallPool, JoinMachine>;
using BoxOutputs = std::vector<BoxOutput>;

// What a box has at its start, beside the node's BootState.
struct BoxBoot {
  Endpoint door;                 // as it listens; port 0: none
  bool holds_addresses = true;   // false: it takes no floating address
  AddressesSeen addresses = {};  // of AddressesAmong() its documents
  EngineRules etcd = kEtcdRules;
};

}  // namespace hs
