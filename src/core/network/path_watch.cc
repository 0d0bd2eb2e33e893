#include "core/network/path_watch.h"

#include <utility>

namespace hs {
namespace {

constexpr int kPathFailuresMin = 3;
constexpr std::size_t kFailingPathsMax = 4;  // A box that has this many needs no search for more.

}  // namespace

std::vector<BoxPath> PathWatch::BeginRound(const std::set<BoxPath>& used) {
  std::erase_if(failures_, [&](const auto& entry) { return !used.contains(entry.first); });
  std::vector<BoxPath> due, others;
  for (const BoxPath& path : used)
    (path.box == NodeId{} || failures_.contains(path) ? due : others).push_back(path);
  if (!others.empty() && failures_.size() < kFailingPathsMax) due.push_back(others[round_++ % others.size()]);
  return due;
}

bool PathWatch::Record(const BoxPath& path, PathResult result) {
  if (result == PathResult::kWorks) failures_.erase(path);
  if (result == PathResult::kWorks || result == PathResult::kNotTried) return false;
  Failures& failures = failures_[path];
  failures.repeats = std::exchange(failures.last, result) == result ? failures.repeats + 1 : 1;
  if (failures.repeats == kPathFailuresMin) failures.result = result;
  if (failures.count == kPathFailuresMin) return false;
  failures.result = result;
  return ++failures.count == kPathFailuresMin;
}

std::map<BoxPath, PathResult> PathWatch::Broken() const {
  std::map<BoxPath, PathResult> broken;
  for (const auto& [path, failures] : failures_)
    if (failures.count == kPathFailuresMin) broken[path] = failures.result;
  return broken;
}

std::string BrokenPathText(BoxPath::Kind kind, PathResult result, const std::string& box,
                           std::uint16_t port) {
  const auto cause = [&](const std::string& proxy) {
    const std::string at = "TCP port " + std::to_string(port);
    if (result == PathResult::kHangs) return proxy + " accepts connections, but does not answer";
    if (result == PathResult::kRefused)
      return at + " refuses connections. Either " + proxy + " is not running, or a firewall rejects them";
    return "connections to " + at + " get no answer. Allow that port in the firewall";
  };
  switch (kind) {
    case BoxPath::Kind::kLookup:
      return std::string("its containers cannot look up names: homeostat-resolver ") +
             (result == PathResult::kRefused ? "is not running. If this lasts, install Homeostat again"
                                             : "does not answer. If this lasts, reboot the box");
    case BoxPath::Kind::kCall:
      return "its containers cannot call services through this box's proxy: " + cause("HAProxy");
    case BoxPath::Kind::kProxy:
      return "its containers cannot call services through the proxy on " + box + ": " +
             cause("HAProxy on " + box);
    case BoxPath::Kind::kPacket:
      break;
  }
  return "its containers cannot reach the IP addresses of containers on " + box +
         ", although the tunnel between the boxes works. Check both boxes for a firewall or routing rule "
         "that drops forwarded packets. The probe uses port 9";
}

}  // namespace hs
