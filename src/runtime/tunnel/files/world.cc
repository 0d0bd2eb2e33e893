#include "runtime/tunnel/files/world.h"

#include <sstream>

namespace hs::tunnel {
namespace {

constexpr std::string_view kWorldEnd = "end\n";

std::string WordOf(const Endpoint& endpoint) { return endpoint ? endpoint.ToString() : "-"; }

bool ReadPeer(std::istream& words, World& world) {
  std::string id, key, address;
  Peer peer;
  words >> id >> key >> address >> peer.detour >> peer.missed;
  const auto node = NodeId::FromHex(id);
  const auto digest = Digest::FromHex(key);
  if (!words || !node || !digest) return false;
  peer.key = *digest;
  peer.address = Endpoint::Parse(address).value_or(Endpoint{});
  world.peers[*node] = peer;
  return true;
}

}  // namespace

std::string TextOf(const World& world) {
  std::string text = "self " + world.self.Hex() + "\ncluster " + world.cluster.Hex() + "\nlisten " +
                     WordOf(world.listen) + "\nprograms " + world.program_dir + "\n";
  for (const auto& [node, peer] : world.peers) {
    text += "peer " + node.Hex() + " " + peer.key.Hex() + " " + WordOf(peer.address) +
            (peer.detour ? " 1" : " 0") + (peer.missed ? " 1\n" : " 0\n");
  }
  if (world.mirror_patience_ms != 0)
    text += "mirror-patience " + std::to_string(world.mirror_patience_ms) + "\n";
  return text.append(kWorldEnd);
}

std::optional<World> ParseWorld(const std::string& text) {
  World world;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    const std::size_t gap = line.find(' ');
    if (gap == std::string::npos) continue;
    const std::string key = line.substr(0, gap), value = line.substr(gap + 1);
    if (key == "self") world.self = NodeId::FromHex(value).value_or(NodeId{});
    if (key == "cluster") world.cluster = ClusterId::FromHex(value).value_or(ClusterId{});
    if (key == "listen") world.listen = Endpoint::Parse(value).value_or(Endpoint{});
    if (key == "mirror-patience") std::istringstream(value) >> world.mirror_patience_ms;
    if (key == "programs") world.program_dir = value;
    if (std::istringstream words(value); key == "peer" && !ReadPeer(words, world)) return std::nullopt;
  }
  if (!world.self || !world.cluster || !text.ends_with(kWorldEnd)) return std::nullopt;
  return world;
}

}  // namespace hs::tunnel
