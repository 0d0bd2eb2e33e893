#include "runtime/container/users.h"

#include <errno.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sstream>

#include "base/text.h"
#include "runtime/container/stacked_tree.h"

namespace hs {
namespace {

constexpr std::size_t kFileMax = 4 << 20;

using Rows = std::vector<std::vector<std::string>>;

// The file as the container sees it; empty where it has none.
Result<std::string> ReadInLayers(const std::vector<std::filesystem::path>& layers, const char* name) {
  const auto found = FindInLayers(layers, name, StackedLinks::kFollowed);
  if (!found) return std::unexpected(found.error());
  std::string text;
  if (!*found || !S_ISREG((*found)->info.st_mode)) return text;
  const Fd file(open((*found)->ProcPath().c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  char chunk[16384];
  ssize_t got = file ? 1 : -1;
  while (got > 0 && text.size() < kFileMax && (got = read(file.get(), chunk, sizeof chunk)) > 0)
    text.append(chunk, static_cast<std::size_t>(got));
  if (got < 0) return Fail(Reaction::kRetryLater, fmt::format("the image's /{}: {}", name, strerror(errno)));
  return text;
}

// Of /etc/passwd or /etc/group.
Rows RowsOf(const std::string& text, std::size_t fields) {
  Rows rows;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    std::vector<std::string> row;
    std::istringstream parts(line);
    for (std::string part; std::getline(parts, part, ':');) row.push_back(part);
    if (row.size() >= fields) rows.push_back(std::move(row));
  }
  return rows;
}

// The row whose name or number is `word`; names go first.
const std::vector<std::string>* Find(const Rows& rows, const std::string& word) {
  for (const auto& row : rows) {
    if (row[0] == word) return &row;
  }
  for (const auto& row : rows) {
    if (row[2] == word) return &row;
  }
  return nullptr;
}

Result<gid_t> GroupOf(const Rows& groups, const std::string& word) {
  if (const auto* row = Find(groups, word)) return ParseInteger<std::uint32_t>((*row)[2]).value_or(0);
  if (const auto number = ParseInteger<std::uint32_t>(word)) return *number;
  return BadInput(fmt::format("group {}: the image has no such group in /etc/group", word));
}

}  // namespace

Result<ContainerUser> UserOf(const std::vector<std::filesystem::path>& layers, const std::string& user,
                             const std::vector<std::string>& groups) {
  const auto passwd = ReadInLayers(layers, "etc/passwd");
  if (!passwd) return std::unexpected(passwd.error());
  const auto group_file = ReadInLayers(layers, "etc/group");
  if (!group_file) return std::unexpected(group_file.error());
  const Rows people = RowsOf(*passwd, 6);
  const Rows group_rows = RowsOf(*group_file, 3);
  const std::size_t colon = user.find(':');
  const std::string name = user.empty() || colon == 0 ? "0" : user.substr(0, colon);
  ContainerUser result;
  std::string login;
  if (const auto* row = Find(people, name)) {
    login = (*row)[0];
    result.uid = ParseInteger<std::uint32_t>((*row)[2]).value_or(0);
    result.gid = ParseInteger<std::uint32_t>((*row)[3]).value_or(0);
    if (!(*row)[5].empty()) result.home = (*row)[5];
  } else if (const auto number = ParseInteger<std::uint32_t>(name)) {
    result.uid = *number;
  } else {
    return BadInput(fmt::format("user {}: the image has no such user in /etc/passwd", name));
  }
  if (colon != std::string::npos && colon + 1 < user.size()) {
    const auto group = GroupOf(group_rows, user.substr(colon + 1));
    if (!group) return std::unexpected(group.error());
    result.gid = *group;
  } else {
    for (const auto& row : group_rows) {
      std::istringstream members(row.size() > 3 ? row[3] : "");
      for (std::string member; std::getline(members, member, ',');) {
        if (member == login && !login.empty())
          result.groups.push_back(ParseInteger<std::uint32_t>(row[2]).value_or(0));
      }
    }
  }
  for (const std::string& word : groups) {
    const auto group = GroupOf(group_rows, word);
    if (!group) return std::unexpected(group.error());
    result.groups.push_back(*group);
  }
  return result;
}

}  // namespace hs
