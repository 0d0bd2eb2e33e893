#include "core/node/document_sync.h"

#include "core/intent/keys.h"

namespace hs {
namespace {

constexpr Duration kIntentPatience = 30s;

}  // namespace

bool DocumentSync::HeardSame(const std::function<bool()>& vouches) const {
  if (lost_ && documents_.empty()) return false;
  return !newcomer_ || vouches();
}

bool DocumentSync::Agree() {
  newcomer_ = false;
  known_ = true;
  return !std::exchange(agreed_, true);
}

bool DocumentSync::ActsAlone(Time now) const {
  return now - started_ > kIntentPatience && !LacksWhatWasAsked();
}

bool DocumentSync::LacksWhatWasAsked() const {
  if (lost_ && wanted_.asked().empty()) return true;
  return newcomer_ && DocumentsUnder(documents_, "stack/").empty();
}

}  // namespace hs
