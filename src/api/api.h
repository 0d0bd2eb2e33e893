// The API: a request and what the node knows go in; an answer, or one thing for the driver to do, comes out.
//
// Like a clerk at a counter with a copy of the ledger: most questions are answered from the copy at once.
// What needs the world (a write, a log file, a bundle, a secret) is handed back as a command, and the clerk
// says what to reply.
//
// Invariants: Handle() is a pure function; it never throws and never aborts on any request; every path it
// serves is a row of the route table, from which /v1/openapi.json is made as well; without a proven caller
// only public rows answer. Not here: sockets, files, tokens' secrets (runtime/http and its ApiBackend).
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/audit/entry.h"
#include "core/intent/key_change.h"
#include "core/node/view.h"

namespace hs {

class History;
struct RecordQuestion;

// What a path asks of its caller, and what a caller may do: each includes those before it. The route table says which
// path needs which; docs/SECURITY.md has the whole table for people.
enum class Access : std::uint8_t {
  kPublic,  // asked: nothing is proven
  kRead,    // sees, and changes nothing
  kDeploy,  // stacks, services, secrets and images, and what they print
  kAdmin,   // everything
};
std::string_view ToString(Access access);  // read, deploy, admin

// A caller whose identity was proven: the box's own user, another node, or the holder of a token.
struct Who {
  std::string name;  // for events and errors
  Access may = Access::kRead;
  bool node = false;                  // a node of the cluster, which may have checked who asked it
  std::string token_name{};           // of `token create --name`
  std::vector<std::string> stacks{};  // `may` applies only to these (api/access/confinement.h); empty: to all
};

struct ApiRequest {
  std::string method;  // GET, HEAD, PUT, POST, DELETE
  std::string path;    // as sent, percent-encoded, without the query
  std::string query;   // without '?'
  std::string body;
  std::optional<Who> who;  // empty: nobody proved anything
  std::string accept{};    // the Accept header
  std::string refused{};   // why a token that was sent proves nothing
};

struct ApiResponse {
  int status = 200;
  std::string body;
  std::string content_type = "application/json";
  std::vector<std::pair<std::string, std::string>> headers{};  // more of them
};

// Write these documents; when durable answer 200 with {stamp, written, note}. All of `bundles` must be held
// here or by some node first.
struct WriteCommand {
  std::vector<std::pair<std::string, DocumentBody>> documents;
  std::vector<Digest> bundles;
  std::string note;  // one sentence for the person
  bool conditional =
      false;  // its revision must follow the one in the view, with no other write of the stack between
};

// Say what writing these documents would do: PlanShown(), once the secrets among them are sealed. Nothing is written.
struct PlanCommand {
  std::string stack;
  std::vector<std::pair<std::string, DocumentBody>> documents;
  std::shared_ptr<const NodeView> view;
};

// Make a stack of a compose file that came without what lies beside it (runtime/paste).
struct ReadComposeCommand {
  std::string text;
  std::string name;     // of the stack, where the file has none
  bool brings = false;  // fetches the images' layers too, so that the stack can be deployed
  std::shared_ptr<const NodeView> view;
};

struct LogSource {
  NodeId node;
  ReplicaId replica;
  std::string name;  // web-3fa9c1
};
// A box that may have lines.
struct LogBox {
  NodeId node;
  std::string name;
  bool present = true;      // false: its agent is known not to answer
  std::string old_version;  // not empty: it runs this version, which cannot give its part
};
// Lines of the replicas' output as newline-separated JSON: {at_ms, replica, line}.
struct ReadLogsCommand {
  static constexpr std::uint32_t kAll = ~std::uint32_t{0};

  std::vector<std::string> names;   // of services and replicas, sorted
  std::vector<std::string> unsure;  // those of them that may not exist: only the boxes know
  std::vector<LogSource> sources;   // their replicas, as far as reports and events tell
  std::vector<LogBox> boxes;
  std::size_t boxes_left_out = 0;  // of a large cluster
  std::uint32_t lines = 100;       // the last so many, over all boxes; or kAll
  WallMs since_ms = 0;             // only lines at or after it; 0: any
  std::string grep;                // only lines that contain it
  bool follow = false;
  bool notes = false;     // the answer also has lines {note}, which say what is missing
  bool part = false;      // only this box's lines, as the records of log_part.h
  bool requests = false;  // the doors' failed and slow requests (request_line.h) instead of output
  bool failed = false;    // with `requests`: without those that only an access log has
};

// Server-sent events, from `since_ms` on, of one subject or of all when empty.
struct FollowEventsCommand {
  std::string subject;
  WallMs since_ms = 0;
};

// Server-sent events with all that a dashboard shows, and then its changes (live.h).
struct WatchCommand {};

struct StoreBundleCommand {
  Digest digest;
};
struct SendBundleCommand {
  Digest digest;
  bool head_only = false;
};
// The join token that people copy; answered as {token}.
struct ShowJoinTokenCommand {};
// Send a message to each address of `notify`, and answer with NotifyTested().
struct TestNotifyCommand {};
// The box that is asked forgets the secret of the join token that it keeps; answered by TokenForgotten.
struct ForgetJoinTokenCommand {};
// Make a token and answer with {id, token}: the only time that its secret is seen.
struct CreateTokenCommand {
  std::optional<Access> api;          // a token for the API, with this role; otherwise one for joining
  std::int64_t ttl_s = 0;             // 0: no end
  std::string name{};                 // empty: none
  std::vector<std::string> stacks{};  // to which an API token is confined; empty: it is not confined
};

// What was measured in the past; answered by HistoryShown, or with the record by AnswerHistory.
struct ReadHistoryCommand {
  std::vector<std::string> series;  // empty: list their names
  std::int64_t since_s = 300;       // seconds back from `until_ms`
  std::int64_t step_s = 1;
  bool only_known = false;  // a series that is not here is left out instead of an error
  WallMs until_ms = 0;      // 0: now
  std::string box{};        // whose node.* and agent.* series are meant; empty: this one

  bool IsOfLastHour() const { return until_ms == 0 && since_s <= 3600; }
};
// Search the record on several boxes, and answer as api/record/ask_record.h says.
struct ReadRecordCommand {
  std::shared_ptr<const RecordQuestion> question;
};
// Between boxes: search this box's part of the record, and store pieces of it.
struct SearchRecordCommand {
  std::string request;
};
struct CopyRecordCommand {
  std::string pieces;
};
// Another node knows better: what it answers to GET `target` with 200 is the answer, and if it does not in
// time, `own` is.
struct AskNodeCommand {
  NodeId node;
  std::string target;
  ApiResponse own;
};

// Replicas of other regions are not known here: get /v1/reports from these nodes, join what they know to the
// view (NodeView::joined), and handle the request again. Who does not answer is left out.
struct AskRegionsCommand {
  std::vector<NodeId> nodes;  // one of each region
};
// Reports and slices of the view, as records.
struct SendReportsCommand {};

enum class ExecWork : std::uint8_t {
  kExec,     // a further program in a replica that runs
  kOneOff,   // a program in a new container or process of the service `name`; there is no `replica`
  kCopyOut,  // what is at `path` in a replica comes as a tar archive
  kCopyIn,   // the archive that is sent goes to `path`
  kForward,  // a TCP connection to `port` of a replica
};
// After the answer both sides speak at once: exec_frames.h.
struct ExecCommand {
  NodeId node;
  ReplicaId replica;
  std::string name;  // web-3fa9c1
  std::vector<std::string> command;
  std::string user;  // empty: the replica's own
  bool tty = false;
  std::uint16_t rows = 24;
  std::uint16_t columns = 80;
  // For a browser, which cannot speak and listen in one request: the answer is a stream of frames, the first of which
  // names the talk. What the person types comes with TypeCommand.
  bool page = false;
  ExecWork work = ExecWork::kExec;
  std::vector<std::string> environment{};  // NAME=VALUE, over the service's variables
  std::string directory{};                 // where the program starts; empty: as the service does
  std::string path{};
  std::string source{};        // kCopyIn: the name of what is sent; "." for the contents of a folder
  bool keeps_owners = false;   // kCopyIn
  bool follows_link = false;   // kCopyOut: where `path` is a symbolic link
  std::uint16_t port = 0;      // kForward; 0: no connection is made, and the answer names the replica
  bool or_given_port = false;  // kForward: to a plain process, its $PORT in place of `port`
  bool keeps_awake =
      false;  // kForward: no connection is made, and the service stays awake until the caller leaves
  std::string sleeper{};   // the replica's service, if that may sleep
  bool must_wake = false;  // `sleeper` has no replica yet. Wake it, and handle the request again.
};
struct TypeCommand {
  std::string talk;
  std::string frames;
};

// Jobs and objects, which the box's data program knows (runtime/http/data_pages.h).
enum class DataWork : std::uint8_t { kJobs, kJob, kJobOutput, kStopJob, kRetryJob, kObjects, kObject };
struct AskDataCommand {
  DataWork work = DataWork::kJobs;
  std::string name{};        // of the job or object; kObjects: how names begin
  std::string after{};       // kObjects: only names after this one
  std::uint32_t rows = 100;  // kObjects: at most so many
  bool backups = false;      // the caller may touch backups
};

using VolumeSizes = std::map<std::string, std::uint64_t>;  // bytes on disk
// Volumes with their sizes, which each box measures itself: VolumesShown().
struct ListVolumesCommand {
  NodeId self;
  std::vector<std::pair<std::string, NodeId>> places;  // each volume and its box
  std::vector<NodeId> boxes;                           // other ones that have some, and can be asked
  std::string rows;                                    // the answer without sizes
  // If set, it makes the answer instead of `rows`, and `boxes` are asked even on behalf of another node.
  std::function<ApiResponse(const VolumeSizes&)> answer = {};
};

enum class VolumeWork : std::uint8_t {
  kRead = 0,     // what is at `path` comes as a tar archive
  kReplace = 1,  // the whole volume becomes what is in the archive that is sent
  kPut = 2,      // the archive goes to `path`, as `docker cp` does it
  kMove = 3,     // to the box `to`
  kReceive = 4,  // what kMove asks of that box
  kCopies = 5,   // the list of its copies outside the cluster comes as JSON
  kFetch = 6,    // the one of them with the name `path` comes as it is
  kTest = 7,     // its newest copy is restored beside its service; the result comes as JSON
  kRemove = 8,   // its copies outside the cluster are deleted: `path` has their file names, with commas
};
// Copies a volume, or into it. After the answer both sides speak at once: exec_frames.h.
struct TransferVolumeCommand {
  VolumeWork work = VolumeWork::kRead;
  NodeId box;                        // where it is done
  std::vector<std::string> volumes;  // one; kMove, kReceive: all that must be on one box
  std::string path;                  // kRead, kPut: within the volume
  std::string pack;                  // kRead: gzip, zstd, xz or empty. kReplace: kDumpPack or empty
  std::string print;                 // kReceive: that the copy must have
  bool replace = false;              // kReplace: also what has content
  bool contents = false;             // kPut: of a folder, not the folder
  bool archive = false;              // kPut: owners as in the archive; else that of the folder where it goes
  bool running = false;              // kRead: its services go on meanwhile
  NodeId to;                         // kMove
  std::string backup = {};  // kReplace: the name of the volume's backup that is sent; empty: another archive
  std::string provenance = {};  // the record of that backup
};

enum class BackupVerb : std::uint8_t { kList, kTest, kRestore, kOutcome };
// The box that is asked does it with the backups of a volume; answered as backup_handlers.h says.
struct BackupCommand {
  BackupVerb work = BackupVerb::kList;
  std::string volume;
  std::string backup;  // kRestore: its name
  WallMs now_ms = 0;
};

// Answered by CertificatesShown(), for which secrets have to be opened.
struct ListCertificatesCommand {};

// `node` takes one step of a change of the cluster's keys; answered with KeysShown(). After most steps its agent starts
// again by itself.
struct ChangeKeysCommand {
  NodeId node;
  KeyWork work = KeyWork::kTell;
  std::string keys{};   // which are meant (BoxKeys)
  NodeId from{};        // kTake: which box gives them; zero: the one that is asked
  std::string given{};  // kTake, between nodes: the keys themselves
};

// Search the audit log; answered by AuditShown().
struct ReadAuditCommand {
  AuditQuery query;
  bool part = false;  // for a node: only what this box holds, as wire/audit has it
};
// Store the pieces of the audit log that another node sends.
struct CopyAuditCommand {
  std::string pieces;
};

// The node that is asked leaves the cluster and its agent ends.
struct LeaveCommand {
  bool at_once = false;  // its work is stopped instead of given away
  bool returns = false;  // the box shuts down and stays a member
};

using ApiResult =
    std::variant<ApiResponse, WriteCommand, ReadLogsCommand, FollowEventsCommand, StoreBundleCommand,
                 SendBundleCommand, ShowJoinTokenCommand, ForgetJoinTokenCommand, CreateTokenCommand,
                 ReadHistoryCommand, AskNodeCommand, AskRegionsCommand, SendReportsCommand, LeaveCommand,
                 ExecCommand, WatchCommand, ListVolumesCommand, TransferVolumeCommand, PlanCommand,
                 TestNotifyCommand, ReadComposeCommand, TypeCommand, AskDataCommand, ChangeKeysCommand,
                 BackupCommand, ListCertificatesCommand, ReadAuditCommand, CopyAuditCommand,
                 ReadRecordCommand, SearchRecordCommand, CopyRecordCommand>;

ApiResult Handle(const ApiRequest& request, const NodeView& view);

// True when the request's body is to be streamed to a file instead of held in memory: PUT of a bundle.
bool HasStreamedBody(const std::string& method, const std::string& path);

// {"error":{"status":404,"message":"..."}}
ApiResponse ErrorResponse(int status, const std::string& message, ReasonCode code = {});
// The status for an Error by its class: 400, 503, 502, 403.
ApiResponse ErrorResponse(const Error& error);

// The target and the body of the POST that gives this order, for a node that asks another one.
std::string ExecTarget(const ExecCommand& order);
std::string ExecText(const ExecCommand& order);
// The same, of POST /v1/volumes/NAME/copy.
std::string TransferVolumeText(const TransferVolumeCommand& order);

// The same, of POST /v1/keys/NODE.
std::string ChangeKeysText(const ChangeKeysCommand& command);
ApiResponse KeysShown(const BoxKeys& keys);

// The answer to a ListVolumesCommand. A volume without a size has none in the answer.
ApiResponse VolumesShown(const ListVolumesCommand& command, const VolumeSizes& sizes);
// Those that such an answer tells.
VolumeSizes SizesIn(const std::string& answer);

// `errors`: of each address; empty: it took the message.
ApiResponse NotifyTested(const std::vector<std::pair<std::string, std::string>>& errors);

// What would start, stop, restart and move. Takes some milliseconds, on any thread.
ApiResponse PlanShown(const PlanCommand& command);

// The stack of which the command writes a revision; empty: none.
std::string StackWrittenBy(const WriteCommand& command);
// After a conditional write: the refusal, where another box took a deploy at the same moment and that one holds.
std::optional<ApiResponse> RefuseIfReplaced(const NodeView& view, const WriteCommand& command,
                                            const Stamp& stamp);

// The answer to a WriteCommand that was made durable, and to the two token commands.
ApiResponse WriteDone(const WriteCommand& command, const Stamp& stamp);
ApiResponse JoinTokenShown(const std::string& token);
ApiResponse TokenForgotten(const Result<void>& done);
ApiResponse TokenCreated(const std::string& id, const std::string& token);
// {series: [names]}, or {series: [{name, points: [[at_ms, mean, max], ...]}]}.
ApiResponse HistoryShown(const ReadHistoryCommand& command, const History& history, Now now);
// {note}; what follows is seen in events and in the agent's end.
ApiResponse LeaveAccepted(const LeaveCommand& command);

}  // namespace hs
