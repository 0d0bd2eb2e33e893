#include "app/cli/stacks/origin_query.h"

#include <algorithm>
#include <chrono>
#include <vector>

#include "app/cli/context.h"
#include "app/cli/words.h"
#include "base/encoding.h"
#include "runtime/os/run.h"

namespace hs {
namespace {

constexpr std::chrono::seconds kGitTimeMax{5};

// The first line that git prints; empty where it fails.
std::string AskGit(const std::filesystem::path& directory, std::vector<std::string> words) {
  words.insert(words.begin(), {"git", "-C", directory.string()});
  const auto reply = hs::Run(words, {.timeout = kGitTimeMax});
  return reply && reply->exit_code == 0 ? reply->out.substr(0, reply->out.find('\n')) : "";
}

// OWNER/NAME is the same in a repository's addresses for HTTPS and SSH, and holds no password.
std::string OwnerAndName(std::string url) {
  while (url.ends_with('/')) url.pop_back();
  if (url.ends_with(".git")) url.resize(url.size() - 4);
  if (const std::size_t at = url.rfind('@'); at != std::string::npos) url.erase(0, at + 1);
  std::ranges::replace(url, ':', '/');
  const std::size_t last = url.rfind('/');
  return last == std::string::npos || last == 0 ? url : url.substr(url.rfind('/', last - 1) + 1);
}

}  // namespace

std::string OriginQuery(const std::filesystem::path& directory, bool named_by_folder) {
  std::string query = named_by_folder ? "?named_by_folder=1" : "?named_by_folder=0";
  const auto add = [&](const char* key, std::string value) {
    std::erase_if(value, [](unsigned char c) { return c < ' ' || c == 0x7f; });
    if (!value.empty()) query += std::string("&") + key + "=" + PercentEncoded(value);
  };
  std::error_code unknown;
  add("directory", std::filesystem::weakly_canonical(directory, unknown).string());
  const std::string shallow = AskGit(directory, {"rev-parse", "--is-shallow-repository"});
  // A folder that merely lies below a repository, such as a home directory under git, is no part of it.
  if (shallow.empty() || AskGit(directory, {"ls-files", "--", "*.yaml", "*.yml"}).empty()) return query;
  if (shallow == "false")
    add("root_commit", AskGit(directory, {"rev-list", "--max-parents=0", "--first-parent", "HEAD"}));
  add("remote", OwnerAndName(AskGit(directory, {"config", "--get", "remote.origin.url"})));
  add("path", AskGit(directory, {"rev-parse", "--show-prefix"}));
  return query;
}

}  // namespace hs
