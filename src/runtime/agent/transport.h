// All traffic between this node and the others: datagrams, links, joins, the local network, detours and calls of their APIs.
//
// Invariants: only a node whose key the documents do not revoke gets a link or a tunnel. The tunnels are those of `detours()`.
// What arrives is decoded and fed to the Box; what cannot be decoded is logged once.
#pragma once

#include "runtime/agent/box_driver.h"
#include "runtime/http/client.h"
#include "runtime/transport/gossip_socket.h"
#include "runtime/transport/hint_check.h"
#include "runtime/transport/join.h"
#include "runtime/transport/lan_member.h"
#include "runtime/transport/line_dialer.h"
#include "runtime/transport/line_host.h"
#include "runtime/transport/link_host.h"
#include "runtime/transport/relay_server.h"
#include "runtime/transport/sockets.h"
#include "runtime/transport/tls.h"
#include "runtime/transport/tunnels.h"

namespace hs {

class Transport {
 public:
  Transport(BoxDriver& box, const Identity& identity, std::shared_ptr<TlsContext> tls,
            const ListenSockets& sockets, Endpoint advertised, bool discovery)
      : box_(box),
        identity_(identity),
        tls_(std::move(tls)),
        sockets_(sockets),
        advertised_(advertised),
        discovery_(discovery) {}

  // Once, when the node exists. `handlers` has `http` and `passed`; the others are set here.
  Result<void> Start(JoinService joins, LinkHostHandlers handlers);
  void CheckHint(const std::string& join);

  // For up to 8 present members, which pass it on.
  SealedDatagram SealHungDiskNotice();

  void Do(SendDatagram& output);
  void Do(SendLink& output);
  void Do(HoldLinks& output) { links_->Hold(output.peers); }
  void Do(UseLines& output) { own_lines_->Keep(output.relays); }
  void Do(TryConnect& output);
  void Do(AskLan&);
  // `on_tunnels` is called when the tunnels are the new ones, before links move to them.
  void Do(UseDetours& output, const std::function<void()>& on_tunnels);
  void RefreshLan() {
    if (lan_) lan_->Refresh();
  }
  void Recheck() { links_->Recheck(); }
  void Leave(std::function<void()> done) { links_->Leave(std::move(done)); }

  void Call(NodeId node, HttpCall call, std::shared_ptr<ByteSink> sink);
  // Also checks the member's key against its document.
  void CallMember(const Member& member, HttpCall call, std::shared_ptr<ByteSink> sink);
  std::shared_ptr<ByteSink> Converse(NodeId node, std::string target, std::string body,
                                     std::shared_ptr<ByteSink> out);
  // Zero when the node is reached directly.
  Endpoint TunnelTo(NodeId node, TunnelService service = TunnelService::kAgent) {
    return tunnels_->For(node, service);
  }
  const std::vector<Detour>& detours() const { return detours_; }

 private:
  void StartLan(const JoinService& joins);
  void StartRoutes();
  bool IsTrusted(NodeId node, const Digest& key) const;
  bool IsMember(TlsStream& stream, NodeId node) const;
  Endpoint PortOf(NodeId node, TunnelService service) const;

  BoxDriver& box_;
  const Identity& identity_;
  const std::shared_ptr<TlsContext> tls_;
  const ListenSockets sockets_;
  const Endpoint advertised_;
  const bool discovery_;
  std::vector<Detour> detours_;
  std::uint64_t refused_messages_ = 0;  // authentic, but not decodable: another release, or a defect
  std::optional<HintCheck> hint_;       // of an address that a person gave
  // Each of these may call those above it, and so ends before them.
  std::unique_ptr<JoinServer> joins_;
  std::unique_ptr<LanMember> lan_;  // null: not asked for, or not possible here
  std::unique_ptr<GossipSocket> gossip_;
  std::shared_ptr<LineHost> lines_;  // of others to this node
  std::unique_ptr<Tunnels> tunnels_;
  std::unique_ptr<RelayServer> relay_;
  std::unique_ptr<LineDialer> own_lines_;  // of this node to others, while it dials out
  std::unique_ptr<LinkHost> links_;
};

}  // namespace hs
