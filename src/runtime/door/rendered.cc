#include "runtime/door/rendered.h"

#include "base/text.h"

namespace hs {

std::string ShapeOf(const std::string& rendered) {
  std::string shape;
  shape.reserve(rendered.size());
  for (std::string_view rest = rendered; !rest.empty();) {
    const std::string_view line = TakeUpTo(rest, '\n');
    if (!line.starts_with(kServerLine)) shape.append(line).push_back('\n');
  }
  return shape;
}

std::set<Endpoint> BindsOf(const std::string& rendered) {
  std::set<Endpoint> binds;
  for (std::string_view rest = rendered; !rest.empty();) {
    const std::string_view line = TakeUpTo(rest, '\n');
    if (!line.starts_with(kBindLine)) continue;
    std::string text(line.substr(line.find('@') + 1));
    text = text.substr(0, text.find(' '));
    if (const Result<Endpoint> endpoint = Endpoint::Parse(text)) binds.insert(*endpoint);
  }
  return binds;
}

std::set<std::string> BackendNamesOf(const std::string& rendered) {
  constexpr std::string_view kBackendLine = "backend ";
  std::set<std::string> names;
  for (std::string_view rest = rendered; !rest.empty();) {
    const std::string_view line = TakeUpTo(rest, '\n');
    if (line.starts_with(kBackendLine))
      names.emplace(line.substr(0, line.find(" from ")).substr(kBackendLine.size()));
  }
  return names;
}

}  // namespace hs
