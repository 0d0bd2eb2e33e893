// Small helpers over Boost.JSON, for .cc files only: its headers are slow to compile.
#pragma once

#include <boost/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "core/model/event.h"
#include "core/model/plan.h"

namespace hs {

namespace json = boost::json;

inline std::string Text(std::string_view text) { return std::string(text); }
inline json::string JsonText(std::string_view text) { return json::string(text.data(), text.size()); }

// Text of unknown origin may hold bytes that are no UTF-8, which JSON cannot carry: they become U+FFFD.
json::string SafeText(std::string_view text);

json::array JsonTexts(const std::vector<std::string>& texts);
json::array SafeTexts(const std::vector<std::string>& texts);
// Empty where the member is absent or no text.
std::string TextMember(const json::object& object, const char* key);

json::object EventJson(const Event& event);
json::array ShortagesJson(const std::vector<Shortage>& shortages);

// Sets "code", unless there is none.
void AddCode(json::object& object, ReasonCode code);

}  // namespace hs
