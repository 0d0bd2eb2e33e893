// Writes the route table as an OpenAPI document.
#include "api/json.h"
#include "api/routes.h"
#include "api/url_parts.h"
#include "base/text.h"

namespace hs {

std::string OpenApiText() {
  json::object paths;
  for (const auto& row : RouteTable()) {
    json::array parameters;
    for (const auto part : Split(row.pattern, '/')) {
      if (!IsPatternName(part)) continue;
      parameters.push_back(json::object{{"name", JsonText(part.substr(1, part.size() - 2))},
                                        {"in", "path"},
                                        {"required", true},
                                        {"schema", json::object{{"type", "string"}}}});
    }
    for (const auto& option : row.query) {
      parameters.push_back(json::object{{"name", JsonText(option.name)},
                                        {"in", "query"},
                                        {"description", JsonText(option.meaning)},
                                        {"schema", json::object{{"type", "string"}}}});
    }
    json::object operation{
        {"summary", JsonText(row.summary)},
        {"parameters", std::move(parameters)},
        {"responses", json::object{{"200", json::object{{"description", "done"}}},
                                   {"default", json::object{{"description", "an error"}}}}}};
    if (row.access == Access::kPublic) {
      operation["security"] = json::array{};
    } else {
      operation["x-role"] = JsonText(ToString(row.access));  // the least that a token needs
    }
    if (!row.body.empty())
      operation["requestBody"] =
          json::object{{"description", JsonText(row.body)}, {"content", json::object{}}};
    std::string method = Text(row.method);
    for (auto& c : method) c = static_cast<char>(c - 'A' + 'a');
    auto& path = paths[JsonText(row.pattern)];
    if (!path.is_object()) path = json::object{};
    path.get_object()[method] = std::move(operation);
  }
  const json::object bearer{{"type", "http"}, {"scheme", "bearer"}};
  return json::serialize(
      json::object{{"openapi", "3.1.0"},
                   {"info", json::object{{"title", "Homeostat"}, {"version", "1"}}},
                   {"components", json::object{{"securitySchemes", json::object{{"token", bearer}}}}},
                   {"security", json::array{json::object{{"token", json::array{}}}}},
                   {"paths", std::move(paths)}});
}

}  // namespace hs
