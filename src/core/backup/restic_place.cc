#include "core/backup/restic_place.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/text.h"
#include "core/model/workload.h"

namespace hs {
namespace {

constexpr std::size_t kResticPlaceMax = 400;
// An init takes about 3 s. It begins early in a turn, so that it ends before the next turn.
constexpr WallMs kInitTurnMs = 20'000;
constexpr WallMs kInitStartMs = 5'000;

struct ResticBackend {
  std::string_view prefix;
  bool uses_box = false;           // its folders, or the ssh keys of root
  std::string_view families = {};  // the first words of its variables' names
  // Without these restic would use the cloud identity of the box. A bar separates alternatives.
  std::string_view required = {};
};
constexpr ResticBackend kResticBackends[] = {
    {"/", true},
    {"sftp:", true},
    {"s3:", false, "AWS", "AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY"},
    {"azure:", false, "AZURE", "AZURE_ACCOUNT_KEY|AZURE_ACCOUNT_SAS"},
    {"gs:", false, "GOOGLE", "GOOGLE_APPLICATION_CREDENTIALS|GOOGLE_ACCESS_TOKEN"},
    {"b2:", false, "B2"},
    {"swift:", false, "ST OS"},
    {"rest:http://"},
    {"rest:https://"},
};

constexpr std::string_view kPlainResticVariables =
    "RESTIC_PASSWORD RESTIC_KEY_HINT RESTIC_COMPRESSION RESTIC_PACK_SIZE RESTIC_READ_CONCURRENCY "
    "RESTIC_REST_USERNAME RESTIC_REST_PASSWORD AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AWS_SESSION_TOKEN "
    "AWS_DEFAULT_REGION AWS_REGION B2_ACCOUNT_ID B2_ACCOUNT_KEY AZURE_ACCOUNT_NAME AZURE_ACCOUNT_KEY "
    "AZURE_ACCOUNT_SAS AZURE_ENDPOINT_SUFFIX GOOGLE_PROJECT_ID GOOGLE_ACCESS_TOKEN ST_AUTH ST_USER ST_KEY "
    "OS_AUTH_URL OS_REGION_NAME OS_USERNAME OS_USER_ID OS_PASSWORD OS_TENANT_ID OS_TENANT_NAME "
    "OS_USER_DOMAIN_NAME OS_USER_DOMAIN_ID OS_PROJECT_NAME OS_PROJECT_DOMAIN_NAME OS_PROJECT_DOMAIN_ID "
    "OS_TRUST_ID OS_APPLICATION_CREDENTIAL_ID OS_APPLICATION_CREDENTIAL_NAME "
    "OS_APPLICATION_CREDENTIAL_SECRET OS_STORAGE_URL OS_AUTH_TOKEN";
constexpr std::string_view kResticPathVariables =
    "RESTIC_CACERT RESTIC_TLS_CLIENT_CERT GOOGLE_APPLICATION_CREDENTIALS";
constexpr const char* kNeedsHostPaths =
    " uses files of this box, which was started without --allow-host-paths";

bool NamesVariable(std::string_view names, std::string_view name) {
  return std::ranges::count(Split(names, ' '), name) > 0;
}

const ResticBackend* ResticBackendOf(std::string_view place) {
  if (!place.starts_with(kResticPrefix)) return nullptr;
  place.remove_prefix(kResticPrefix.size());
  for (const ResticBackend& backend : kResticBackends) {
    if (place.starts_with(backend.prefix) && place.size() > backend.prefix.size()) return &backend;
  }
  return nullptr;
}

Result<std::map<std::string, std::string>> ReadResticSecret(std::string_view secret, bool allow_host_paths) {
  std::map<std::string, std::string> values;
  int number = 0;
  for (std::string_view line : Split(secret, '\n')) {
    const std::string where = "line " + std::to_string(++number) + " of the secret";
    line = Trim(line);
    if (line.empty() || line.starts_with('#')) continue;
    if (std::string_view rest = line; TakeWord(rest) == "export") line = rest;
    if (!line.contains('=') || line.contains('\0')) return BadInput(where + " is not NAME=VALUE");
    const std::string name = Upper(Trim(TakeUpTo(line, '=')));
    const bool is_path = NamesVariable(kResticPathVariables, name);
    if (is_path && !allow_host_paths) return BadInput(name + kNeedsHostPaths);
    // The line may be a bare password with an equals sign, so the name is not shown.
    if (!is_path && !NamesVariable(kPlainResticVariables, name))
      return BadInput(where +
                      " sets a variable that is not allowed for restic: check its name, or remove it");
    line = Trim(line);
    if (line.size() >= 2 && line.front() == line.back() && (line.front() == '"' || line.front() == '\''))
      line = line.substr(1, line.size() - 2);
    if (!line.empty()) values[name] = line;
  }
  return values;
}

}  // namespace

Result<void> CheckResticPlace(std::string_view place) {
  const ResticBackend* backend = ResticBackendOf(place);
  if (backend == nullptr)
    return BadInput(
        "must have a repository after 'restic:', either an absolute path or an address that starts with s3:, "
        "sftp:, rest:, b2:, azure:, gs: or swift:");
  const std::string rest = Lower(place.substr(kResticPrefix.size() + backend->prefix.size()));
  const std::string_view address = Trim(rest, "/");
  // ssh would read a host that begins with a dash as an option.
  if (place.size() > kResticPlaceMax || address.empty() || address.starts_with('-') || rest.contains("@-") ||
      rest.contains("[-") || rest.contains("..") ||
      rest.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789._-/:@[]") != std::string::npos)
    return BadInput("is not a valid restic repository: use letters, digits and ._-/:@[]");
  if (backend->prefix != "/" && rest.contains('@') && rest.find(':') < rest.find('@'))
    return BadInput("has a password in its address: put the password into the secret that `keys` names");
  return {};
}

bool NeedsHostPaths(std::string_view place) {
  const ResticBackend* backend = ResticBackendOf(place);
  return backend != nullptr && backend->uses_box;
}

bool IsSameRepository(std::string_view a, std::string_view b) { return Trim(a, "/") == Trim(b, "/"); }

bool IsVariableOfRepository(std::string_view place, std::string_view name) {
  const ResticBackend* backend = ResticBackendOf(place);
  const bool is_allowed =
      NamesVariable(kPlainResticVariables, name) || NamesVariable(kResticPathVariables, name);
  const std::string_view family = name.substr(0, name.find('_'));
  return backend != nullptr && is_allowed && (family == "RESTIC" || NamesVariable(backend->families, family));
}

Result<std::vector<std::string>> ResticVariables(std::string_view place, std::string_view secret,
                                                 bool allow_host_paths) {
  if (const auto valid = CheckResticPlace(place); !valid) return BadInput("`to` " + valid.error().message);
  const ResticBackend& backend = *ResticBackendOf(place);
  if (backend.uses_box && !allow_host_paths) return BadInput(std::string("the repository") + kNeedsHostPaths);
  const auto values = ReadResticSecret(secret, allow_host_paths);
  if (!values) return std::unexpected(values.error());
  for (const std::string& required : SplitList("RESTIC_PASSWORD " + std::string(backend.required), ' ')) {
    const std::vector<std::string> names = SplitList(required, '|');
    if (std::ranges::none_of(names, [&](const std::string& name) { return values->contains(name); }))
      return BadInput("the secret lacks a line " + names.front() + "=...");
  }
  std::vector<std::string> variables{"RESTIC_REPOSITORY=" + std::string(place.substr(kResticPrefix.size()))};
  for (const auto& [name, value] : *values) variables.push_back(name + "=" + value);
  return variables;
}

InitTurn InitTurnOf(const BackupPlan& plan, const std::vector<DesiredService>& services, NodeId self) {
  std::set<std::string> volumes{plan.volume};
  bool all_here = true;
  for (const DesiredService& service : services) {
    for (const BackupPlan& other : service.spec.copies) {
      if (!IsSameRepository(other.outside, plan.outside)) continue;
      volumes.insert(other.volume);
      all_here = all_here && service.group.box == self;
    }
  }
  if (all_here) return {};
  return {static_cast<std::size_t>(std::distance(volumes.begin(), volumes.find(plan.volume))),
          volumes.size()};
}

bool MayInitRepository(const InitTurn& turn, WallMs now_ms) {
  return turn.count <= 1 || (static_cast<std::size_t>(now_ms / kInitTurnMs) % turn.count == turn.index &&
                             now_ms % kInitTurnMs < kInitStartMs);
}

}  // namespace hs
