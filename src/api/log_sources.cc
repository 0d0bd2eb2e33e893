#include "api/log_sources.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "api/ended_runs.h"
#include "api/find.h"
#include "core/model/format.h"

namespace hs {
namespace {

constexpr std::size_t kLogNamesBytesMax = 12'000;  // they travel in a request's header
constexpr Format kFormatWithLogParts = 3;

std::vector<std::string> CommaParts(const std::string& words) {
  std::vector<std::string> parts(1);
  for (const char c : words) {
    if (c == ',') {
      parts.emplace_back();
    } else {
      parts.back() += c;
    }
  }
  return parts;
}

// The services of all kept revisions, except names that another stack has now. An empty `stack` means all stacks.
std::set<std::string> ServicesEverOf(const NodeView& view, std::string_view stack) {
  std::set<std::string> names;
  for (const Document& document : view.documents) {
    const auto* revision = std::get_if<StackSpec>(&document.body);
    if (revision == nullptr || (!stack.empty() && revision->name != stack)) continue;
    for (const ServiceSpec& service : revision->services) names.insert(service.name);
  }
  for (const DesiredService& service : view.services) {
    if (stack.empty() || service.stack == stack) {
      names.insert(service.spec.name);
    } else {
      names.erase(service.spec.name);
    }
  }
  return names;
}

std::vector<LogSource> LogSourcesOf(const NodeView& view, const std::vector<std::string>& names) {
  std::vector<LogSource> sources = EndedRuns(view, names);
  for (const ReplicaRow& row : ReplicasOf(view)) {
    std::string name = ReplicaName(row.status->service, row.status->id);
    if (std::ranges::binary_search(names, row.status->service) || std::ranges::binary_search(names, name))
      sources.push_back({row.node, row.status->id, std::move(name)});
  }
  return sources;
}

// Adds what `word` means to the command's names. False: it means nothing.
bool AddLogNames(const NodeView& view, const std::string& word, ReadLogsCommand& command) {
  std::string name = ServiceMeant(view, word);
  if (FindService(view, name) == nullptr) {
    const std::string stack = word.substr(0, word.size() - (word.ends_with('/') ? 1 : 0));
    if (FindStack(view, stack) != nullptr) {
      for (const std::string& service : ServicesEverOf(view, stack)) command.names.push_back(service);
      return true;
    }
    if (!ServicesEverOf(view, "").contains(name) && LogSourcesOf(view, {name}).empty()) {
      const auto is_plain = [](char c) {
        return c > ' ' && std::string_view("%&+#/").find(c) == std::string_view::npos;
      };
      if (ServiceOfReplica(name).empty() || !std::ranges::all_of(name, is_plain)) return false;
      command.unsure.push_back(name);
    }
  }
  command.names.push_back(std::move(name));
  return true;
}

void ChooseLogBoxes(const NodeView& view, ReadLogsCommand& command) {
  std::set<NodeId> named;
  std::set<std::string> replicas;
  for (const LogSource& source : command.sources) {
    named.insert(source.node);
    replicas.insert(source.name);
  }
  const bool anywhere = !std::ranges::includes(replicas, command.names);
  std::size_t spare = kLogBoxesMax - std::min(kLogBoxesMax, named.size());
  for (const Member& member : view.members) {
    const bool present = IsPresent(member.state);
    if (!named.contains(member.id)) {
      if (!anywhere || member.state == MemberState::kLeft || (!present && IsRemoved(view, member.id)))
        continue;
      if (spare == 0) {
        ++command.boxes_left_out;
        continue;
      }
      --spare;
    }
    const bool old = member.id != view.self && FormatOfVersion(member.meta->version) < kFormatWithLogParts;
    command.boxes.push_back({member.id, NodeName(view, member.id), present, old ? member.meta->version : ""});
  }
}

}  // namespace

ApiResponse NoSuchLogs(const std::string& word) {
  return ErrorResponse(
      404,
      fmt::format("no service or replica '{}', and no such stack; homeostat ls and homeostat ps show them",
                  word));
}

ApiResult FindLogSources(const NodeView& view, const std::string& words, ReadLogsCommand command) {
  for (const std::string& word : CommaParts(words)) {
    if (command.part) {
      command.names.push_back(word);  // the box that asks may know a service that has not arrived here
    } else if (!AddLogNames(view, word, command)) {
      return NoSuchLogs(word);
    }
  }
  std::ranges::sort(command.names);
  command.names.erase(std::unique(command.names.begin(), command.names.end()), command.names.end());
  std::size_t bytes = 0;
  for (const std::string& name : command.names) bytes += name.size() + 1;
  if (bytes > kLogNamesBytesMax)
    return ErrorResponse(
        400, fmt::format("{} services are too many for one request; name fewer", command.names.size()));
  command.sources = LogSourcesOf(view, command.names);
  if (!command.part) ChooseLogBoxes(view, command);
  return command;
}

}  // namespace hs
