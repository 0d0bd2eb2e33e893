#include "runtime/door/ranks.h"

#include <fmt/format.h>

namespace hs {
namespace {

constexpr int kVisitMs = 3000;
constexpr int kFloodSeconds = 4;
constexpr int kFloodLeast = 20;  // requests in that time
constexpr int kFloodShare = 5;
constexpr int kAssetsCountedAsOne = 8;

std::string RenderAssetAcl() { return fmt::format("  acl asset path_end -i {}\n", kAssetEndings); }

}  // namespace

std::string RenderClientsTable() {
  return fmt::format(
      "backend clients\n  stick-table type ipv6 size 20k expire {0}s store gpc0,gpc0_rate({0}s)\n\n",
      kFloodSeconds);
}

// Only the source address can be counted without one of HAProxy's three counters, so the client stands in for it meanwhile.
std::string RenderRanking(const DoorConfig& config) {
  return fmt::format(R"({0}  acl ranked var(txn.rank) -m found
  http-request set-var(txn.rank) var(txn.rank,0),add(0) if {{ sc0_gpc0_rate gt 0 }}
  http-request set-var(txn.rank) var(txn.rank),add(1) if ranked {{ var(sess.begun) -m found }} {{ date(0,ms),sub(sess.begun) lt {1} }}
  http-request set-var(txn.source) src if ranked
  http-request set-src {2},ipmask(32,64) if ranked
  http-request set-var(txn.sent) src_inc_gpc0(clients) if ranked !asset or ranked {{ rand({3}) eq 0 }}
  http-request set-var(txn.rank) var(txn.rank),add(2) if ranked {{ src_gpc0_rate(clients) gt {4} }} {{ src_gpc0_rate(clients),mul({5}),div({6}),sub(txn.rate) gt 0 }}
  http-request set-src var(txn.source) if ranked
)",
                     RenderAssetAcl(), kVisitMs, config.trusted_proxies.empty() ? "src" : "var(txn.client)",
                     kAssetsCountedAsOne, kFloodLeast, kFloodShare, kFloodSeconds);
}

std::string RenderRankAcls() {
  return fmt::format(R"({}  acl begun var(txn.rank),and(1) eq 1
  acl floods var(txn.rank),and(2) eq 2
  acl timed var(txn.rank) -m int ge 4
)",
                     RenderAssetAcl());
}

}  // namespace hs
