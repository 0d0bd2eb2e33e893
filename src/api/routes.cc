#include "api/routes.h"

#include <algorithm>

#include "api/addresses.h"
#include "api/backup_handlers.h"
#include "api/backup_now.h"
#include "api/box_loss.h"
#include "api/calls.h"
#include "api/certificates.h"
#include "api/find.h"
#include "api/handlers.h"
#include "api/json.h"
#include "api/label_handlers.h"
#include "api/mirror_commands.h"
#include "api/stack_history.h"
#include "api/stop_handlers.h"
#include "api/web.h"

namespace hs {
namespace {

constexpr QueryRow kReplicasQuery[] = {{"service", "only this service"}};
constexpr QueryRow kEventsQuery[] = {{"n", "how many of the newest, default 100"},
                                     {"since_ms", "only at or after this time, milliseconds since 1970"},
                                     {"subject", "only about this service, replica or node"},
                                     {"follow", "1: a stream of server-sent events that goes on", true}};
constexpr QueryRow kProgressQuery[] = {
    {"stamp", "of the revision, as the deploy answered; default the newest"},
    {"only", "of these services, comma between; default all"},
    {"levels", "1: the stamp is that of a start, which makes no revision", true}};
constexpr QueryRow kRevisionQuery[] = {{"revision", "its number; default the newest"}};
constexpr QueryRow kByQuery[] = {
    {"by", "the caller's name for the history, where it stands beside the token"}};
constexpr QueryRow kWhyQuery[] = {{"at_ms", "as it was then, by the events; milliseconds since 1970"}};
constexpr QueryRow kComposeQuery[] = {{"name", "of the stack, where the file has none"},
                                      {"bring", "1: fetch what a deploy of it needs", true}};
constexpr QueryRow kConfirmQuery[] = {{"confirm", "1: a service may get other content at a mount, or lose files there", true},
    {"remove_files", "1: files of an earlier deploy may be removed from the volume of a folder", true}, kByQuery[0]};
constexpr QueryRow kOriginQuery[] = {
    kConfirmQuery[0],
    kConfirmQuery[1],
    kByQuery[0],
    {"if_revision", "refused with 409 unless the newest revision has this number; 0: there is none"},
    {"only", "only these services change, comma between; the others stay as deployed"},
    {"directory", "where the compose file lies"},
    {"root_commit", "of the git repository that has it"},
    {"remote", "of that repository, as OWNER/NAME"},
    {"path", "of the directory in that repository"},
    {"named_by_folder", "1: refused where it would replace another project of that name", true}};
constexpr QueryRow kLogsQuery[] = {
    {"n", "how many of the last lines, or all; default 100"},
    {"since_ms", "only at or after this time, milliseconds since 1970"},
    {"grep", "only lines that contain this text"},
    {"notes", "1: also objects {note}, which say what is missing", true},
    {"part", "between boxes: this box's records of these services and replicas"},
    {"follow", "1: follow new lines", true}};
constexpr QueryRow kTopQuery[] = {
    {"local", "1: what this node knows itself, without asking the controller", true}};
constexpr QueryRow kLinksQuery[] = {
    {"node",
     "what this node measured itself; without it, the asked node's links and all that are not direct"}};
constexpr QueryRow kHistoryQuery[] = {
    {"series", "names, separated by commas; without it the names are listed"},
    {"since", "seconds back from now, default 300, at most 3600"},
    {"step", "seconds a point stands for, default 1"}};

constexpr QueryRow kServiceHistoryQuery[] = {
    {"since", "seconds back from now, default 300, at most 3600"},
    {"step", "seconds a point stands for, default 1"},
    {"local", "1: what this node knows itself, without asking the controller", true}};
constexpr QueryRow kSecretsQuery[] = {
    {"secrets", "1: show what looks like a password, token or key too; needs an API token", true}};
constexpr QueryRow kExecQuery[] = {
    {"page", "1: the answer is a stream of frames; what is typed goes to /v1/typed/{talk}", true},
    {"strict",
     "1: an unknown key in the body is an error. Version 0.2, which ignores such keys, refuses this", true}};
constexpr QueryRow kObjectsQuery[] = {{"prefix", "only names with this prefix"},
                                      {"after", "only names after this one, for the next page"},
                                      {"n", "the maximum number, default 100"}};
constexpr QueryRow kRemoveQuery[] = {{"force", "1: also while it is here and runs work", true},
                                     {"confirm", "1: data that only this box has may be lost", true}};
constexpr QueryRow kVolumeBoxQuery[] = {{"box", "only on this box, for a path that several boxes have"}};
constexpr QueryRow kTakerQuery[] = {{"to", "the box that is to take over: its name, id or address"}};
constexpr QueryRow kLeaveQuery[] = {{"now", "1: its work is stopped instead of moved", true},
                                    {"shutdown", "1: its box shuts down, and the node stays a member", true},
                                    {"confirm", "1: data that only this box has may be lost", true}};

constexpr RouteRow kRoutes[] = {
    {"GET", "/", Access::kPublic, "the dashboard, for browsers", GetPage},
    {"GET", "/web/{file}", Access::kPublic, "a file of the dashboard", GetPageFile},
    {"GET", "/livez", Access::kPublic, "200 while the agent is responsive", GetLive},
    {"GET", "/readyz", Access::kPublic, "200 once this node follows a controller", GetReady},
    {"GET", "/metrics", Access::kRead, "Prometheus text", GetMetrics},
    {"GET", "/v1/openapi.json", Access::kPublic, "this document", GetOpenApi},
    {"GET", "/v1/version", Access::kRead, "the agent's version", GetVersion},
    {"GET", "/v1/status", Access::kRead, "the cluster in short; is it steady, and if not, why", GetStatus},
    {"GET", "/v1/nodes", Access::kRead, "members with state and roles", GetNodes, {}, {}, true},
    {"GET", "/v1/links", Access::kRead, "who reaches whom, how, and in what time", GetLinks, kLinksQuery},
    {"PUT", "/v1/nodes/{node}/drain", Access::kAdmin, "move all work away from a node", PutDrain},
    {"DELETE", "/v1/nodes/{node}/drain", Access::kAdmin, "give a drained node work again", DeleteDrain},
    {"POST",
     "/v1/nodes/{node}/labels",
     Access::kAdmin,
     "set and remove labels of a node",
     PostLabels,
     {},
     "{\"labels\": {KEY: VALUE or null}}"},
    {"DELETE", "/v1/nodes/{node}", Access::kAdmin, "remove a node for good: its key is trusted no more",
     DeleteNode, kRemoveQuery},
    {"POST", "/v1/nodes/{node}/restored", Access::kAdmin,
     "accept the old copy of its disk that a node runs from", PostRestored},
    {"POST", "/v1/leave", Access::kAdmin, "this node moves its work to others, leaves the cluster and exits",
     PostLeave, kLeaveQuery},
    {"GET", "/v1/services", Access::kRead, "services with desired, running and healthy counts", GetServices},
    {"PUT",
     "/v1/services/{service}/scale",
     Access::kDeploy,
     "set how many replicas run",
     PutScale,
     {},
     "{\"replicas\": N}"},
    {"DELETE", "/v1/services/{service}/scale", Access::kDeploy,
     "go back to the replica count of the compose file", DeleteScale},
    {"GET", "/v1/size", Access::kRead, "how many boxes are needed, would be used, could be unplugged",
     GetSize, kTopQuery},
    {"GET", "/v1/losses", Access::kRead, "what would be lost if one box died now", GetLosses, {}, {}, true},
    {"GET", "/v1/certificates", Access::kRead, "certificates of HTTPS hosts, and when they expire",
     GetCertificates},
    {"GET", "/v1/quotas", Access::kRead, "hard limits over classes of work and services", GetQuotas},
    {"PUT",
     "/v1/quotas/{subject}",
     Access::kAdmin,
     "limit services, batch or service.NAME; 0 or absent: no limit",
     PutQuota,
     {},
     "{\"replicas\": N, \"cpu_millicores\": N, \"memory_bytes\": N}"},
    {"DELETE", "/v1/quotas/{subject}", Access::kAdmin, "lift a limit", DeleteQuota},
    {"GET",
     "/v1/replicas",
     Access::kRead,
     "replicas of the whole cluster",
     GetReplicas,
     kReplicasQuery,
     {},
     true},
    {"GET", "/v1/reports", Access::kRead, "what the nodes of this node's region say, as they tell each other",
     GetReports},
    {"GET", "/v1/events", Access::kRead, "decisions with their causes, oldest first", GetEvents,
     kEventsQuery},
    {"GET", "/v1/top", Access::kRead, "load of nodes and services in the last second", GetTop, kTopQuery},
    {"GET", "/v1/history", Access::kRead, "an hour of what this node measured, second by second", GetHistory,
     kHistoryQuery},
    {"GET", "/v1/services/{service}/history", Access::kRead,
     "an hour of a service's traffic, second by second", GetServiceHistory, kServiceHistoryQuery},
    {"GET", "/v1/watch", Access::kRead,
     "what the dashboard shows and then its changes, as server-sent events", GetWatch},
    {"GET", "/v1/why", Access::kRead, "why the cluster is as it is", GetWhy, kWhyQuery, {}, true},
    {"GET",
     "/v1/why/{subject}",
     Access::kRead,
     "why a service, replica, node, stack or volume is as it is",
     GetWhy,
     kWhyQuery,
     {},
     true},
    {"GET",
     "/v1/inspect/{subject}",
     Access::kRead,
     "all that is known of one thing",
     GetInspect,
     kSecretsQuery,
     {},
     true},
    {"GET", "/v1/stacks", Access::kRead, "deployed stacks", GetStacks},
    {"GET", "/v1/stacks/{stack}", Access::kRead, "the present revision of a stack", GetStack, kSecretsQuery},
    {"PUT", "/v1/stacks/{stack}", Access::kDeploy, "deploy a revision", PutStack, kOriginQuery,
     "a stack, as GET returns it; with \"secrets\": [[NAME, BYTES in hexadecimal], ...] that it needs", true},
    {"GET", "/v1/stacks/{stack}/calls", Access::kRead,
     "which services call which, as far as the file shows it", GetCalls},
    {"POST", "/v1/compose", Access::kDeploy,
     "what a compose file means: {stack, warnings}. It cannot refer to files, but to images of registries",
     PostCompose, kComposeQuery, "the file's text"},
    {"POST", "/v1/plan", Access::kDeploy,
     "what a deploy would start, stop, restart and move; nothing is done", PostPlan, kOriginQuery,
     "a stack, as PUT of one takes it", true},
    {"DELETE", "/v1/stacks/{stack}", Access::kDeploy, "remove a stack", DeleteStack},
    {"GET",
     "/v1/stacks/{stack}/progress",
     Access::kRead,
     "how far a deploy has come",
     GetProgress,
     kProgressQuery,
     {},
     true},
    {"GET",
     "/v1/logs/{subject}",
     Access::kDeploy,
     "logs of services, replicas or stacks, with commas between them; newline-separated JSON",
     GetLogs,
     kLogsQuery,
     {},
     true,
     true},
    {"POST", "/v1/exec/{subject}", Access::kAdmin,
     "run a program in a replica; both sides speak on after status 101", PostExec, kExecQuery,
     "{\"command\": [WORDS], \"tty\": true or false, \"user\": NAME, \"rows\": N, \"columns\": N, "
     "\"env\": [NAME=VALUE], \"workdir\": PATH}",
     true, true},
    {"POST",
     "/v1/run/{service}",
     Access::kAdmin,
     "run a program in a new container or process of a service; frames follow status 101, as for exec",
     PostOneOff,
     {},
     "as for exec",
     true,
     true},
    {"POST",
     "/v1/files/{subject}",
     Access::kAdmin,
     "copy a tar archive out of a replica or into it; frames follow status 101, as for exec",
     PostFiles,
     {},
     "{\"from\": PATH, \"follow_link\": BOOL}, or {\"to\": PATH, \"source\": NAME, \"archive\": BOOL}",
     true,
     true},
    {"POST",
     "/v1/forward/{subject}",
     Access::kAdmin,
     "connect to a TCP port of a replica; frames follow status 101, as for exec",
     PostForward,
     {},
     "{\"port\": N, \"or_given_port\": BOOL}",
     true,
     true},
    {"POST",
     "/v1/typed/{talk}",
     Access::kAdmin,
     "what is typed to a program that exec started with page=1; its first frame (t) names the talk",
     PostTyped,
     {},
     "frames, as they follow status 101 of exec"},
    {"GET", "/v1/jobs", Access::kRead, "jobs with their progress, the newest last", GetJobs},
    {"GET", "/v1/jobs/{job}", Access::kDeploy, "one job: which task runs where and why, and what failed",
     GetJob},
    {"GET", "/v1/jobs/{job}/output", Access::kDeploy, "the end of what its tasks wrote to standard error",
     GetJobOutput},
    {"POST", "/v1/jobs/{job}/stop", Access::kDeploy, "end a job with its running tasks", PostJobStop},
    {"POST", "/v1/jobs/{job}/retry", Access::kDeploy,
     "retry the tasks of an ended job that failed or did not run", PostJobRetry},
    {"GET", "/v1/objects", Access::kRead, "objects in the order of their names", GetObjects, kObjectsQuery},
    {"GET", "/v1/objects/{object}", Access::kRead,
     "where the copies of an object are, and why; a slash in its name is sent as %2F", GetObject},
    {"POST", "/v1/stacks/{stack}/rollback", Access::kDeploy, "deploy an earlier revision again", PostRollback,
     kConfirmQuery, "{\"revision\": N}; without it the one before the present"},
    {"POST", "/v1/services/{service}/restart", Access::kDeploy, "replace all replicas, as a deploy does",
     PostRestart, kByQuery},
    {"POST", "/v1/stacks/{stack}/restart", Access::kDeploy, "restart each service that runs all the time",
     PostStackRestart, kByQuery},
    {"POST", "/v1/services/{service}/stop", Access::kDeploy, "stop all replicas; volumes stay", PostStop},
    {"POST", "/v1/services/{service}/start", Access::kDeploy, "go back to the level before the stop",
     PostStart},
    {"POST", "/v1/stacks/{stack}/stop", Access::kDeploy, "stop each service of a stack", PostStop},
    {"POST", "/v1/stacks/{stack}/start", Access::kDeploy, "start each stopped service of a stack", PostStart},
    {"GET",
     "/v1/stacks/{stack}/revisions",
     Access::kRead,
     "kept revisions with time, person, images and outcome",
     GetRevisions,
     {},
     {},
     true},
    {"GET", "/v1/stacks/{stack}/compose", Access::kRead, "a revision as a compose file, without passwords",
     GetComposeText, kRevisionQuery},
    {"GET", "/v1/secrets", Access::kDeploy, "names of secrets and who uses them", GetSecrets},
    {"PUT",
     "/v1/secrets/{secret}",
     Access::kDeploy,
     "store a secret; services that use it restart",
     PutSecret,
     {},
     "its value, at most 500 KiB"},
    {"DELETE", "/v1/secrets/{secret}", Access::kDeploy, "remove a secret that nobody uses", DeleteSecret},
    {"GET", "/v1/addresses", Access::kRead, "floating addresses: who holds each, or why nobody does",
     GetAddresses},
    {"POST",
     "/v1/addresses",
     Access::kAdmin,
     "add a floating address, or change it",
     PostAddress,
     {},
     "{\"address\": \"192.0.2.10/24\", \"by\": COMMAND}; without \"by\" no provider is told"},
    {"DELETE", "/v1/addresses/{address}", Access::kAdmin, "remove a floating address", DeleteAddress},
    {"GET", "/v1/notify", Access::kAdmin, "recipients of alerts, and failed deliveries", GetNotify},
    {"POST",
     "/v1/notify",
     Access::kAdmin,
     "add a recipient of alerts",
     PostNotify,
     {},
     "{\"url\": URL, \"kind\": \"webhook\", \"slack\" or \"ntfy\"}"},
    {"DELETE", "/v1/notify/{address}", Access::kAdmin, "remove a recipient of alerts", DeleteNotify},
    {"POST", "/v1/notify/test", Access::kAdmin, "send a test message to each recipient", PostNotifyTest},
    {"PUT",
     "/v1/backing",
     Access::kAdmin,
     "keep all objects in a store that speaks S3",
     PutBacking,
     {},
     "{\"place\": \"s3://BUCKET/PREFIX\", \"keys\": the lines of a credentials file of AWS}"},
    {"POST", "/v1/backing/end", Access::kAdmin, "all objects come back to the boxes", PostBackingEnd},
    {"DELETE", "/v1/backing", Access::kAdmin,
     "forget the store; objects that lie only there are not found then", DeleteBacking},
    {"GET",
     "/v1/volumes",
     Access::kRead,
     "volumes with their sizes, their boxes and who uses them",
     GetVolumes,
     {},
     {},
     true},
    {"DELETE",
     "/v1/volumes/{volume}",
     Access::kAdmin,
     "remove a volume that nobody uses, with what is in it",
     DeleteVolume,
     kVolumeBoxQuery,
     {},
     true},
    {"POST",
     "/v1/volumes/{volume}/copy",
     Access::kAdmin,
     "copy a volume, or into it, as tar; both sides speak on after status 101",
     PostVolumeCopy,
     {},
     "{\"work\": \"read\", \"replace\", \"put\" or \"move\", \"path\": PATH, \"pack\": \"gzip\", \"zstd\" or "
     "\"xz\", "
     "\"replace\": true or false, \"box\": NODE, \"to\": NODE}",
     false,
     true},
    {"GET", "/v1/volumes/{volume}/writer", Access::kRead,
     "of a mirrored volume: the box that writes it, and the one that is to take over", GetVolumeWriter,
     kTakerQuery},
    {"POST",
     "/v1/volumes/{volume}/move",
     Access::kAdmin,
     "hand a mirrored volume over to another box",
     PostVolumeMove,
     {},
     "{\"to\": NODE}"},
    {"GET", "/v1/volumes/{volume}/takeover", Access::kAdmin,
     "which box would take over a mirrored volume that no box writes, and what may be lost",
     GetVolumeTakeover, kTakerQuery},
    {"POST",
     "/v1/volumes/{volume}/takeover",
     Access::kAdmin,
     "a box takes it over, whatever its copy lacks",
     PostVolumeTakeover,
     {},
     "{\"to\": NODE}"},
    {"GET", "/v1/volumes/{volume}/backups", Access::kAdmin, "its backups, in the cluster and outside",
     GetBackups},
    {"POST", "/v1/volumes/{volume}/backups/now", Access::kAdmin, "begin a backup of it", PostBackupNow},
    {"GET", "/v1/volumes/{volume}/backups/now", Access::kAdmin,
     "the state of the last backup that a person asked for, and which services a backup stops", GetBackupNow},
    {"POST", "/v1/volumes/{volume}/backups/test", Access::kAdmin, "begin a test of its newest backup",
     PostBackupTest},
    {"POST",
     "/v1/volumes/{volume}/backups/restore",
     Access::kAdmin,
     "begin to put a backup back into it",
     PostBackupRestore,
     {},
     "{\"backup\": NAME}"},
    {"GET", "/v1/volumes/{volume}/backups/work", Access::kAdmin,
     "the state of the last test or restore that this box was asked for", GetBackupWork},
    {"GET", "/v1/images", Access::kRead, "images that were pushed without a registry", GetPushedImages},
    {"GET", "/v1/images/{image}", Access::kDeploy, "one of them, with its configuration", GetPushedImage},
    {"PUT",
     "/v1/images/{image}",
     Access::kDeploy,
     "make an image known by its name; its layers are bundles that are there",
     PutPushedImage,
     {},
     "{\"digest\", \"architecture\", \"layers\": [DIGEST, ...], \"config\": as the image has it}"},
    {"DELETE", "/v1/images/{image}", Access::kDeploy, "forget it", DeletePushedImage},
    {"GET", "/v1/tokens", Access::kAdmin, "tokens, without their secrets", GetTokens},
    {"POST",
     "/v1/tokens",
     Access::kAdmin,
     "make a token; its secret is shown only now",
     PostToken,
     {},
     "{\"use\": \"join\" or \"api\", \"role\": \"read\", \"deploy\" or \"admin\", \"ttl_s\": N}"},
    {"GET", "/v1/tokens/join", Access::kAdmin, "the token to join this cluster with", GetJoinToken},
    {"DELETE", "/v1/tokens/join", Access::kAdmin,
     "the box that is asked forgets the join token that it keeps", DeleteJoinToken},
    {"DELETE", "/v1/tokens/{id}", Access::kAdmin, "revoke a token", DeleteToken},
    {"GET",
     "/v1/keys/{node}",
     Access::kAdmin,
     "which of the cluster's keys a node uses and trusts, by fingerprint",
     GetKeys,
     {},
     {},
     false,
     true},
    {"POST",
     "/v1/keys/{node}",
     Access::kAdmin,
     "a node takes a step to new keys; homeostat token rotate knows the order",
     PostKeys,
     {},
     "{\"work\": \"draw\", \"take\", \"use\", \"seal\" or \"drop\", \"keys\": FINGERPRINT, \"from\": NODE}",
     false,
     true},
    {"HEAD",
     "/v1/bundles/{digest}",
     Access::kDeploy,
     "200 when this node holds the bundle",
     HeadBundle,
     {},
     {},
     false,
     true},
    {"GET", "/v1/bundles/{digest}", Access::kDeploy, "a bundle's bytes", GetBundle, {}, {}, false, true},
    {"PUT",
     "/v1/bundles/{digest}",
     Access::kDeploy,
     "store a bundle; refused when the bytes have another digest",
     PutBundle,
     {},
     "the bundle's bytes"},
    {"GET", "/v1/documents", Access::kAdmin, "every document of intent", GetDocuments, kSecretsQuery},
    {"GET", "/v1/conflicts", Access::kAdmin, "losers of conflicting writes", GetConflicts, kSecretsQuery},
};

std::vector<std::string_view> Split(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  while (true) {
    const auto end = text.find(separator);
    parts.push_back(text.substr(0, end));
    if (end == std::string_view::npos) return parts;
    text.remove_prefix(end + 1);
  }
}

bool IsName(std::string_view part) { return part.starts_with('{'); }

// Fixed words must be equal; a {name} takes any one non-empty word. Nothing when it does not match.
std::optional<std::map<std::string, std::string>> Match(std::string_view pattern,
                                                        const std::vector<std::string>& words) {
  const auto parts = Split(pattern.substr(1), '/');
  if (parts.size() != words.size()) return std::nullopt;
  std::map<std::string, std::string> names;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    if (IsName(parts[i])) {
      if (words[i].empty()) return std::nullopt;
      names.emplace(parts[i].substr(1, parts[i].size() - 2), words[i]);
    } else if (parts[i] != words[i]) {
      return std::nullopt;
    }
  }
  return names;
}

std::optional<std::vector<std::string>> PathWords(std::string_view path) {
  if (!path.starts_with('/')) return std::nullopt;
  std::vector<std::string> words;
  for (const auto part : Split(path.substr(1), '/')) {
    auto word = PercentDecode(part, false);
    if (!word) return std::nullopt;
    words.push_back(*std::move(word));
  }
  return words;
}

ApiResponse MayNot(const Who& who, Access needed) {
  if (who.node) return ErrorResponse(403, who.name + " may not do this: it needs an API token");
  const std::string role(ToString(needed));
  return ErrorResponse(403, who.name + " has the role " + Text(ToString(who.may)) + ", and this needs " +
                                role + ": homeostat token create --api --role " + role +
                                " makes a token for it");
}

ApiResult Dispatch(const RouteRow& row, RouteCall call, std::map<std::string, std::string> names) {
  const auto& who = call.request.who;
  if (row.access != Access::kPublic && !who) {
    if (!call.request.refused.empty()) return ErrorResponse(401, call.request.refused);
    return ErrorResponse(
        401, "a token is needed. Send 'Authorization: Bearer TOKEN'; homeostat token create --api makes one");
  }
  if (row.access != Access::kPublic && who->may < row.access && !(row.for_nodes && who->node))
    return MayNot(*who, row.access);
  auto query = ParseQuery(call.request.query);
  if (!query) return ErrorResponse(400, "the query is malformed");
  for (const auto& [key, value] : *query) {
    const auto option = std::ranges::find(row.query, key, &QueryRow::name);
    if (option == row.query.end()) return ErrorResponse(400, "unknown query parameter '" + key + "'");
    if (option->flag && value != "1" && value != "0") return ErrorResponse(400, key + " must be 1 or 0");
  }
  if (row.body.empty() && !call.request.body.empty())
    return ErrorResponse(400, "this takes no body, and one was sent; nothing was done");
  call.path = std::move(names);
  call.query = *std::move(query);
  for (auto* words : {&call.path, &call.query}) {
    for (auto& [key, word] : *words) {
      if (key == "service" || key == "subject") word = ServiceMeant(call.view, word);
    }
  }
  if (row.wide && !call.view.joined && !call.view.regions.empty()) {
    AskRegionsCommand ask;
    for (const RegionSeen& region : call.view.regions) {
      if (region.region != call.view.region && region.ask) ask.nodes.push_back(region.ask);
    }
    return ask;
  }
  return row.handler(call);
}

}  // namespace

std::span<const RouteRow> RouteTable() { return kRoutes; }

std::optional<std::string> PercentDecode(std::string_view text, bool plus_is_space) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    char c = text[i];
    if (c == '%') {
      std::uint8_t byte = 0;
      if (i + 2 >= text.size() || !ParseHex(text.substr(i + 1, 2), &byte, 1)) return std::nullopt;
      c = static_cast<char>(byte);
      i += 2;
    } else if (c == '+' && plus_is_space) {
      c = ' ';
    }
    if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f) return std::nullopt;
    out += c;
  }
  return out;
}

std::optional<std::map<std::string, std::string>> ParseQuery(std::string_view query) {
  std::map<std::string, std::string> out;
  for (const auto part : Split(query, '&')) {
    if (part.empty()) continue;
    const auto equals = part.find('=');
    auto key = PercentDecode(part.substr(0, equals), true);
    auto value = equals == std::string_view::npos ? std::optional<std::string>("1")
                                                  : PercentDecode(part.substr(equals + 1), true);
    if (!key || !value || !out.emplace(*key, *value).second) return std::nullopt;
  }
  return out;
}

ApiResult Handle(const ApiRequest& request, const NodeView& view) {
  const auto words = PathWords(request.path);
  if (!words) return ErrorResponse(400, "the path is malformed");
  if (request.method == "OPTIONS") return CrossOriginRules();
  std::string allowed;
  for (const auto& row : kRoutes) {
    auto names = Match(row.pattern, *words);
    if (!names) continue;
    const bool head_of_get =
        request.method == "HEAD" && row.method == "GET" && !HasStreamedBody("PUT", request.path);
    if (row.method == request.method || head_of_get) {
      return Dispatch(row, {request, view, {}, {}}, *std::move(names));
    }
    allowed += allowed.empty() ? "" : ", ";
    allowed += row.method;
  }
  if (!allowed.empty())
    return ErrorResponse(405, request.method + " is not possible here; " + allowed + " is");
  return ErrorResponse(404, "no such path; /v1/openapi.json lists them");
}

bool HasStreamedBody(const std::string& method, const std::string& path) {
  return method == "PUT" && path.starts_with("/v1/bundles/");
}

std::string OpenApiText() {
  json::object paths;
  for (const auto& row : kRoutes) {
    json::array parameters;
    for (const auto part : Split(row.pattern, '/')) {
      if (!IsName(part)) continue;
      parameters.push_back(json::object{{"name", JsonText(part.substr(1, part.size() - 2))},
                                        {"in", "path"},
                                        {"required", true},
                                        {"schema", json::object{{"type", "string"}}}});
    }
    for (const auto& option : row.query) {
      parameters.push_back(json::object{{"name", JsonText(option.name)},
                                        {"in", "query"},
                                        {"description", JsonText(option.meaning)},
                                        {"schema", json::object{{"type", "string"}}}});
    }
    json::object operation{
        {"summary", JsonText(row.summary)},
        {"parameters", std::move(parameters)},
        {"responses", json::object{{"200", json::object{{"description", "done"}}},
                                   {"default", json::object{{"description", "an error"}}}}}};
    if (row.access == Access::kPublic) {
      operation["security"] = json::array{};
    } else {
      operation["x-role"] = JsonText(ToString(row.access));  // the least that a token needs
    }
    if (!row.body.empty())
      operation["requestBody"] =
          json::object{{"description", JsonText(row.body)}, {"content", json::object{}}};
    std::string method = Text(row.method);
    for (auto& c : method) c = static_cast<char>(c - 'A' + 'a');
    auto& path = paths[JsonText(row.pattern)];
    if (!path.is_object()) path = json::object{};
    path.get_object()[method] = std::move(operation);
  }
  const json::object bearer{{"type", "http"}, {"scheme", "bearer"}};
  return json::serialize(
      json::object{{"openapi", "3.1.0"},
                   {"info", json::object{{"title", "Homeostat"}, {"version", "1"}}},
                   {"components", json::object{{"securitySchemes", json::object{{"token", bearer}}}}},
                   {"security", json::array{json::object{{"token", json::array{}}}}},
                   {"paths", std::move(paths)}});
}

}  // namespace hs
