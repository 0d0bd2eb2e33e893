#include "runtime/door/sticky.h"

#include <fmt/format.h>

#include "runtime/door/commands.h"

namespace hs {
namespace {

// The beginning of a node's id, or the whole id of a replica.
std::string CookiePartOf(const std::string& id) { return id.substr(0, 16); }

std::string RenderStickyChoice(const std::string& backend, const std::string& cookie, int part,
                               const DoorConfig& config) {
  return fmt::format(R"(  http-request set-var(txn.named) req.cook({1}),field({2},.)
  http-request set-var(txn.stuck) str({0}/),concat(,txn.named),map({3})
  use-server %[var(txn.stuck)] if {{ var(txn.stuck) -m found }} !{{ var(txn.version) -m beg v }}
)",
                     backend, cookie, part, EscapeWord(StickyPath(config)));
}

}  // namespace

std::string StickyPath(const DoorConfig& config) { return config.dir + "/sticky.map"; }

Routes StickyServersOf(const DoorTable& table, const DoorConfig& config) {
  Routes ready;
  DoorTable sticky;
  for (const DoorService* service : Usable(table)) {
    if (IsSafeName(service->sticky)) sticky.services.push_back(*service);
  }
  for (const auto& [backend, servers] : BackendsOf(sticky)) {
    if (!backend.starts_with("b_") && !backend.starts_with("in_")) continue;
    for (const auto& [name, server] : servers) {
      if (server.state == ServerState::kReady)
        ready.emplace(backend + "/" + CookiePartOf(name == kOwnServer ? config.node : name), name);
    }
  }
  return ready;
}

std::string RenderStickyBox(const DoorService& service, const DoorConfig& config) {
  return IsSafeName(service.sticky) ? RenderStickyChoice("b_" + service.name, service.sticky, 1, config) : "";
}

std::string RenderStickyReplica(const DoorService& service, const DoorConfig& config) {
  if (!IsSafeName(service.sticky)) return "";
  return RenderStickyChoice("in_" + service.name, service.sticky, 2, config) +
         fmt::format(R"(  http-request set-var(txn.secure) str(yes) if {{ req.hdr(X-Forwarded-Proto) https }}
  acl stays srv_name,strcmp(txn.named) eq 0
  acl stays var(txn.version) -m beg v
  acl secure var(txn.secure) -m found
  http-response add-header Set-Cookie "{0}={1}.%s; Path=/; HttpOnly; SameSite=Lax" if !stays !secure
  http-response add-header Set-Cookie "{0}={1}.%s; Path=/; HttpOnly; SameSite=Lax; Secure" if !stays secure
)",
                     service.sticky, CookiePartOf(config.node));
}

}  // namespace hs
