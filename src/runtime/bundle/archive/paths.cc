#include "base/text.h"
#include "runtime/bundle/archive/archive.h"

namespace hs::bundle {
namespace {

constexpr std::size_t kPathMax = 4000;

}  // namespace

bool IsInnerPath(std::string_view path) {
  if (path.empty() || path.ends_with('/') || path.size() > kPathMax) return false;
  while (!path.empty()) {
    const std::string_view part = TakeUpTo(path, '/');
    if (part.empty() || part == "." || part == ".." || part.size() > 255) return false;
  }
  return true;
}

bool LinkStaysInside(std::string_view path, std::string_view target) {
  if (target.empty() || target.starts_with('/') || target.size() > kPathMax) return false;
  int depth = 0;
  for (char c : path) depth += c == '/' ? 1 : 0;
  // Each ".." may only climb out of directories the link itself is in: then no other link can be in its way
  // up.
  bool descended = false;
  while (!target.empty()) {
    const std::string_view part = TakeUpTo(target, '/');
    if (part.empty() || part == ".") continue;
    if (part == "..") {
      if (descended || --depth < 0) return false;
    } else {
      descended = true;
    }
  }
  return true;
}

}  // namespace hs::bundle
