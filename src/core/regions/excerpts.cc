#include "core/regions/excerpts.h"

#include <algorithm>

#include "core/model/format.h"

namespace hs {

bool DropsExcerpts(const Member& member) {
  return IsPresent(member.state) && FormatOfVersion(member.meta->version) <= kFormatThird;
}

bool ExcerptsArrive(const MemberTable& members) {
  return std::ranges::none_of(members, [](const auto& entry) { return DropsExcerpts(entry.second); });
}

std::vector<ReportExcerpt> ExcerptsOf(const MemberTable& region, const NodeReports& reports) {
  std::vector<ReportExcerpt> excerpts;
  for (const auto& [id, seen] : reports) {
    const Member* member = region.Find(id);
    const NodeReport part{.mirrors = seen.report->mirrors, .engines = seen.report->engines};
    if (member == nullptr || !IsPresent(member->state) || part == NodeReport{}) continue;
    auto equal = std::ranges::find(excerpts, part, &ReportExcerpt::report);
    if (equal == excerpts.end()) equal = excerpts.insert(equal, {{}, part});
    equal->boxes.push_back(id);
  }
  return excerpts;
}

std::map<NodeId, const NodeReport*> ExcerptsByBox(std::span<const RegionReport* const> summaries) {
  std::map<NodeId, const NodeReport*> by_box;
  for (const RegionReport* summary : summaries) {
    for (const ReportExcerpt& excerpt : summary->excerpts) {
      for (const NodeId& box : excerpt.boxes) by_box.emplace(box, &excerpt.report);
    }
  }
  return by_box;
}

}  // namespace hs
