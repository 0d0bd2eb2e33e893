// An nftables table that this agent has loaded, and the check that the kernel still has that content.
//
// The content is the table's flags, its chains and rules, and the elements of the sets that packets do not change.
// Blocks while nft runs. Not thread-safe.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"

namespace hs {

// Rises with every change of any nftables table.
std::optional<std::uint32_t> RulesGeneration();

class OwnTable {
 public:
  struct Element {
    std::string set, key, value;  // The last two are the kernel's bytes.
    friend auto operator<=>(const Element&, const Element&) = default;
  };

  // `rules` is input for `nft -f` that replaces the table `name` of the family ip, or inet with `both_families`.
  Result<void> Load(const std::string& name, const std::string& rules, bool both_families = false);
  // Records a change of elements that the kernel has accepted.
  void RecordChange(const std::vector<Element>& removed, const std::vector<Element>& added);
  // Returns false before the first Load, and after a failed one. Costs one netlink request while no table changes.
  bool IsIntact();
  const std::string& name() const { return name_; }
  // Returns why the last Load failed, in one line, or an empty string.
  const std::string& problem() const { return problem_; }

 private:
  struct Content {
    std::string structure;  // It is empty if the table is missing.
    std::set<Element> elements;
    friend bool operator==(const Content&, const Content&) = default;
  };
  Result<Content> Read() const;

  std::string name_;
  std::uint8_t family_ = 0;
  Content loaded_;
  std::optional<std::uint32_t> intact_at_;  // a generation
  std::string problem_;
};

}  // namespace hs
