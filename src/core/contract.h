// The contract between a Node and the world that runs it (runtime/ on a real box, sim/ in virtual time).
//
//   outputs = node.Step(now, input);   // for every input, in the order they happened
//   deadline = node.NextDeadline();    // call Step(now, Tick{}) at or soon after it
//
// The caller's duties:
//  1. `now.mono` never runs backwards. `now.wall_ms` may do anything.
//  2. Execute the outputs in order. If an output has an answer, report a failure in that answer. Ignore other
//     failures, since the core tolerates lost outputs.
//  3. For Persist{id}, make the documents durable, then pass in Persisted{id}, or PersistFailed{id} on an
//     error. Until then, the node sends nothing that depends on that write. Ids may be answered in any order.
//  4. Pass in only messages that wire/ has validated, from authenticated senders (by an encrypted datagram or
//     mutual TLS). Never pass in a message from the node to itself.
//  5. For SendLink, open a connection (link) to the peer if none is open, and keep its messages in order.
//     Report its end with LinkDown. Keep the links in the latest HoldLinks open, and reconnect them with
//     back-off.
//  6. Answer TryConnect with exactly one ConnectOutcome, within the given timeout.
//  7. Replicas' processes outlive the agent. At start-up, first pass in the running processes in BootState.
//     Answer StartReplica with ReplicaStarted or ReplicaStartFailed, and report each exit with ReplicaExited.
//  8. ApplyDoor always contains the reverse proxy's whole routing table. The caller computes the difference.
//  9. Before constructing the Node, store a boot counter on disk that exceeds all earlier boot counters.
// 10. UseDetours applies to connections opened afterwards. A direct link whose path has broken is closed. A
//     relayed link is replaced without loss when the direct path recovers.
// 11. DiskChecked comes once a second, and at once when the disk refuses a write. While this node reports a
//     disk fault, each DiskChecked has the result of a test write.
// 12. UseLines: a line is an idle connection to a relay, over which the relay can reach this node. The caller
//     keeps a few lines open to each relay.
// 13. Reply{request} answers exactly one Client* input with that request id, some time later.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/result.h"
#include "core/model/document.h"
#include "core/model/door.h"
#include "core/model/event.h"
#include "core/model/local_load.h"
#include "core/model/member.h"
#include "core/model/messages.h"
#include "core/model/workload.h"

namespace hs {

// ---------------------------------------------------------------------------------------------------- inputs

// Lets the node run its timers. The caller sends it when Node::NextDeadline() is reached, and may also send
// it when there is no other input.
struct Tick {};

struct DatagramReceived {
  // The sender's id. If it equals this node's id, the sender is another agent process with the same identity.
  NodeId from;
  Endpoint address;  // The datagram's source address, which reveals NAT and changed addresses.
  GossipMessage message;
};

enum class LinkEnd : std::uint8_t {
  kClosed,  // the peer said it would close, or we closed it
  // The link broke without notice: the peer's process has exited, or its kernel dropped the connection.
  kReset,
  kRefused,  // The peer refused the connection.
  kTimeout,  // no answer
  kDenied,   // The handshake failed: the peer is in another cluster, or a certificate is not valid.
};

struct LinkUp {
  NodeId peer;
};
struct LinkDown {
  NodeId peer;
  LinkEnd end = LinkEnd::kClosed;
};
struct LinkReceived {
  NodeId from;
  LinkMessage message;
};

enum class ConnectResult : std::uint8_t { kAccepted, kRefused, kTimeout };
struct ConnectOutcome {
  std::uint64_t attempt = 0;
  ConnectResult result = ConnectResult::kTimeout;
};

struct Persisted {
  PersistId id;
};
struct PersistFailed {
  PersistId id;
  std::string reason;
  DiskFault fault = DiskFault::kFailing;
};

// Reports the free space and any fault of the disk that holds the data directory.
struct DiskChecked {
  std::uint64_t free_bytes = 0;
  std::uint64_t total_bytes = 0;       // The disk's size, or 0 if it is unknown.
  DiskFault fault = DiskFault::kNone;  // Says why the disk refused a write, if it did.
  std::string reason;                  // the error message, if there is a fault
  bool written = false;                // a test write succeeded just now
};

// The disk space that a bundle uses on this box.
struct BundleSize {
  Digest digest;
  std::uint64_t packed_bytes = 0;
  std::uint64_t unpacked_bytes = 0;  // its size when unpacked as an image layer
  // The bundle is used by something that the node does not supervise, such as a one-off command.
  bool in_use = false;
};
enum class RoomPurpose : std::uint8_t { kUpload, kFetch, kUnpack };
// Writing `bytes` for the bundle `digest` would leave the disk short of space. Answered by one RoomFreed with the same id.
struct RoomNeeded {
  std::uint64_t id = 0;
  RoomPurpose purpose = RoomPurpose::kUpload;
  Digest digest;
  std::uint64_t bytes = 0;
  std::uint64_t free_bytes = 0;
  std::uint64_t total_bytes = 0;
  std::vector<BundleSize> sizes;  // the sizes of all bundles on the disk
};

// A write request from a user or a joining node. Answered by Reply with the same id.
struct ClientWrite {
  RequestId request;
  // The key and new body of each document. A std::monostate body deletes the document.
  std::vector<std::pair<std::string, DocumentBody>> documents;
  std::string author = {};  // Names the writer in events, such as "token 3fa9c1d2e0".
};

struct ReplicaStarted {
  ReplicaId id;
  std::uint32_t pid = 0;
  Endpoint address;
};
struct ReplicaStartFailed {
  ReplicaId id;
  std::string reason;
  ReasonCode code = ReasonCode::kNone;
};
struct ReplicaExited {
  ReplicaId id;
  int exit_code = 0;        // Valid if the process exited by itself.
  int term_signal = 0;      // The number of the signal that killed the process, or 0 if it exited by itself.
  std::string reason = {};  // a cause that the exit status does not show, such as lack of memory
};
struct ProbeResult {
  ReplicaId id;
  std::uint64_t probe = 0;
  bool healthy = false;
  std::string detail;  // why the probe failed
  // Set if the replica answered at a different address than expected, for example because the application
  // listens only on loopback.
  Endpoint address;
  ReasonCode code = ReasonCode::kNone;
};

// A draining replica has no more requests or connections, so it may stop before drain_wait ends. A caller
// that cannot measure this never sends it.
struct ReplicaIdle {
  ReplicaId id;
};

// A draining replica still serves requests after other replicas have taken over. It is sent once.
struct ReplicaBusy {
  ReplicaId id;
};

// The total of a replica's out-of-memory kills. It is sent after each kill, and once after the agent starts.
struct ReplicaMemoryKills {
  ReplicaId id;
  MemoryKills kills;
};

// Lists the hosts that this node cannot serve over HTTPS. The caller sends the whole list on each change.
struct SiteTroubles {
  std::vector<Condition> troubles;
};

struct BundleReady {
  Digest digest;
};
// The bundle could not be fetched, or its local copy is missing or damaged.
struct BundleFailed {
  Digest digest;
  std::string reason;
  bool lacks_room = false;  // It does not fit on the disk.
};
// Answers UnpackImage, whether or not that succeeded. The start of a replica reports a failure.
struct ImageUnpacked {
  SpecHash version;
};

// Reports a change of HAProxy's state. An empty error means that HAProxy serves the latest routing table.
struct DoorStatus {
  std::string error;
  std::vector<std::string> services = {};  // the services that the error affects; empty: all
  bool down = false;                       // HAProxy hangs, or another program has the door's port
  friend bool operator==(const DoorStatus&, const DoorStatus&) = default;
};

// A member's message was dropped because it is invalid or this release does not understand it. If the data
// came from the local disk, `from` is this node.
struct Unreadable {
  NodeId from;
  std::string words;
};

// Asks the node to leave: it hands over its work, announces its departure, then outputs Gone. Work that no
// other box can take blocks this, unless `at_once` is set. Then the node stops that work.
struct LeaveRequested {
  bool at_once = false;
  bool returns = false;  // If true, the box only shuts down, as for a reboot, and remains a cluster member.
};

// Reports this box's load in the last second. The caller sends it once a second, and it covers only this
// node.
struct LoadMeasured {
  LoadReport report;
  // The problems with reading the metrics of Node::MetricTargets(), sorted by service.
  std::vector<MetricProblem> metric_problems;
};

// Reports the memory and CPU in use. The caller sends it once a second, also while the door does not answer.
struct UseMeasured {
  BoxUse use;
};

// Response statistics of this box's replicas, sent about three times a second while they have requests. The
// node fills in the service and version.
struct AnswersMeasured {
  std::vector<ReplicaSample> samples;
};

// A member's discovery query arrived from the local network. The member can be reached at `address`.
struct LanHeard {
  NodeId from;
  Endpoint address;
};

// Reports that this box has resumed from a suspend, so its network may need seconds to return. The caller
// sends it before any other input after the suspend. The monotonic clock includes the suspended time.
struct BoxSlept {};

// Records an event for something that the caller did by itself, such as a backup.
struct Happened {
  Decision decision;
};

// Lists the mirrored volumes that have a copy on this box. The whole list is sent on each change.
struct MirrorsSeen {
  std::vector<MirrorStatus> mirrors;  // The list is sorted by id.
};

// The status of this box's etcd and bus servers. The whole list is sent on each change.
struct EnginesSeen {
  std::vector<EngineStatus> engines;  // The list is sorted by engine.
};

// Reports all labels of this box, and messages about its problems.
struct BoxSeen {
  Labels labels;
  std::vector<Condition> troubles = {};
  friend bool operator==(const BoxSeen&, const BoxSeen&) = default;
};

// Says which of this box's services with `x-singleton: fence` may start. The whole list is sent on each
// change.
struct FencesSeen {
  std::vector<FenceHold> holds;
};

// Asks the node to renew the lease that lets it run singleton replicas with backed-up volumes
// (Node::LeasedUntil). It is sent every few seconds while a service has x-copies, and causes no outputs.
struct LeaseDue {};

// Lists the scale-to-zero services in use on this box: a request waits for them, or has reached a replica.
struct ServicesUsed {
  std::vector<std::string> services;
  // True if `services` is the complete list for the last second, from the periodic measurement. If false,
  // other services may be in use too.
  bool measured = false;
  // The activity of those services' local replicas in the last second. A busy replica keeps its service
  // awake.
  std::vector<ReplicaMeasure> replicas{};
};

using Input =
    std::variant<Tick, DatagramReceived, LinkUp, LinkDown, LinkReceived, ConnectOutcome, Persisted,
                 PersistFailed, ClientWrite, ReplicaStarted, ReplicaStartFailed, ReplicaExited, ProbeResult,
                 ReplicaIdle, BundleReady, BundleFailed, DoorStatus, LoadMeasured, LeaveRequested, Unreadable,
                 LanHeard, DiskChecked, BoxSlept, ReplicaBusy, SiteTroubles, Happened, MirrorsSeen,
                 EnginesSeen, BoxSeen, FencesSeen, AnswersMeasured, LeaseDue, ReplicaMemoryKills, RoomNeeded,
                 ServicesUsed, UseMeasured, ImageUnpacked>;

// --------------------------------------------------------------------------------------------------- outputs

struct SendDatagram {
  NodeId to;
  Endpoint address;
  GossipMessage message;
};
struct SendLink {
  NodeId to;
  Endpoint address;
  LinkMessage message;
};
struct HoldLinks {
  std::vector<std::pair<NodeId, Endpoint>> peers;  // All peers to keep links to, sorted by id.
};
// The route to a peer that cannot be reached directly. The caller opens all TCP connections to the peer
// through the relays, while the node routes datagrams itself. Each UseDetours output lists all such routes.
struct Detour {
  NodeId peer;
  Endpoint address;
  // One or two relays, nearest first. If empty, the peer is reached over connections that it keeps open to
  // this node (UseLines).
  std::vector<std::pair<NodeId, Endpoint>> relays;
  bool dials_out = false;  // The peer can connect to this node, so links that the peer opened stay usable.
  friend bool operator==(const Detour&, const Detour&) = default;
};
struct UseDetours {
  std::vector<Detour> detours;  // The list is sorted by peer.
};
// Keep idle connections ("lines") open to these relays, so that they and other members can reach this node.
// Each output has the whole set.
struct UseLines {
  std::vector<std::pair<NodeId, Endpoint>> relays;  // sorted; empty if this node is directly reachable
};
// Open a plain TCP connection and close it again.
struct TryConnect {
  std::uint64_t attempt = 0;
  Endpoint address;
  Duration timeout = 500ms;
};
struct Persist {
  PersistId id;
  std::vector<Document> documents;
};

struct StartReplica {
  ReplicaId id;
  std::shared_ptr<const ServiceSpec> spec;  // never null
  std::uint32_t restarts = 0;  // Stored with the replica, so that the count survives an agent restart.
  std::vector<SecretDoc> secrets = {};  // The secrets that the replica mounts. Missing secrets are left out.
  // Before the start, record the state of the replica's writable files, so that a later probe can tell
  // whether they changed.
  bool records_data = false;
};
// Send a signal to the replica's process group.
struct SignalReplica {
  ReplicaId id;
  std::string signal;  // The signal's name, such as SIGTERM.
};
// Send SIGKILL to the replica's whole process tree.
struct KillReplica {
  ReplicaId id;
};
// The replica has ended and will not restart. Remove its directory, but keep its logs for a while.
struct ForgetReplica {
  ReplicaId id;
};
struct ProbeReplica {
  ReplicaId id;
  std::uint64_t probe = 0;
  HealthCheck check;
  Endpoint address;
  // Instead of a health check, test that the stopped replica's files are unchanged since its start.
  bool compares_data = false;
};

struct FetchBundle {
  Digest digest;
  // The nodes that have the bundle, in the order in which to try them.
  std::vector<std::pair<NodeId, Endpoint>> holders;
};
// Unpack the layers of this version's image, whose bundles are on the disk. Answered by one ImageUnpacked.
struct UnpackImage {
  SpecHash version;
  std::shared_ptr<const ServiceSpec> spec;
};
// Remove a bundle that is no longer referenced from the disk.
struct DropBundle {
  Digest digest;
  bool keeps_archive = false;  // Remove only the unpacked layer, and keep the archive.
};
// Answers RoomNeeded with the disk space that the node frees by deleting bundles (DropBundle). A deletion
// that requires a change to the documents may follow this answer, once that change is stored.
struct RoomFreed {
  std::uint64_t id = 0;
  std::uint64_t bytes = 0;
  // No space is freed, because no replica needs the bundle. The caller should skip the bundle's download, and
  // not treat that as a failure.
  bool declined = false;
  std::string obstacle = {};  // A message that says why no more space can be freed.
};
// Remove this box's copy of a volume that has moved to another box, or that an operator has removed.
struct DropVolume {
  std::string name;
  // If false, the content is only set aside, so that it is not mistaken for the current data.
  bool erase = true;
};
struct ApplyDoor {
  std::shared_ptr<const DoorTable> table;  // never null
};

struct Reply {
  RequestId request;
  Result<Stamp> result;  // The greatest stamp among the written documents, or the error.
};
// Write an event to this box's log. The node itself spreads events to the other members.
struct EmitEvent {
  Event event;
  bool spread = false;  // True if the event is also published to the other members.
};
// Another running node has this node's id, because a data directory was copied. End this node and start again
// as a new one.
struct TakeNewIdentity {
  Endpoint other;
};
// The node is no longer a cluster member, and runs no replicas. The process must exit.
struct Gone {
  std::string error;  // why the node cannot be a member; empty if it left on request
};

// Asks all members on the local network to contact this node at its advertised address. Each member that
// receives the query gets a LanHeard input. There may be no answer.
struct AskLan {};

using Output =
    std::variant<SendDatagram, SendLink, HoldLinks, UseDetours, UseLines, TryConnect, Persist, StartReplica,
                 SignalReplica, KillReplica, ForgetReplica, ProbeReplica, FetchBundle, DropBundle, DropVolume,
                 ApplyDoor, Reply, EmitEvent, TakeNewIdentity, Gone, AskLan, RoomFreed, UnpackImage>;
using Outputs = std::vector<Output>;

// ------------------------------------------------------------------------------------------------------ boot

// A replica found at the start of the agent.
struct AdoptedReplica {
  ReplicaId id;
  ServiceSpec spec;
  Endpoint address;
  std::uint32_t pid = 0;
  std::uint32_t restarts = 0;
  bool alive = false;  // False if the replica exited while no agent was running.
  int exit_code = 0;
  int term_signal = 0;
  WallMs started_ms = 0;
  bool done = false;            // The replica has exited, and the documents record its success.
  WallMs first_started_ms = 0;  // when its first process started; 0: at `started_ms`
  WallMs ended_ms = 0;          // when its last process exited; 0: it has not, or the time is unknown
};

// What was on this box's disk and in its process table.
struct BootState {
  ClusterId cluster;
  NodeId node;
  BootId boot_id;                  // A random id for this start of the agent.
  std::uint32_t boot_counter = 0;  // the number of this start, which is already stored on disk
  MemberMeta meta;
  std::vector<Document> documents;
  std::vector<AdoptedReplica> replicas;
  std::vector<Digest> bundles;
  std::string containment;  // Says how this box isolates its replicas. The node copies it into its report.
  // The last known addresses of other members. An address that was given for joining has a zero id.
  std::vector<std::pair<NodeId, Endpoint>> peers;
  bool asks_lan = true;           // The node may search the local network for other members.
  std::uint64_t seed = 0;         // Seeds the node's random number generator.
  bool is_load_balanced = false;  // A load balancer checks this box's door.
};

}  // namespace hs
