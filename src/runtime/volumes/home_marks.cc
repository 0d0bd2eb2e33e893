#include "runtime/volumes/home_marks.h"

#include <fmt/format.h>

#include <fstream>
#include <system_error>

#include "runtime/os/files.h"
#include "runtime/process/replica_dir.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

std::string TextOf(const Stamp& stamp) {
  return fmt::format("{} {} {}\n", stamp.wall_ms, stamp.logical, stamp.node.Hex());
}

bool HasMark(const fs::path& mark, const Stamp& stamp) {
  return ReadFile(mark).value_or("") == TextOf(stamp);
}

}  // namespace

void MarkHome(const fs::path& data_dir, const std::string& volume, const Stamp& stamp) {
  const fs::path mark = data_dir / "homes" / volume;
  std::error_code error;
  if (!fs::is_directory(data_dir / "volumes" / volume, error) || HasMark(mark, stamp)) return;
  fs::create_directories(mark.parent_path(), error);
  std::ofstream(mark, std::ios::trunc) << TextOf(stamp);
}

bool IsGone(const fs::path& data_dir, const std::string& volume, const Stamp& stamp) {
  std::error_code error;
  return !fs::exists(data_dir / "volumes" / volume, error) && HasMark(data_dir / "homes" / volume, stamp);
}

}  // namespace hs
