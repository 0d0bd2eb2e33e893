// What the agent tells homeostat-tunnel of the cluster.
#include "core/intent/keys.h"
#include "runtime/agent/agent_impl.h"
#include "runtime/agent/tunnel_program.h"

namespace hs {

void Agent::StartStreams() {
  streams_ = std::make_shared<TunnelProgram>(loop_, directory_.path(), [this](const tunnel::World& before) {
    tunnel::World world{identity_.node, identity_.cluster, sockets_.endpoint,
                        std::filesystem::absolute(options_.program_dir)};
    world.mirror_patience_ms = ToMs(options_.tunables.mirror_patience);
    const auto add = [&](NodeId node, tunnel::Peer peer) {
      const Document* document = node_->FindDocument(NodeKey(node));
      const auto* known = document == nullptr ? nullptr : std::get_if<NodeDoc>(&document->body);
      if (known == nullptr) return;
      peer.key = known->public_key;
      world.peers.try_emplace(node, peer);
    };
    for (const auto& [id, member] : node_->Members()) {
      const Endpoint detour = id == identity_.node ? Endpoint{} : transport_->TunnelTo(id);
      // A box without work counts as dead while its agent restarts, and its tunnel goes on.
      const bool missed = member.state == MemberState::kUnreachable;
      add(id, {{}, detour ? detour : member.meta->address, static_cast<bool>(detour), missed});
    }
    // Streams go on to boxes that this agent has not met since its start.
    for (const auto& [id, peer] : before.peers) add(id, peer);
    for (const auto& [id, address] : store_->former_peers()) add(id, {.address = address});
    return world;
  });
}

}  // namespace hs
