#include "core/worker/format_watch.h"

#include <string>
#include <utility>

namespace hs {

std::vector<Decision> FormatWatch::Look(const Documents& documents, const MemberTable& members) {
  format_ = FormatOf(documents);
  const std::set<NodeId> before = std::exchange(below_, MembersBelow(format_, members));
  std::vector<Decision> news;
  for (const NodeId& id : below_) {
    if (before.contains(id)) continue;
    const MemberMeta& meta = *members.at(id).meta;
    news.push_back({"member.outdated", meta.name,
                    "runs homeostat " + meta.version +
                        ", which is too old for the deployed configuration: upgrade it to " +
                        std::string(VersionOf(format_)) +
                        " or newer; until then it gets no work and no role"});
  }
  return news;
}

bool FormatWatch::Concerns(const Member* before, const Member& after) const {
  if (format_ == kFormatFirst) return false;
  return before == nullptr || IsPresent(before->state) != IsPresent(after.state) ||
         before->meta->version != after.meta->version;
}

}  // namespace hs
