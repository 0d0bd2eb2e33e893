#include "api/data/backing_trouble.h"

#include <algorithm>
#include <map>
#include <string>

#include "core/data/store_address.h"
#include "core/intent/keys.h"
#include "core/model/notes.h"

namespace hs {

std::vector<NodesSaying> BackingTroubles(const NodeView& view) {
  const auto set = std::ranges::find(view.documents, SecretKey(kBackingSecret), &Document::key);
  if (set == view.documents.end() || set->IsTombstone()) return {};
  std::map<std::string, std::string> newest;  // by box
  for (const auto& record : view.events) {
    const auto* event = record == nullptr ? nullptr : std::get_if<Event>(record.get());
    if (event != nullptr && event->kind.starts_with("object.store-"))
      newest[event->subject] = event->kind == "object.store-failed" ? event->cause : "";
  }
  std::map<std::string, std::vector<std::string>> by_words;
  for (const auto& [box, words] : newest) {
    const auto member = std::ranges::find_if(
        view.members, [&](const Member& each) { return IsPresent(each.state) && each.meta->name == box; });
    if (!words.empty() && member != view.members.end()) by_words[words].push_back(box);
  }
  std::vector<NodesSaying> troubles;
  for (auto& [words, boxes] : by_words) troubles.push_back({words, std::move(boxes)});
  return troubles;
}

}  // namespace hs
