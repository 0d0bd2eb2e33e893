// Defines all kinds of notes. A note is a small replicated document with metadata that the cluster keeps
// beside its users' configuration, such as the fact that a revision failed. Pure functions.
//
// A note is named by its kind and subject, and has a typed value:
//
//   writes.push_back(PullNote("shop", "web").Write(pull));
//   const std::optional<Pull> pull = PullNote("shop", "web").In(documents);
//
// For compatibility with earlier releases, a note is stored as a secret whose name begins with a dot. Only
// this module knows those names and their text formats. A note that this release cannot parse is stored and
// replicated unchanged.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/endpoint.h"
#include "core/model/document.h"
#include "core/model/engine.h"
#include "core/model/member.h"
#include "core/model/mirror.h"
#include "core/model/path_record.h"
#include "core/model/severity.h"

namespace hs {

using Documents = std::map<std::string, Document>;

// Returns the documents whose keys begin with `prefix`, sorted by key.
std::ranges::subrange<Documents::const_iterator> DocumentsUnder(const Documents& documents,
                                                                std::string_view prefix);

template <typename Value>
struct TypedNote {
  std::string name;

  std::string Key() const;
  SecretDoc Body(Value value) const;
  std::pair<std::string, DocumentBody> Write(Value value) const { return {Key(), Body(std::move(value))}; }
  std::pair<std::string, DocumentBody> Remove() const { return {Key(), std::monostate{}}; }
  std::optional<Value> In(const Documents& documents) const;

  // Parses the note. Returns nothing if `document` is null, a tombstone, a note of another kind or malformed.
  // The kinds of notes about a stack share one name prefix, so Read cannot tell them apart. For those kinds,
  // the caller must fetch the document by its exact key.
  static std::optional<Value> Read(const Document* document);
  // Keys returns the key prefix of this kind. All returns its readable notes, sorted by key.
  static std::string Keys();
  static std::vector<Value> All(const Documents& documents);
  // Parses only the fields that `key` encodes, which also works for a tombstone. Returns nothing for a key of
  // another kind.
  static std::optional<Value> About(std::string_view key);
};

inline bool IsNote(std::string_view secret) { return secret.starts_with('.'); }

// ------------------------------------------------------------------------------------------------ stacks

struct RevisionId {
  std::string stack;
  std::uint64_t number = 0;  // 0 stands for a revision that is not stored yet.
};

// These return the key prefix shared by the notes (metadata documents) of all stacks, of one stack, or of one
// revision. A note is deleted together with its stack or revision.
std::string NotesOfStacks();
std::string NotesOf(std::string_view stack);
std::string NotesOf(const RevisionId& revision);

// Marks a revision that had not rolled out when the next revision replaced it.
struct FailedRevision {
  std::string cause;
};
TypedNote<FailedRevision> FailureNote(const RevisionId& revision);

// A migration that has failed and is not retried. No box starts this version again until its stack has a
// newer revision.
struct FailedMigration {
  SpecHash version;
  std::string cause;
};
TypedNote<FailedMigration> MigrationNote(const RevisionId& revision, std::string_view service);
// The same for the last scheduled run that failed for good. Its version includes the run's due time. The note
// has its own name, because release 0.5 would take a MigrationNote for a run that has not ended.
TypedNote<FailedMigration> FailedRunNote(std::string_view stack, std::string_view service);

struct RevisionAuthor {
  std::string person;  // Names the user who made the revision. It is empty if that was not recorded.
  std::string action;  // The command, such as "deploy", "rollback to 3" or "restart web".
};
TypedNote<RevisionAuthor> AuthorNote(const RevisionId& revision);

// The state of the git checkout from which a revision was deployed. Neither this nor the commit affects a
// service's version.
enum class WorkTree : std::uint8_t { kUnknown = 0, kClean = 1, kDirty = 2 };
struct RevisionCommit {
  std::string id = {};  // The commit's hexadecimal id, or empty if it was not recorded.
  WorkTree tree = WorkTree::kUnknown;
  friend bool operator==(const RevisionCommit&, const RevisionCommit&) = default;
};
TypedNote<RevisionCommit> CommitNote(const RevisionId& revision);

// Records how many leading words of each service's command are its entrypoint (api/exec/entrypoints.h).
struct EntrypointLengths {
  // The number of words in each entrypoint, keyed by a hash of the service's name, image and command.
  std::map<std::uint64_t, std::uint32_t> words;
};
TypedNote<EntrypointLengths> EntrypointsNote(std::string_view stack);

// Lists the services that are exempt from automatic rollback in this revision.
struct OverruledServices {
  std::vector<std::string> forced = {};
  std::vector<std::string> rolled_back = {};
  Overrule Of(const std::string& service) const;
};
TypedNote<OverruledServices> OverruleNote(const RevisionId& revision);

// Records a `homeostat hold`, which suspends optional automatic actions (core/intent/holds.h). The record
// stays after `until_ms`, but has no effect then.
struct HoldOrder {
  std::string stack = {};    // If it is empty, the hold covers the whole cluster.
  std::string service = {};  // If it is empty, the hold covers the whole stack.
  WallMs until_ms = 0;
  std::string person = {};
  friend bool operator==(const HoldOrder&, const HoldOrder&) = default;
};
TypedNote<HoldOrder> HoldNote(const HoldOrder& hold);

// Records that a revision was deleted to free disk space (core/intent/old_revisions.h). This record outlives
// the revision.
struct RetiredRevision {
  std::uint64_t number = 0;
  WallMs deployed_ms = 0;
  RevisionAuthor author;
  std::string cause;                                        // Says in one line why the revision was deleted.
  std::vector<std::pair<std::string, std::string>> images;  // pairs of a service and its image
  std::vector<std::uint64_t> bundles;  // the Digest::Prefix64 of each bundle of the revision
  RevisionCommit commit = {};
};
TypedNote<RetiredRevision> RetiredNote(const RevisionId& revision);
// Returns the deleted revisions of `stack`, or of all stacks if it is empty, newest first.
std::vector<RetiredRevision> RetiredRevisions(const Documents& documents, std::string_view stack);

// Identifies the project from which a compose file was deployed (core/intent/origin.h). Unknown fields are
// empty. No field has a line break.
struct Origin {
  std::string directory;    // The absolute path of the compose file's folder.
  std::string root_commit;  // the git repository's first commit; unknown in a shallow clone
  std::string remote;       // the git remote, as OWNER/NAME
  std::string path;         // the directory's path within the git repository
  friend bool operator==(const Origin&, const Origin&) = default;
};
TypedNote<Origin> OriginNote(std::string_view stack);

// Marks a stack that uses none of the fixed addresses that version 0.2 assigned
// (core/network/kept_addresses.h).
struct HasOwnAddresses {};
TypedNote<HasOwnAddresses> OwnAddressesNote(std::string_view stack);

// Caches the registries' metadata about the images that the stack's revisions use. A deploy then needs no
// registry for an image that the cluster already has (api/stacks/pulled_images.h).
struct PulledImages {
  std::string json;
};
TypedNote<PulledImages> PulledImagesNote(std::string_view stack);

// Records the host name and address of a service's only replica (core/intent/identities.h). This record
// outlives the stack.
struct NotedIdentity {
  std::string stack;
  std::string service;  // the name in the compose file
  ReplicaIdentity identity;
  std::vector<std::string> volumes = {};  // the volumes that the service writes
  bool has_other_data = false;            // The service writes to a host path or a file server.
  friend bool operator==(const NotedIdentity&, const NotedIdentity&) = default;
};
TypedNote<NotedIdentity> IdentityNote(std::string_view stack, std::string_view service);

struct StoppedService {
  // The replica count that `scale` had set before the service was stopped. If it is unset, the service
  // resumes with the count from its compose file.
  std::optional<std::uint32_t> level;
};
TypedNote<StoppedService> StopNote(std::string_view stack, std::string_view service);

// Records a `homeostat maintenance`: doors answer the service's requests with status 503. It needs format 6.
struct Maintenance {
  std::string person{};
  std::vector<std::string> allowed{};  // the addresses and networks whose requests are served
};
TypedNote<Maintenance> MaintenanceNote(std::string_view stack, std::string_view service);
// Returns the service if this is the name or the key of such a note, and otherwise an empty text.
std::string_view ServiceInMaintenance(std::string_view note);

// Names the document with the decision to place a service near the service with which it has most traffic
// (Pull). A new controller can follow the stored decision before it has measured any traffic.
TypedNote<Pull> PullNote(std::string_view stack, std::string_view service);

// Names the document with the measured use of a service's replicas. It outlives the service's versions.
TypedNote<UseHistory> UseNote(std::string_view stack, std::string_view service);
// What each kind of request to a service normally takes (core/control/request_kinds.h). It outlives the
// service's versions too.
struct KnownKinds {
  std::string text;
};
TypedNote<KnownKinds> KindsNote(std::string_view stack, std::string_view service);
// Returns whether the key is that of a UseNote or a KindsNote. Both hold measurements.
bool IsUseNoteKey(std::string_view key);

// The stored state of the comparison between a new version and the previous version's request statistics
// (core/placement/version_trial.h).
struct WatchedVersion {
  SpecHash version;
  SpecHash before;
  // When the rollout started. If the new version was found worse, this is the time of that verdict.
  WallMs since_ms = 0;
  // The following fields are the old version's request statistics.
  std::uint32_t requests = 0;
  std::uint32_t failed = 0;
  std::uint32_t slow = 0;        // The number of slow requests.
  std::uint32_t slow_class = 0;  // The first latency bucket (core/model/answers.h) that counts as slow.
  std::uint32_t served_per_minute = 0;  // the rate of successful requests just before the rollout
  bool cleared = false;                 // The new version was found no worse during its rollout.
  bool went_back = false;               // The service was rolled back to the old version.
  std::string worse = {};  // a message with the evidence that `version` is worse; empty if it is not
  // Records that release 0.4 wrote do not contain the following fields.
  std::uint32_t rejected = 0;  // the `requests` with status 4xx
  bool restarted = false;      // The new version is only a restart of the old version.
  bool unproven = false;       // The new version has not yet answered requests successfully.
  // The number of requests that the new version failed before its first success. Counting stops at the number
  // that is enough to declare the version faulty.
  std::uint32_t first_failures = 0;
  // The old version failed its latest requests too. That suggests an outage, not a fault of the new version.
  bool old_failed = false;
  // A replica of the new version failed requests just after its start, so new replicas need time to warm up.
  bool starts_slowly = false;
  // The following fields describe the services that call this one: their versions, and their request
  // statistics before the rollout.
  std::uint32_t callers_requests = 0;
  std::uint32_t callers_failed = 0;
  std::vector<SpecHash> callers = {};
  // The finding that the new version is worse is only reported, and causes no rollback under any policy.
  bool only_reported = false;

  // Returns whether this record still applies to the service. It stops applying when another version is
  // deployed, or when the same version is deployed again after a rollback.
  bool Concerns(const DesiredService& service) const {
    return went_back != service.fallback.empty() && service.hash == (went_back ? before : version);
  }
  friend bool operator==(const WatchedVersion&, const WatchedVersion&) = default;
};
TypedNote<WatchedVersion> WatchNote(std::string_view stack, std::string_view service);

// Records that this version of a scale-to-zero service has served, most recently on `box`.
struct TriedVersion {
  SpecHash version;
  NodeId box;
};
TypedNote<TriedVersion> TriedNote(std::string_view stack, std::string_view service);

// ------------------------------------------------------------------------------------------------ boxes

// Labels that people gave a box by a command (core/intent/box_labels.h).
struct GivenLabels {
  std::string box_name;
  Labels labels;
};
TypedNote<GivenLabels> LabelNote(NodeId box);

// A replicated record that a box writes at each start, and periodically afterwards. A disk that lacks the
// latest record is an outdated snapshot or clone (core/worker/disk_claim.h).
struct StartNote {
  std::uint64_t serial = 0;  // Increases with each write of the note; 0 if it was never written.
  BootId writer;
  Endpoint address;
  friend bool operator==(const StartNote&, const StartNote&) = default;
};
TypedNote<StartNote> StartNoteOf(NodeId box);

// A box's summary of how many copies its stored objects have in the cluster (core/data/holdings.h). The
// summary is kept until an operator removes the box.
struct HoldingsNote {
  NodeId box;
  Endpoint address;
  // The encoded summary. It is empty if the box runs a release that reports no such summary.
  std::string text;
  friend bool operator==(const HoldingsNote&, const HoldingsNote&) = default;
};
TypedNote<HoldingsNote> HoldingsNoteOf(NodeId box);

// Names the document that lists the members of one bootstrapped etcd or NATS cluster (a generation). Each
// generation has its own document, so competing generations cannot overwrite each other.
TypedNote<MemberList> MemberListNote(Engine engine, std::uint64_t generation);

// Names the document that records on which box a service has written to a host path. If that data pins the
// service to the box (`record.binds`), the service and path have one document in the whole cluster. Otherwise
// they have one document for each box.
TypedNote<PathRecord> PathNote(const PathRecord& record);

// ------------------------------------------------------------------------------------------------ mirrors

TypedNote<MirrorOrder> MirrorOrderNote(const std::string& id);
inline std::string MirrorKey(const std::string& id) { return MirrorOrderNote(id).Key(); }
inline SecretDoc MirrorNote(const MirrorOrder& order) { return MirrorOrderNote(order.id).Body(order); }

// The box that `volume move` has chosen as the mirror's next writer.
struct WantedWriter {
  NodeId box;
};
TypedNote<WantedWriter> MirrorMoveNote(std::string_view id);

// Records that `box` has converted a mirror to unmirrored volumes (core/intent/mirror_ends.h).
struct EndedMirror {
  std::string id;
  // The number of forced failovers that the mirror had before it was removed (MirrorRecord::lineage). If the
  // number is set, it is part of this document's key. Otherwise this document has the same key as the
  // mirror's MirrorOrder, and so overwrites that order.
  std::optional<std::uint64_t> lineage;
  NodeId box;
  std::vector<std::string> volumes;
};
TypedNote<EndedMirror> MirrorEndNote(const EndedMirror& end);

// Returns whether the document `note` is about a mirrored volume, and is not the record of a mirror's
// removal. This works even if the note cannot be parsed. Release 0.2 has no mirrors, and must refuse such
// documents (format.h).
bool IsAboutLiveMirror(const SecretDoc& note);

// ------------------------------------------------------------------------------------------------ the cluster

// Records an image that was imported without a registry. No box deletes its layers while this record exists.
struct PushedImage {
  std::string name;  // The full name, such as docker.io/library/shop:1.
  Digest digest;     // the digest of the image's manifest
  std::string architecture;
  std::vector<Digest> layers;  // the base layer first
  std::string config;          // the image's configuration, in JSON
  friend bool operator==(const PushedImage&, const PushedImage&) = default;
};
TypedNote<PushedImage> ImageNote(std::string_view image);

// The backup retention that a volume had when its backup settings (x-copies) were removed. It keeps a
// non-admin from deleting backups by adding the settings again with a shorter retention
// (api/access/backup_guard.h).
struct BackupRetention {
  std::uint32_t keep = 0;
  std::int64_t every_ms = 0;
  KeptPeriods periods = {};
};
TypedNote<BackupRetention> RetentionNote(std::string_view volume);

// A floating address (core/address/floating_address.h).
struct AddedAddress {
  IpAddress ip;
  int bits = 0;
  bool has_command = false;
};
TypedNote<AddedAddress> AddressNote(const IpAddress& ip);

// Stores the name from `token create --name`. The name has its own document, since older releases would drop
// a new field of the token's document.
struct TokenName {
  std::string id;
  std::string name;
  friend bool operator==(const TokenName&, const TokenName&) = default;
};
TypedNote<TokenName> TokenNameNote(std::string_view id);
// Returns the token's label in events and the audit log, such as token 3fa9c1de07 'ci'. The name may be
// empty.
std::string TokenInWords(const TokenName& token);

// Records the stacks to which `token create --stack` limits a token. The token is invalid without this record
// (runtime/http/holders.h).
struct TokenStacks {
  std::vector<std::string> stacks;
};
TypedNote<TokenStacks> TokenStacksNote(std::string_view id);

// Marks the backing store (an external S3 store for the cluster's objects) for removal. All its objects are
// copied back to the boxes.
struct BackingEnds {};
TypedNote<BackingEnds> BackingEndsNote();
// Marks a newly attached backing store (an external S3 store) whose existing objects no box has fully listed
// yet.
struct BackingUnread {};
TypedNote<BackingUnread> BackingUnreadNote();

// Stores one of two lists: the sent alerts that are still active, or the notification addresses to which
// delivery fails (api/alerting/notify_state.h).
struct AlertingList {
  std::string json;
};
TypedNote<AlertingList> SentAlertsNote();
TypedNote<AlertingList> FailingAddressesNote();

// The lowest severity that an alert address receives. An address without this note receives warnings and
// critical alerts. The note is separate from the address, which older releases must still recognize.
struct AlertFilter {
  std::string address;
  Severity severity_min = Severity::kWarning;
  friend bool operator==(const AlertFilter&, const AlertFilter&) = default;
};
TypedNote<AlertFilter> AlertFilterNote(std::string_view address);

// Records a `notify silence`, which mutes alerts and nothing else. It has no effect after `until_ms`.
struct Silence {
  std::string subject;    // the subject of the muted conditions, a stack, or "cluster" for all
  std::string type = {};  // the name of a condition type; empty: all types
  WallMs until_ms = 0;
  std::string person = {};
  friend bool operator==(const Silence&, const Silence&) = default;
};
TypedNote<Silence> SilenceNote(const Silence& silence);

// ------------------------------------------------------------------------------------------------ sealed notes
// The runtime encrypts and decrypts these notes by name, like any secret. No command lists them.

// A destination for alerts. It is stored encrypted, because its URL often contains a credential.
struct AlertTarget {
  std::string kind;
  std::string name;
  // The URL is meaningful only when the note is written. Parsing a stored note does not decrypt it.
  std::string url;
};
TypedNote<AlertTarget> AlertTargetNote(const AlertTarget& target);

// This secret holds the backing store's address, followed by its credentials.
inline constexpr std::string_view kBackingSecret = ".backing";
// The passwords of the bus's servers and agents are derived from kBusSecret, and those of a stack's services
// from BusSecretOf(stack).
inline constexpr const char* kBusSecret = ".bus-servers";
std::string BusSecretOf(std::string_view stack);
// Names the secret with a floating address's command, which may contain a provider's token.
std::string AddressCommandName(const IpAddress& ip);
// A revision can use a snapshot of a secret instead of the secret's current value (core/intent/notes.h).
// KeptSecretName returns the name of a snapshot that is added to an existing revision. BroughtSecretName
// returns the name of a snapshot that is written together with a new revision.
std::string KeptSecretName(const RevisionId& revision, std::string_view secret);
std::string BroughtSecretName(const RevisionId& revision, std::string_view secret);
// If `document` names a revision's snapshot of a secret, returns the name of the original secret. Otherwise
// returns `document`. The returned name is the one under which the value was encrypted.
inline std::string_view NameOfText(std::string_view document) {
  constexpr std::string_view kKept = ".secret.";
  const std::size_t at = document.starts_with(".stack-") ? document.find(kKept) : std::string_view::npos;
  return at == std::string_view::npos ? document : document.substr(at + kKept.size());
}

// ------------------------------------------------------------------------------------------------ volumes
// Metadata about a volume is stored in extra VolumeDocs. Their names begin with a dot, unlike any volume's
// name.

// Returns the name of the document with which a box locks the volume while the volume is copied.
inline std::string HoldOf(const std::string& volume) { return "." + volume; }
// Returns true if `name` is not a real volume, but a document with metadata about a volume. That covers a
// volume's lock (HoldOf) and all other kinds, such as its backup records.
inline bool IsHold(std::string_view name) { return name.starts_with('.'); }
// Returns true if `name` is a document with metadata about a volume, other than the volume's lock (HoldOf).
inline bool IsVolumeNote(std::string_view name) { return name.starts_with(".."); }
// Returns the name of the document that records a volume's newest backup. Its field `copy` identifies the
// backup, and `box` the box that made it. Its field `before` serves as a flag: it equals `box` if the
// volume's services stop when a partition isolates that box (core/worker/lease.h).
inline std::string BackupNoteOf(const std::string& volume) { return ".." + volume; }
// Returns the name of the document that records the newest good backup that reached all its destinations.
inline std::string GoodBackupNoteOf(const std::string& volume) { return "..." + volume; }
// The result of the last test of a backup (core/backup/backup_tests.h).
inline std::string BackupTestNoteOf(const std::string& volume) { return "...." + volume; }
// The backup that is being tested, and the backups that were restored (core/backup/restore_history.h).
inline std::string RunningTestNoteOf(const std::string& volume) { return "..-testing." + volume; }
inline std::string RestoreHistoryNoteOf(const std::string& volume) { return "..-proven." + volume; }
// Returns the name of the document that tracks the automatic restore tests of the volume's backups
// (core/backup/automatic_tests.h).
inline std::string AutomaticTestNoteOf(const std::string& volume) { return "..-tests." + volume; }
// A volume can begin as a copy of a folder beside the compose file. Returns the name of the document that
// records whether the volume's files are still as deployed (core/intent/folder_notes.h).
inline std::string FolderNoteOf(const std::string& volume) { return "..-folder." + volume; }
// The request of `backup now`, and its answer (core/backup/backup_request.h).
inline std::string BackupRequestOf(const std::string& volume) { return "..-request." + volume; }
inline std::string BackupAnswerOf(const std::string& volume) { return "..-answer." + volume; }
// Returns the name of the document with the volume's ticket number. The tickets let a service's numbered
// replicas stop for their file backups one at a time (core/backup/backup_turns.h).
inline std::string BackupTurnNoteOf(const std::string& volume) { return "..-turn." + volume; }

}  // namespace hs
