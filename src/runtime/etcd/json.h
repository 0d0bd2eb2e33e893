// Answers of etcd's JSON gateway. Boost.JSON reads them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace hs::etcd {

// The scalars of a document by their path, such as "responses.0.response_range.count". Strings are without their quotes.
class FlatJson {
 public:
  // Nothing: it is not one whole JSON object.
  static std::optional<FlatJson> Parse(std::string_view text);

  // Empty: there is none. The gateway leaves out what is empty, zero or false.
  std::string_view Text(std::string_view path) const;
  std::uint64_t Number(std::string_view path) const;
  // Of a field with base64; nothing: it has something else.
  std::optional<std::string> Bytes(std::string_view path) const;

 private:
  std::map<std::string, std::string, std::less<>> scalars_;
};

}  // namespace hs::etcd
