#include "runtime/engines/etcd_admin.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "base/encoding.h"
#include "runtime/etcd/gateway.h"

namespace hs {
namespace {

constexpr Duration kAdminTimeout = 3s;
constexpr Duration kAdminAskAgain = 750ms;
constexpr std::string_view kPeerUrlStart = "unix://peer-";

std::optional<EngineMember> MemberOfPeerUrl(std::string_view url) {
  constexpr std::size_t kBoxDigits = 2 * NodeId::kBytes;
  if (!url.starts_with(kPeerUrlStart) || url.size() <= kPeerUrlStart.size() + kBoxDigits) return std::nullopt;
  const auto box = NodeId::FromHex(url.substr(kPeerUrlStart.size(), kBoxDigits));
  const std::string number(url.substr(kPeerUrlStart.size() + kBoxDigits + 1));
  const EngineMember member{static_cast<std::uint32_t>(std::strtoul(number.c_str(), nullptr, 10)),
                            box.value_or(NodeId{})};
  return url == "unix://" + EtcdPeerSocket(member) ? std::optional(member) : std::nullopt;
}

Result<EngineListing::Gate> GateIn(const Result<etcd::Reply>& reply, std::uint64_t generation) {
  if (!reply) return std::unexpected(reply.error());
  const auto value = reply->json.Bytes("kvs.0.value");
  if (value == "") return EngineListing::Gate::kNew;
  if (value == etcd::kGateClosed) return EngineListing::Gate::kClosed;
  if (value == std::to_string(generation)) return EngineListing::Gate::kOpen;
  return Fail(Reaction::kRetryLater,
              "the etcd cluster was recreated, and either this box or the etcd member that answered still "
              "uses the old one");
}

std::string GateRequest() { return fmt::format(R"({{"key":"{}"}})", Base64Of(etcd::kGateKey)); }

}  // namespace

// etcd wants a port in every URL.
std::string EtcdPeerSocket(const EngineMember& member) {
  return fmt::format("peer-{}-{}:0", member.box.Hex(), member.number);
}
std::string EtcdClientSocket(const EngineMember& member) {
  return fmt::format("client-{}-{}:0", member.box.Hex(), member.number);
}

std::vector<std::string> EtcdClientSockets(const MemberList& member_list, NodeId self) {
  std::vector<std::string> sockets;
  for (const EngineMember& member : member_list.members) {
    if (member.votes)
      sockets.insert(member.box == self ? sockets.begin() : sockets.end(), EtcdClientSocket(member));
  }
  return sockets;
}

Result<EngineListing::Gate> ReadEtcdGate(const std::string& folder, const std::string& socket,
                                         std::uint64_t generation) {
  return GateIn(etcd::PostOnce(folder, socket, "/v3/kv/range", GateRequest(), kAdminTimeout), generation);
}

bool IsEtcdAlive(const std::string& folder, const std::string& socket) {
  return etcd::PostOnce(folder, socket, "/v3/maintenance/status", "{}", kAdminTimeout).has_value();
}

// etcd 3.4 lists members from its own memory. After a linearizable read that is up to date.
Result<EtcdList> ListEtcd(const std::string& folder, const MemberList& member_list, NodeId self) {
  const auto read = etcd::Post(folder, EtcdClientSockets(member_list, self), "/v3/kv/range", GateRequest(),
                               kAdminTimeout, kAdminAskAgain);
  const auto gate = GateIn(read, member_list.generation);
  if (!gate) return std::unexpected(gate.error());
  const auto reply = etcd::PostOnce(folder, read->socket, "/v3/cluster/member/list", "{}", kAdminTimeout);
  if (!reply) return std::unexpected(reply.error());
  EtcdList list{{member_list.generation, *gate, {}}, read->socket, {}};
  for (int i = 0;; ++i) {
    const auto field = [&](const char* name) {
      return reply->json.Text(fmt::format("members.{}.{}", i, name));
    };
    if (field("ID").empty()) break;
    auto member = MemberOfPeerUrl(field("peerURLs.0"));
    if (!member)
      return Fail(Reaction::kFixInput,
                  fmt::format("etcd has the member {}, which Homeostat did not add: remove it with etcdctl",
                              field("peerURLs.0")));
    member->votes = field("isLearner") != "true";
    list.listing.members.push_back(*member);
    list.ids[member->number] = field("ID");
  }
  if (list.ids.empty()) return Fail(Reaction::kRetryLater, "etcd listed no member");
  std::ranges::sort(list.listing.members);
  return list;
}

Result<void> ChangeEtcd(const std::string& folder, const EtcdList& list, const EngineChange& change) {
  const auto post = [&](std::string_view path, const std::string& body) -> Result<void> {
    const auto reply = etcd::PostOnce(folder, list.socket, path, body, kAdminTimeout);
    if (!reply) return std::unexpected(reply.error());
    return {};
  };
  switch (change.kind) {
    case EngineChange::Kind::kOpen:
      return post("/v3/kv/txn",
                  etcd::Transaction(etcd::RevisionIs(etcd::kGateKey, 0),
                                    etcd::PutOf(etcd::kGateKey, std::to_string(change.generation)), ""));
    case EngineChange::Kind::kClose:
      return post("/v3/kv/txn", etcd::Transaction("", etcd::PutOf(etcd::kGateKey, etcd::kGateClosed), ""));
    case EngineChange::Kind::kAdd:
      return post("/v3/cluster/member/add", fmt::format(R"({{"peerURLs":["unix://{}"],"isLearner":true}})",
                                                        EtcdPeerSocket(change.member)));
    case EngineChange::Kind::kPromote:
    case EngineChange::Kind::kRemove:
      break;
  }
  const auto id = list.ids.find(change.member.number);
  if (id == list.ids.end()) return Fail(Reaction::kRetryLater, "etcd does not list that member");
  return post(change.kind == EngineChange::Kind::kPromote ? "/v3/cluster/member/promote"
                                                          : "/v3/cluster/member/remove",
              fmt::format(R"({{"ID":"{}"}})", id->second));
}

}  // namespace hs
