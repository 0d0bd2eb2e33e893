#include "runtime/etcd/json.h"

#include <boost/json.hpp>

#include "base/encoding.h"
#include "base/text.h"

namespace hs::etcd {
namespace {

template <typename Scalars>
void Flatten(const boost::json::value& value, const std::string& path, Scalars& scalars) {
  const std::string prefix = path.empty() ? "" : path + ".";
  if (const auto* object = value.if_object()) {
    for (const auto& field : *object) Flatten(field.value(), prefix + field.key_c_str(), scalars);
  } else if (const auto* list = value.if_array()) {
    for (std::size_t i = 0; i < list->size(); ++i) Flatten((*list)[i], prefix + std::to_string(i), scalars);
  } else {
    scalars[path] = value.is_string() ? value.get_string().c_str() : boost::json::serialize(value);
  }
}

}  // namespace

std::optional<FlatJson> FlatJson::Parse(std::string_view text) {
  boost::system::error_code code;
  const boost::json::value value = boost::json::parse({text.data(), text.size()}, code);
  if (code || !value.is_object()) return std::nullopt;
  FlatJson json;
  Flatten(value, "", json.scalars_);
  return json;
}

std::string_view FlatJson::Text(std::string_view path) const {
  const auto found = scalars_.find(path);
  return found == scalars_.end() ? std::string_view() : found->second;
}

std::uint64_t FlatJson::Number(std::string_view path) const {
  return ParseInteger<std::uint64_t>(Text(path)).value_or(0);
}

std::optional<std::string> FlatJson::Bytes(std::string_view path) const { return ParseBase64(Text(path)); }

}  // namespace hs::etcd
