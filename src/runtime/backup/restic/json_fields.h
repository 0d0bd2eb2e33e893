// Reads the fields of restic's JSON output. What is malformed or absent is null or empty.
#pragma once

#include <boost/json.hpp>
#include <string>
#include <string_view>

namespace hs {

inline boost::json::value ResticJson(std::string_view text) {
  boost::system::error_code malformed;  // the value is then null
  return boost::json::parse(text, malformed);
}

inline const boost::json::value* ResticField(const boost::json::value& row, const char* key) {
  return row.is_object() ? row.get_object().if_contains(key) : nullptr;
}

inline std::string ResticText(const boost::json::value& row, const char* key) {
  const boost::json::value* field = ResticField(row, key);
  return field != nullptr && field->is_string() ? std::string(field->get_string()) : "";
}

}  // namespace hs
