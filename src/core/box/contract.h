// The contract between a Box and the world that runs it (runtime/ on a real box, sim/ in virtual time). It holds the node's
// contract (core/contract.h), and adds addresses, engines, fences, the bus, backups, mirrors, certificates and pools.
// core/box/sensing.h adds memory, disks, waiting requests and alerts.
//
//   outputs = box.Step(now, input);    // for every input, in the order they happened
//   deadline = box.NextDeadline();     // call Step(now, Tick{}) at or soon after it
//
// The caller's duties, beside those of core/contract.h and core/backup/backup_tasks.h:
//  1. If an output's comment names an answer, pass in exactly one such answer, in a later Step.
//  2. Pass in Pulse once a second. Pass in BoxSeen after the first Tick, and whenever its content may have
//     changed.
//  3. Never pass in EnginesSeen, FencesSeen, LeaseDue or SiteTroubles. The Box generates these inputs itself.
//  4. Implement BoxFacts so that each call returns the current state at once.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/address/address_election.h"
#include "core/backup/backup_tasks.h"
#include "core/backup/cluster_saver.h"
#include "core/backup/cluster_snapshots.h"
#include "core/box/sensing.h"
#include "core/bus/bus.h"
#include "core/certificates/certificates.h"
#include "core/contract.h"
#include "core/fence/fence.h"
#include "core/intent/desired.h"
#include "core/model/pool_calls.h"

namespace hs {

// Read-only queries about the box's volumes and secrets. The Box calls them synchronously, because state
// passed in as an input could be stale. With stale state, the Box could rename a volume's folder that a new
// process has just begun to use.
class BoxFacts {
 public:
  virtual ~BoxFacts() = default;

  virtual std::vector<std::string> Folders() const = 0;  // Lists the volumes that have a folder here.
  // Returns true if the volume has content, or if that cannot be checked.
  virtual bool HasContent(const std::string& volume) const = 0;
  // Returns whether the volume's folder has disappeared since MarkVolumeHome recorded it with this stamp.
  virtual bool IsGone(const std::string& volume, const Stamp& stamp) const = 0;
  // Returns the ReplicaName of each replica that uses the volume, or is about to.
  virtual std::vector<std::string> Users(const std::string& volume) const = 0;
  // Returns whether the volume is being exported, imported or moved.
  virtual bool IsCopied(const std::string& volume) const = 0;
  // Returns whether a replica, transfer, one-off command or restore uses the volume.
  virtual bool IsInUse(const std::string& volume) const = 0;
  // Returns whether the volume's folder currently links into this mirror. An earlier agent may have made the
  // link.
  virtual bool IsLinked(const std::string& volume, const std::string& mirror) const = 0;
  // Returns why this box cannot store a copy of a mirrored volume, or an empty string if it can.
  virtual std::string MirrorLack() const = 0;
  // Returns the number of boxes that may store objects, reachable or not.
  virtual std::uint32_t ClusterBoxes() const = 0;

  virtual Result<std::string> Open(const SecretDoc& secret) const = 0;
  // Returns the validity period of the certificate in `pem`. Fails unless `pem` contains a certificate for
  // `host` and the matching private key.
  virtual Result<CertificateClerk::Span> SpanOf(const std::string& pem, const std::string& host) const = 0;
  // Returns the key's RFC 7638 thumbprint, or an empty string if the key is invalid.
  virtual std::string Thumbprint(const std::string& account_key) const = 0;
};

struct Pulse {
  DiskRoom room = {};  // The size and free space of the data directory's disk.
};
// Returns the time of the node's next Pulse after `now`.
Time NextPulse(Time now, NodeId node);

// ------------------------------------------------------------------------------------------------- documents

// Encrypt the plain-text secrets, and write all documents as for a ClientWrite. Answer: DocumentsStored.
struct StoreDocuments {
  std::uint64_t id = 0;
  Writes documents;
  // Describes the documents in the log message for a failed write. If empty, that message is omitted.
  std::string what = {};
};
struct DocumentsStored {
  std::uint64_t id = 0;
  std::string error;  // The error message, or empty if the documents were stored.
};

// Asks the caller to generate these secrets from true randomness, and to store them.
struct DrawSecrets {
  enum class Kind : std::uint8_t { kBusPassword, kAccountKey };
  Kind kind = Kind::kBusPassword;
  std::vector<std::string> names;
};

// ---------------------------------------------------------------------------------------- floating addresses

// Check the state of these floating addresses. Answer: AddressesSeen, with one row for each, in this order.
struct LookAtAddresses {
  std::vector<FloatingAddress> addresses;
  bool tries_door = false;
};
struct AddressSeen {
  FloatingAddress address;
  bool is_own = false;     // The address is one of the box's own fixed addresses.
  bool on_network = true;  // The box has an interface to which the address can be assigned.
  // The election term under which the address was assigned. It is set only if the address is on one of this
  // box's interfaces.
  std::optional<std::uint32_t> term = {};
  // The following fields are results of network checks and commands. Each result is reported only once.
  std::optional<AddressElection::Heard> heard = {};
  std::optional<AddressElection::DoorAnswer> door = {};
  std::optional<Result<void>> command_end = {};
};
struct AddressesSeen {
  std::vector<AddressSeen> rows;
  // kReady if the box can announce floating addresses on the local network, and otherwise kNotAllowed or
  // kFailed.
  ClaimState link = ClaimState::kReady;
  bool door_refuses = false;  // The door refused a connection on loopback. Tested only with `tries_door`.
  // The reverse proxy has at least one service to route to. Otherwise HAProxy is not started, so refused
  // connections are expected.
  bool door_has_services = false;
};

struct AddressWork {
  FloatingAddress address;
  // If set, this box holds the address under this election term, and the caller keeps the address assigned to
  // a network interface.
  std::optional<std::uint32_t> term;
  bool announce = false;
  bool probe = false;  // Ask the network whether another machine has the address.
  // If set, try to connect to the reverse proxy at this endpoint, and cancel any earlier attempt.
  Endpoint ask_door = {};
  bool awaits_command = false;  // If false, kill a command that still runs, and discard its result.
  // If set, run this command. It replaces a command that is still running.
  std::optional<std::string> command = {};
};
// Tells the caller what to do for each floating address. The caller releases any floating address that is not
// listed. It answers with AddressesKept, unless the list is empty.
struct KeepAddresses {
  std::vector<AddressWork> rows;
  // The reverse proxy's port. While the agent is not running, the floating addresses are released if this
  // port refuses connections. The value is 0 until the proxy has accepted a connection, so it stays 0 on a
  // box that needs no HAProxy.
  std::uint16_t door_port = 0;
};
struct AddressesKept {
  // The errors of addresses that the kernel rejected, or whose probe could not be sent.
  std::map<IpAddress, std::string> failures;
  // The kernel drops a floating address unless it is renewed. If not empty, this error says why renewal would
  // stop while the agent restarts.
  std::string renewer_error;
};

// -------------------------------------------------------------------------------------- etcd, fences, the bus

// Asks the caller to start, keep running or erase this box's etcd or NATS server
// (core/engines/life_cycle_member.h), and to apply `change`. The caller answers with EngineFollowed.
struct FollowEngine {
  Engine engine = Engine::kEtcd;
  EngineFacts facts;
  std::optional<EngineChange> change;
};
struct EngineFollowed {
  Engine engine = Engine::kEtcd;
  // The local server's status. The Box, not the caller, fills in `status.engine` and `status.knows`.
  EngineStatus status;
  // The member list that etcd itself reports. It is set only on the node that decides etcd's membership.
  std::optional<EngineListing> listed = {};
  std::vector<Decision> decisions = {};
};

// Asks the caller to pass the lease's expiry to the shims, the processes that watch the service's replicas.
// The caller answers with FenceWritten.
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
  std::optional<FenceKey> key;  // The key's state, or nothing if etcd did not answer.
};
// Discard the service's fence state. This box has no replica of it, and no etcd call is in flight.
struct ForgetFence {
  std::string service;
};

// Asks the caller to apply these message bus settings on this box. The Box outputs it one to four times a
// second while the bus is in use, and once more when the bus is no longer used.
struct ServeBus {
  BusSettings settings;
  bool has_server = false;
  bool reports = false;  // this box publishes events and counts messages
};

// --------------------------------------------------------------------------------------- backups and mirrors

// Reports that the former content of `volume` was set aside as a volume named `kept`.
struct VolumeKept {
  std::string volume;
  std::string kept;
};

// Store a backup of the cluster's configuration, or delete this cluster's expired ones. Answer: ClusterBackupResult.
struct BackUpCluster {
  std::string repository;
  std::string keys;  // restic's variables, as lines of NAME=VALUE
  ClusterSnapshot snapshot;
  std::shared_ptr<const SavedCluster> content = {};  // If it is null, delete the expired backups.
  bool creates = false;                              // Create the repository if there is none.
  bool shared = false;      // The boxes of volumes in the same repository create, prune and check it.
  std::uint32_t share = 1;  // of the data, which a check reads (core/backup/repository_upkeep.h)
};

// Tell the shims of services with backups how long their replicas may run (core/worker/lease.h).
struct RenewLeases {
  Time until;  // When the leases expire. Zero keeps the previous expiry.
  // Maps each service to whether its replicas must stop when the lease expires.
  std::map<std::string, bool> leased;
};

// Tells the caller which mirror holds each mirrored volume's folder. Each output lists all such volumes.
struct LinkMirrors {
  std::map<std::string, std::string> mirrors;  // Maps each volume to the id of its mirror.
};
// Asks the caller to erase the folders of the `removed` volumes from the mirror, along with files left there
// by interrupted transfers.
struct SweepMirrorFolders {
  std::string mirror;
  std::vector<std::string> removed;
};

// ---------------------------------------------------------------------------------------------- certificates

struct SecureDoor {
  DoorSites sites;
};

// Order a certificate from the authority. The caller answers with CertificateIssued.
struct RequestCertificate {
  std::string account_key;
  std::string host;
  // Names the provider for a DNS challenge. If it is empty, the reverse proxies answer an HTTP challenge.
  std::string dns_provider;
  std::string dns_settings;
};
struct CertificateIssued {
  std::string account_key;
  std::string host;
  std::expected<std::string, OrderFailure> pem;
};

// Check whether a certificate could be ordered with this DNS provider. Answer: DnsProviderTried.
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

using BoxInput =
    std::variant<Input, Pulse, DocumentsStored, AddressesSeen, AddressesKept, EngineFollowed, FenceWritten,
                 FenceCalled, BackupTaskDone, VolumeKept, FolderCompared, CertificateIssued, DnsProviderTried,
                 PoolCalled, MachineJoined, MemoryLevelsRead, WorkMemoryMeasured, DiskProbed, DataDiskTested,
                 DiskRoomRead, DiskUsersFound, FillHistoryLoaded, GateChanged, RequestWaits, AlertSent,
                 OneOffsSeen, BackupTestSeen, PortsSeen, OwnAddressSeen, DoorRequestsSeen,
                 ClusterBackupResult>;

using BoxOutput =
    std::variant<Output, StoreDocuments, DrawSecrets, LookAtAddresses, KeepAddresses, FollowEngine,
                 WriteFence, CallFence, ForgetFence, ServeBus, BackupTask, DropDraft, KeepFormerVolume,
                 MarkVolumeHome, CompareFolder, RenewLeases, LinkMirrors, SweepMirrorFolders, SecureDoor,
                 RequestCertificate, TryDnsProvider, CallPool, JoinMachine, ReadMemoryLevels,
                 MeasureWorkMemory, EvictWork, SetKernelScores, CheckDataDisk, ReadDiskRoom, FindDiskUsers,
                 SaveFillHistory, ReleaseRequests, SendAlert, EndOneOff, RunBackupTests, YieldBackupTest,
                 GuardPorts, RestartAgent, BackUpCluster>;
using BoxOutputs = std::vector<BoxOutput>;

struct AlertSource;

// The start-up parameters that a Box needs in addition to the node's BootState.
struct BoxBoot {
  Endpoint door;                 // the door's listen address; port 0: no door
  bool holds_addresses = true;   // If false, this box never takes a floating address.
  AddressesSeen addresses = {};  // The state of each configured floating address at start-up.
  EngineRules etcd = kEtcdRules;
  // The source must outlive the Box. If it is null, the Box sends no alerts.
  const AlertSource* alerts = nullptr;
};

}  // namespace hs
