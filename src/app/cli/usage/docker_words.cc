#include "app/cli/usage/docker_words.h"

#include <algorithm>
#include <iterator>
#include <string_view>

namespace hs {
namespace {

struct Row {
  std::string_view typed;  // one or two words; two go before one
  std::string_view here;
};

constexpr Row kRows[] = {
    {"up -d", "deploy"},
    {"up --detach", "deploy"},
    {"up --build", "deploy"},
    {"down", "rm STACK"},
    {"kill", "stop SERVICE"},
    {"create", "deploy"},
    {"build", "deploy"},
    {"pull", "deploy"},
    {"push", "image push NAME"},
    {"load", "image push FILE"},
    {"images", "image ls"},
    {"login", "registry login HOST"},
    {"logout", "registry logout HOST"},
    {"stats", "top"},
    {"info", "status"},
    {"stack deploy", "deploy"},
    {"stack rm", "rm STACK"},
    {"stack ps", "ps"},
    {"stack", "ls"},
    {"service create", "deploy"},
    {"service update", "deploy"},
    {"service rollback", "rollback STACK"},
    {"service rm", "rm STACK"},
    {"service ps", "ps SERVICE"},
    {"service logs", "logs SERVICE"},
    {"service scale", "scale SERVICE=N"},
    {"service inspect", "inspect SERVICE"},
    {"service", "ls"},
    {"container", "ps"},
    {"node rm", "nodes rm NODE"},
    {"node ps", "ps"},
    {"node update", "drain NODE"},
    {"node inspect", "inspect NODE"},
    {"node", "nodes"},
    {"swarm init", "up"},
    {"swarm join", "up --join TOKEN"},
    {"swarm leave", "leave"},
    {"swarm", "token show"},
};

std::string_view Find(std::string_view typed) {
  const auto* row = std::ranges::find(kRows, typed, &Row::typed);
  return row == std::end(kRows) ? "" : row->here;
}

}  // namespace

std::string CommandHere(const std::vector<std::string>& words) {
  if (words.empty()) return {};
  const std::string two = words.size() > 1 ? words[0] + " " + words[1] : "";
  if (words[0] == "compose" || words[0] == "docker") {
    if (two.ends_with(" up")) return "homeostat deploy";
    const std::string here = CommandHere({words.begin() + 1, words.end()});
    return here.empty() && !two.empty() ? "homeostat " + words[1] : here;
  }
  std::string_view here = Find(two);
  if (here.empty()) here = Find(words[0]);
  return here.empty() ? "" : "homeostat " + std::string(here);
}

}  // namespace hs
