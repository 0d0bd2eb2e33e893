// Decides which of a box's network paths are probed next, and when a path counts as broken.
//
// A round probes the paths within the box, one path to another box in turn, and some that have failed. Its cost does not grow
// with the cluster. A path is broken after three failures in a row, so a restart of a helper or a lost packet raises nothing.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/time.h"

namespace hs {

inline constexpr Duration kPathProbePause = 4s;

struct BoxPath {
  enum class Kind : std::uint8_t {
    kLookup,  // from a container to the resolver
    kCall,    // from a container through a virtual address to this box's proxy
    kProxy,   // from this box to the proxy of `box`
    kPacket,  // from a container through the carrier to a container on `box`
  };
  Kind kind = Kind::kLookup;
  NodeId box{};
  friend auto operator<=>(const BoxPath&, const BoxPath&) = default;
};

enum class PathResult : std::uint8_t {
  kWorks,
  kNotTried,
  kRefused,
  kNoAnswer,
  kHangs,  // The kernel accepted the connection, but the program did not react.
};

class PathWatch {
 public:
  // `used` has the paths on which this box's containers depend. All others are forgotten.
  std::vector<BoxPath> BeginRound(const std::set<BoxPath>& used);
  // Returns true if the path has just become broken. The caller then repairs what it can.
  bool Record(const BoxPath& path, PathResult result);
  // Returns the broken paths, each with its last result that was seen three times in a row, or else the third.
  std::map<BoxPath, PathResult> Broken() const;

 private:
  struct Failures {
    int count = 0;
    PathResult result = PathResult::kWorks;
    PathResult last = PathResult::kWorks;
    int repeats = 0;  // of `last`, in a row
  };
  std::map<BoxPath, Failures> failures_;
  std::size_t round_ = 0;
};

// Returns what is wrong and what to do. `box` and `port` are the name of the other box and the port of its proxy.
std::string BrokenPathText(BoxPath::Kind kind, PathResult result, const std::string& box, std::uint16_t port);

}  // namespace hs
