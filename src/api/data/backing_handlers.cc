// The store behind the cluster (`data backing`): its address and keys are a sealed document. How far it is, the data
// programs know.
#include <algorithm>

#include "api/handlers.h"
#include "api/json.h"
#include "core/data/store_address.h"
#include "core/intent/keys.h"

namespace hs {
namespace {

bool IsThere(const NodeView& view, std::string_view name) {
  const auto found = std::ranges::find(view.documents, SecretKey(name), &Document::key);
  return found != view.documents.end() && !found->IsTombstone();
}

ApiResponse NoBacking() {
  return ErrorResponse(404,
                       "objects are kept in no store: homeostat data backing s3://BUCKET/PREFIX --keys FILE");
}

}  // namespace

ApiResult PutBacking(const RouteCall& call) {
  json::error_code code;
  const json::value body = json::parse(call.request.body, code);
  const auto* object = code ? nullptr : body.if_object();
  std::string place, keys;
  for (const auto& [key, value] : object == nullptr ? json::object() : *object) {
    if ((key != "place" && key != "keys") || !value.is_string())
      return ErrorResponse(400, "unknown key " + Text(key));
    (key == "place" ? place : keys) = Text(value.get_string());
  }
  if (const auto address = ReadStoreAddress(place); !address) return ErrorResponse(address.error());
  if (const auto read = ReadStoreKeys(keys); !read) return ErrorResponse(read.error());
  WriteCommand command;
  if (IsThere(call.view, kBackingEnds))
    command.documents.emplace_back(SecretKey(kBackingEnds), std::monostate{});
  command.documents.emplace_back(SecretKey(kBackingSecret),
                                 SecretDoc{std::string(kBackingSecret), place + "\n" + keys, {}});
  command.note = "all objects are kept in " + place + "; homeostat data backing  shows how far it is";
  return command;
}

ApiResult PostBackingEnd(const RouteCall& call) {
  if (!IsThere(call.view, kBackingSecret)) return NoBacking();
  SecretDoc mark{std::string(kBackingEnds), "yes", {}};
  mark.mark.bytes[0] = 1;  // it need not be sealed
  WriteCommand command;
  command.documents.emplace_back(SecretKey(kBackingEnds), std::move(mark));
  command.note = "all objects come back to the boxes";
  return command;
}

ApiResult DeleteBacking(const RouteCall& call) {
  if (!IsThere(call.view, kBackingSecret)) return NoBacking();
  WriteCommand command;
  if (IsThere(call.view, kBackingEnds))
    command.documents.emplace_back(SecretKey(kBackingEnds), std::monostate{});
  command.documents.emplace_back(SecretKey(kBackingSecret), std::monostate{});
  command.note = "objects are kept on the boxes alone";
  return command;
}

}  // namespace hs
