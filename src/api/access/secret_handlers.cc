// Secrets: kept sealed, mounted by services, printed by nobody.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "api/find.h"
#include "api/handlers.h"
#include "api/json.h"
#include "api/recovery/cluster_backup.h"
#include "api/stacks/revisions.h"
#include "api/stacks/stack_history.h"
#include "core/intent/document_news.h"
#include "core/intent/keys.h"
#include "core/model/mounts.h"
#include "core/model/notes.h"

namespace hs {
namespace {

constexpr std::size_t kSecretBytesMax = 500 << 10;

// Documents of the same kind whose names begin with a dot have doors of their own: addresses that are told of troubles have
// passwords, and need an admin.
bool IsKept(const NodeView& view, const std::string& name) {
  if (!IsLongName(name)) return false;
  const auto found = std::ranges::find(view.documents, SecretKey(name), &Document::key);
  return found != view.documents.end() && !found->IsTombstone();
}

bool Uses(const ServiceSpec& spec, const std::string& secret) {
  if (spec.tls.certificate == secret || spec.tls.dns_keys == secret) return true;
  if (std::ranges::find(spec.copies, secret, &BackupPlan::keys) != spec.copies.end()) return true;
  return std::ranges::find(spec.mounts, secret, SecretOf) != spec.mounts.end();
}

std::vector<std::string> UsersOfSecret(const NodeView& view, const std::string& secret) {
  std::vector<std::string> users;
  for (const DesiredService& service : view.services) {
    if (Uses(service.spec, secret)) users.push_back(service.spec.name);
  }
  return users;
}

// Services of which an earlier version still runs with it: a replica of theirs could not start again without it.
std::vector<std::string> EarlierUsersOf(const NodeView& view, const std::string& secret) {
  const Asked asked = WhatIsAsked(DocumentMap(view));
  std::vector<std::string> users;
  for (const ReplicaRow& row : ReplicasOf(view)) {
    const auto spec = asked.specs.find(row.status->spec);
    const bool stays =
        row.status->state < ReplicaState::kDraining && FindService(view, row.status->service) != nullptr;
    if (stays && spec != asked.specs.end() && std::ranges::count(spec->second.mounts, secret, SecretOf) > 0 &&
        std::ranges::count(users, spec->second.name) == 0)
      users.push_back(spec->second.name);
  }
  return users;
}

Result<void> CheckSecret(const SecretDoc& secret) {
  if (!IsLongName(secret.name))
    return BadInput(fmt::format("'{}' is not a valid name: use letters, digits, -, _ and .", secret.name));
  if (secret.sealed.size() > kSecretBytesMax)
    return BadInput(fmt::format("{} is too long: a secret must be at most 500 KiB", secret.name));
  return {};
}

}  // namespace

Result<void> CheckSecrets(const NodeView& view, const StackSpec& stack, const std::vector<SecretDoc>& fresh) {
  for (const ServiceSpec& service : stack.services) {
    std::vector<std::string> names;
    for (const Mount& mount : service.mounts) {
      if (!SecretOf(mount).empty()) names.push_back(SecretOf(mount));
    }
    if (const std::string& name = service.tls.certificate; !name.empty() && name != kCertificateAuto)
      names.push_back(name);
    if (!service.tls.dns_keys.empty()) names.push_back(service.tls.dns_keys);
    for (const BackupPlan& plan : service.copies) {
      if (!plan.keys.empty()) names.push_back(plan.keys);
    }
    for (const std::string& name : names) {
      if (IsKept(view, name) || std::ranges::find(fresh, name, &SecretDoc::name) != fresh.end()) continue;
      return BadInput(
          fmt::format("service {0} uses the secret {1}, which does not exist: homeostat secret create {1} "
                      "FILE; nothing was changed",
                      service.name, name));
    }
  }
  return {};
}

Result<std::string> TakeSecrets(const std::string& body, std::vector<SecretDoc>& secrets) {
  boost::system::error_code code;
  json::value value = json::parse(body, code);
  auto* object = code ? nullptr : value.if_object();
  const auto* listed = object == nullptr ? nullptr : object->if_contains("secrets");
  if (listed == nullptr) return body;
  const auto wrong = [](std::size_t i) {
    return BadInput(fmt::format("secrets[{}] must be [NAME, BYTES in hexadecimal]", i));
  };
  if (!listed->is_array()) return BadInput("secrets must be a list");
  for (std::size_t i = 0; i < listed->get_array().size(); ++i) {
    const auto* pair = listed->get_array()[i].if_array();
    if (pair == nullptr || pair->size() != 2 || !(*pair)[0].is_string() || !(*pair)[1].is_string())
      return wrong(i);
    const std::string hex = Text((*pair)[1].get_string());
    SecretDoc secret{Text((*pair)[0].get_string()), std::string(hex.size() / 2, '\0'), {}};
    if (!ParseHex(hex, reinterpret_cast<std::uint8_t*>(secret.sealed.data()), secret.sealed.size()))
      return wrong(i);
    if (auto good = CheckSecret(secret); !good) return std::unexpected(good.error());
    secrets.push_back(std::move(secret));
  }
  object->erase("secrets");
  return json::serialize(value);
}

ApiResult GetSecrets(const RouteCall& call) {
  json::array out;
  for (const Document& document : call.view.documents) {
    const auto* secret = std::get_if<SecretDoc>(&document.body);
    if (secret == nullptr || IsNote(secret->name)) continue;
    json::array users;
    for (const std::string& user : UsersOfSecret(call.view, secret->name)) users.push_back(JsonText(user));
    out.push_back(
        json::object{{"secret", JsonText(secret->name)},
                     {"at_ms", document.stamp.wall_ms},
                     {"services", std::move(users)},
                     {"mounted_by", SafeTexts(ServicesThatMount(call.view.services, secret->name))}});
  }
  return ApiResponse{200, json::serialize(out), "application/json"};
}

ApiResult PutSecret(const RouteCall& call) {
  const std::string& name = call.path.at("secret");
  SecretDoc secret{name, call.request.body, {}};
  if (const auto good = CheckSecret(secret); !good) return ErrorResponse(good.error());
  RevisionWriter writer = WriterOf(call.view);
  if (IsUnchanged(call.view, secret)) {
    writer.Put(SecretKey(name),
               std::ranges::find(call.view.documents, SecretKey(name), &Document::key)->body);
  } else {
    writer.ChangeSecret(std::move(secret));
    writer.RenewUsers();
  }
  WriteCommand command;
  command.documents = writer.writes();
  const auto users = ServicesThatMount(call.view.services, name);
  command.note = fmt::format("{} is kept", name);
  if (!users.empty())
    command.note += fmt::format("; if its value changed, the replicas of {} start again with the new value",
                                fmt::join(users, ", "));
  ApiResult result = std::move(command);
  NoteAuthor(call, "secret " + name, result);
  return result;
}

ApiResult DeleteSecret(const RouteCall& call) {
  const std::string& name = call.path.at("secret");
  if (!IsKept(call.view, name))
    return ErrorResponse(404, fmt::format("no secret '{}'; homeostat secret ls lists them", name));
  if (const auto users = UsersOfSecret(call.view, name); !users.empty())
    return ErrorResponse(409,
                         fmt::format("{} is used by {}: nothing was changed", name, fmt::join(users, ", ")));
  if (const auto order = ClusterBackupOrderOf(call.view); order && order->keys == name)
    return ErrorResponse(409, name + " is used by the backup of the cluster: nothing was changed");
  if (const auto users = EarlierUsersOf(call.view, name); !users.empty()) {
    return ErrorResponse(409,
                         fmt::format("{} is used by the version of {} that still runs: nothing was changed. "
                                     "Remove it when the rollout has ended",
                                     name, fmt::join(users, ", ")));
  }
  RevisionWriter writer = WriterOf(call.view);
  writer.RemoveSecret(name);
  WriteCommand command;
  command.documents = writer.writes();
  command.note = fmt::format("{} is removed", name);
  return command;
}

}  // namespace hs
