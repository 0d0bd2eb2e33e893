// Detours: what is sent over TCP to peers that are not reached directly, and what is carried for others.
#include <algorithm>

#include "api/certificates/certificates.h"
#include "core/door/door_need.h"
#include "core/intent/keys.h"
#include "core/network/names.h"
#include "runtime/agent/agent_impl.h"
#include "runtime/agent/clock.h"
#include "runtime/agent/log.h"
#include "runtime/agent/tunnel_program.h"
#include "runtime/crypto/secret_box.h"
#include "runtime/crypto/site_certificate.h"

namespace hs {

void Agent::StartRoutes() {
  const auto is_member = [this](TlsStream& stream, NodeId node) { return IsMember(stream, node); };
  const TunnelOpener opener{tls_, sockets_.endpoint, is_member, std::make_shared<LineHost>(loop_)};
  lines_ = opener.lines;
  tunnels_ = std::make_unique<Tunnels>(loop_, opener);
  RelayConfig config;
  config.self = identity_.node;
  relay_ = std::make_unique<RelayServer>(
      opener, config, [this](NodeId node, TunnelService service) { return PortOf(node, service); });
  own_lines_ = std::make_unique<LineDialer>(loop_, opener, [this](TlsStream&& stream, NodeId relay) {
    relay_->ServeLine(std::move(stream), relay);
  });
}

// Revoked: its document is a tombstone, or names another key. Not known yet: the CA's signature is enough,
// since the document of a node just admitted may still be on its way.
bool Agent::IsTrusted(NodeId node, const Digest& key) const {
  const Document* document = node_->FindDocument(NodeKey(node));
  if (document == nullptr) return true;
  const auto* body = std::get_if<NodeDoc>(&document->body);
  return body != nullptr && body->public_key == key;
}

bool Agent::IsMember(TlsStream& stream, NodeId node) const {
  const auto peer = PeerOf(stream, identity_.cluster);
  return peer && peer->node == node && IsTrusted(node, peer->public_key);
}

// HAProxy proves to other boxes' that it is this box's, with a key that is worth nothing anywhere else: agents know a node
// by the key in its document. HAProxy reads certificate and key from one file.
Result<void> Agent::MakeDoorKey(const std::string& file, bool below) {
  if (auto written = WriteTrustedFile(); !written) return written;
  const std::string key = GenerateKeyPem();
  const Result<std::string> open = PublicKeyPemOf(key);
  const Result<std::string> certificate =
      open ? IssueNodeCertificate(identity_.authority, identity_.cluster, identity_.node, *open, below)
           : open;
  if (!certificate) return std::unexpected(certificate.error());
  return directory_.Write(file, *certificate + key);
}

Endpoint Agent::PortOf(NodeId node, TunnelService service) const {
  const auto member = node_->Members().find(node);
  if (member == node_->Members().end() || member->second.state == MemberState::kLeft) return {};
  const MemberMeta& meta = *member->second.meta;
  if (meta.dials_out && node != identity_.node) return {};
  switch (service) {
    case TunnelService::kAgent:
      return meta.address;
    case TunnelService::kInboundHttp:
      return {meta.address.ip, meta.inbound_http};
    case TunnelService::kInboundTcp:
      return {meta.address.ip, meta.inbound_tcp};
    case TunnelService::kInboundNames:
      return {meta.address.ip, meta.inbound_names};
  }
  return {};
}

void Agent::Do(UseDetours& output) {
  std::vector<std::pair<NodeId, bool>> changed;
  std::vector<NodeId> dialing_out;
  const auto find = [](const std::vector<Detour>& in, NodeId peer) {
    const auto found = std::ranges::find(in, peer, &Detour::peer);
    return found == in.end() ? nullptr : &*found;
  };
  for (const Detour& detour : output.detours) {
    if (find(detours_, detour.peer) != nullptr) continue;
    if (detour.dials_out) {
      dialing_out.push_back(detour.peer);
    } else {
      changed.emplace_back(detour.peer, true);
    }
  }
  for (const Detour& detour : detours_) {
    if (!detour.dials_out && find(output.detours, detour.peer) == nullptr)
      changed.emplace_back(detour.peer, false);
  }
  detours_ = std::move(output.detours);
  tunnels_->Use(detours_);
  if (streams_) streams_->LookSoon();
  if (data_) data_->LookSoon();
  ApplyDoorTable();
  for (const auto& [peer, by_tunnel] : changed) links_->Reroute(peer, by_tunnel);
  for (const NodeId& peer : dialing_out) links_->GiveUpDials(peer);
}

ApiResponse Agent::Certificates() {
  return CertificatesShown(
      View(), [this](const SecretDoc& secret, const std::string& host) -> Result<CertificateDates> {
        const Result<std::string> text = OpenSecret(SecretsOf(identity_), secret);
        if (!text) return BadInput("cannot be opened on this box: " + text.error().message);
        const Result<CertificateSpan> span = CheckSiteCertificate(*text, host, 0);
        if (!span) return std::unexpected(span.error());
        return CertificateDates{span->from_ms, span->until_ms};
      });
}

void Agent::StartNotify() {
  Notifier::Cluster cluster;
  cluster.view = [this] { return View(); };
  cluster.open = [this](const SecretDoc& secret) { return OpenSecret(SecretsOf(identity_), secret); };
  cluster.keep = [this](SecretDoc document) {
    std::string key = SecretKey(document.name);
    Write({{std::move(key), std::move(document)}}, "", [](const Result<Stamp>& written) {
      if (!written) Log("the record of sent alerts could not be stored: {}", written.error().message);
    });
  };
  notify_ = std::make_unique<Notifier>(loop_, directory_.PathOf("notify"), std::move(cluster));
  pasted_ = std::make_unique<PasteHandler>(
      loop_, directory_.PathOf("pasted"), [this](Digest digest) { return UploadPath(digest); },
      [this](Digest digest, std::filesystem::path file, std::function<void(Result<void>)> done) {
        AdoptBundle(digest, std::move(file), std::move(done));
      });
}

void Agent::Do(UseLines& output) { own_lines_->Keep(output.relays); }

void Agent::Do(ApplyDoor& output) {
  door_table_ = *output.table;
  ApplyDoorTable();
}

void Agent::AwaitDoor(std::function<void()> done) { door_->AwaitStatus(std::move(done)); }

void Agent::ApplyDoorTable() {
  DoorTable table = door_table_;
  for (DoorService& service : table.services) {
    for (DoorServer& server : service.servers) {
      const auto node = server.tls ? NodeId::FromHex(server.name) : std::nullopt;
      if (!node || std::ranges::find(detours_, *node, &Detour::peer) == detours_.end()) continue;
      const bool tcp =
          std::ranges::any_of(service.ports, [](const PublishedPort& port) { return !port.http; });
      const Endpoint http = tunnels_->For(*node, TunnelService::kInboundHttp);
      const Endpoint bytes = tcp ? tunnels_->For(*node, TunnelService::kInboundTcp) : Endpoint{};
      const Endpoint names =
          service.networks.empty() ? Endpoint{} : tunnels_->For(*node, TunnelService::kInboundNames);
      if (!http || (tcp && !bytes)) continue;
      server.address = http;
      if (tcp) server.tcp_port = bytes.port;
      server.names_port = names.port;
    }
  }
  TellWays();
  names_->Apply(table);
  table = ForDoor(std::move(table), door_endpoint_.port);
  door_has_services_ = !table.services.empty();
  const bool needed = NeedsHaproxy(node_->Services(), table, static_cast<bool>(door_endpoint_));
  door_->Apply(std::move(table), needed);
}

}  // namespace hs
