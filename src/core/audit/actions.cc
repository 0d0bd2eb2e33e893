#include "core/audit/actions.h"

namespace hs {
namespace {

struct AuditRule {
  std::string_view method;  // empty: any
  std::string_view path;
  std::string_view action;  // empty: exempt
  AuditKind kind = AuditKind::kChange;
};

constexpr AuditRule kRouteRules[] = {
    // These change nothing, or belong to a request that is recorded.
    {"POST", "/v1/compose", ""},
    {"POST", "/v1/plan", ""},
    {"POST", "/v1/typed/{talk}", ""},
    {"PUT", "/v1/bundles/{digest}", ""},
    {"HEAD", "/v1/bundles/{digest}", ""},

    {"GET", "/v1/logs/{subject}", "logs", AuditKind::kRead},
    {"GET", "/v1/jobs/{job}/output", "jobs logs", AuditKind::kRead},
    {"GET", "/v1/bundles/{digest}", "bundle get", AuditKind::kRead},
    {"GET", "/v1/tokens/join", "token show"},
    {"POST", "/v1/exec/{subject}", "exec"},
    {"POST", "/v1/run/{service}", "run --service"},
    {"POST", "/v1/files/{subject}", "cp"},
    {"POST", "/v1/forward/{subject}", "port-forward"},
    {"PUT", "/v1/stacks/{stack}", "deploy"},
    {"DELETE", "/v1/stacks/{stack}", "rm"},
    {"POST", "/v1/stacks/{stack}/rollback", "rollback"},
    {"POST", "/v1/stacks/{stack}/restart", "restart"},
    {"POST", "/v1/stacks/{stack}/stop", "stop"},
    {"POST", "/v1/stacks/{stack}/start", "start"},
    {"DELETE", "/v1/stacks/{stack}/revisions/{revision}", "revision rm"},
    {"POST", "/v1/services/{service}/restart", "restart"},
    {"POST", "/v1/services/{service}/stop", "stop"},
    {"POST", "/v1/services/{service}/start", "start"},
    {"PUT", "/v1/services/{service}/scale", "scale"},
    {"DELETE", "/v1/services/{service}/scale", "scale auto"},
    {"PUT", "/v1/services/{service}/maintenance", "maintenance"},
    {"DELETE", "/v1/services/{service}/maintenance", "maintenance --undo"},
    {"PUT", "/v1/hold", "hold"},
    {"DELETE", "/v1/hold", "hold --undo"},
    {"PUT", "/v1/stacks/{stack}/hold", "hold"},
    {"DELETE", "/v1/stacks/{stack}/hold", "hold --undo"},
    {"PUT", "/v1/services/{service}/hold", "hold"},
    {"DELETE", "/v1/services/{service}/hold", "hold --undo"},
    {"PUT", "/v1/nodes/{node}/drain", "drain"},
    {"DELETE", "/v1/nodes/{node}/drain", "drain --undo"},
    {"POST", "/v1/nodes/{node}/labels", "nodes label"},
    {"POST", "/v1/nodes/{node}/restored", "nodes restored"},
    {"DELETE", "/v1/nodes/{node}", "nodes rm"},
    {"POST", "/v1/leave", "leave"},
    {"PUT", "/v1/pools/{pool}", "pool set"},
    {"DELETE", "/v1/pools/{pool}", "pool rm"},
    {"PUT", "/v1/quotas/{subject}", "quota set"},
    {"DELETE", "/v1/quotas/{subject}", "quota rm"},
    {"POST", "/v1/jobs/{job}/stop", "jobs stop"},
    {"POST", "/v1/jobs/{job}/retry", "jobs retry"},
    {"PUT", "/v1/secrets/{secret}", "secret create"},
    {"DELETE", "/v1/secrets/{secret}", "secret rm"},
    {"POST", "/v1/addresses", "address add"},
    {"DELETE", "/v1/addresses/{address}", "address rm"},
    {"POST", "/v1/notify", "notify add"},
    {"POST", "/v1/notify/test", "notify test"},
    {"DELETE", "/v1/notify/{address}", "notify rm"},
    {"PUT", "/v1/silences/{subject}", "notify silence"},
    {"DELETE", "/v1/silences/{subject}", "notify silence --undo"},
    {"PUT", "/v1/backing", "data backing set"},
    {"POST", "/v1/backing/end", "data backing end"},
    {"DELETE", "/v1/backing", "data backing rm"},
    {"DELETE", "/v1/volumes/{volume}", "volume rm"},
    {"POST", "/v1/volumes/{volume}/copy", "volume cp"},
    {"POST", "/v1/volumes/{volume}/move", "volume move"},
    {"POST", "/v1/volumes/{volume}/takeover", "volume takeover"},
    {"POST", "/v1/volumes/{volume}/backups/now", "backup now"},
    {"POST", "/v1/volumes/{volume}/backups/test", "backup test"},
    {"POST", "/v1/volumes/{volume}/backups/restore", "backup restore"},
    {"PUT", "/v1/cluster-backup", "backup cluster"},
    {"DELETE", "/v1/cluster-backup", "backup cluster --off"},
    {"POST", "/v1/recovery", "recover"},
    {"PUT", "/v1/images/{image}", "image push"},
    {"DELETE", "/v1/images/{image}", "image rm"},
    {"POST", "/v1/tokens", "token create"},
    {"DELETE", "/v1/tokens/join", "token forget"},
    {"DELETE", "/v1/tokens/{id}", "token revoke"},
    {"POST", "/v1/keys/{node}", "token rotate"},
};

// By the beginning of the path, whose rest is the subject. The first that fits counts.
constexpr AuditRule kDataRules[] = {
    {"GET", "/v1/data/object/", "data get", AuditKind::kRead},
    {"PUT", "/v1/data/object/", "data put", AuditKind::kWrite},
    {"DELETE", "/v1/data/object/", "data rm", AuditKind::kWrite},
    {"POST", "/v1/data/small", "data put", AuditKind::kWrite},
    {"POST", "/v1/data/keys", "data key create"},
    {"DELETE", "/v1/data/keys/", "data key rm"},
    {"", "/jobs/submit", "run"},
    {"", "/jobs/stop", "jobs stop"},
    {"", "/jobs/retry", "jobs retry"},
    {"", "/jobs/logs", "jobs logs", AuditKind::kRead},
    {"", "/jobs/lines", "jobs logs", AuditKind::kRead},
    {"", "/jobs/list", ""},
    {"", "/jobs/running", ""},
    {"", "/jobs/show", ""},
    {"", "/v1/data/unfinished/", ""},
    {"", "/v1/data/files/", ""},
    {"", "/v1/data/backing", ""},
    {"GET", "/v1/", ""},
    {"HEAD", "/v1/", ""},
};

std::optional<AuditEntry> EntryBy(const AuditRule& rule, std::string_view subject) {
  if (rule.action.empty()) return std::nullopt;
  return AuditEntry{.kind = rule.kind, .action = std::string(rule.action), .subject = std::string(subject)};
}

}  // namespace

std::optional<AuditEntry> AuditOfRoute(std::string_view method, std::string_view pattern, bool secrets) {
  for (const AuditRule& rule : kRouteRules) {
    if (rule.method == method && rule.path == pattern) return EntryBy(rule, "");
  }
  if (method != "GET") return AuditEntry{.action = std::string(method) + " " + std::string(pattern)};
  if (secrets) return AuditEntry{.kind = AuditKind::kRead, .action = "show secrets"};
  return std::nullopt;
}

std::optional<AuditEntry> AuditOfDataPage(std::string_view method, std::string_view path) {
  for (const AuditRule& rule : kDataRules) {
    if ((rule.method.empty() || rule.method == method) && path.starts_with(rule.path))
      return EntryBy(rule, path.substr(rule.path.size()));
  }
  return AuditEntry{.kind = AuditKind::kWrite, .action = std::string(method), .subject = std::string(path)};
}

void SetOutcome(AuditEntry& entry, int status) {
  if (status < 400) return;
  entry.outcome = status == 403 ? AuditOutcome::kRefused : AuditOutcome::kFailed;
  // Otherwise a caller without the right to change anything could push changes out.
  if (entry.outcome == AuditOutcome::kRefused && !entry.amends) entry.kind = AuditKind::kRead;
}

std::string ProgramForAudit(const std::vector<std::string>& command) {
  if (command.empty()) return {};
  return command.front().substr(0, command.front().find_first_of(" \t\n=:"));
}

std::string NameForAudit(std::string_view word) {
  return std::string(word.contains("hs1.") || word.contains("://") ? "(hidden)" : word);
}

}  // namespace hs
