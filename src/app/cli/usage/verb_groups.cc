#include "app/cli/usage/verb_groups.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <sstream>
#include <string>

namespace hs {
namespace {

struct VerbGroup {
  std::string_view title;
  const char* verbs;  // in their order; those that the program lacks are skipped
};

constexpr VerbGroup kVerbGroups[] = {
    {"Every day", "deploy status ls ps logs exec why"},
    {"Change what runs", "plan restart scale stop start rollback hold maintenance history rm"},
    {"Look closer", "top dashboard incidents events inspect report"},
    {"Run commands and jobs", "run cp port-forward jobs"},
    {"Data, secrets and images", "volume backup recover secret data image registry"},
    {"Compose files", "config convert"},
    {"Boxes", "up nodes doctor drain leave upgrade address pool size"},
    {"Access, limits and alerts", "context token audit quota notify"},
    {"This program", "sim completion version help"},
};

class GroupedHelp : public CLI::Formatter {
 public:
  std::string make_subcommands(const CLI::App* app, CLI::AppFormatMode) const override {
    auto left = app->get_subcommands([](const CLI::App* verb) { return !verb->get_group().empty(); });
    std::string out = "\nSubcommands:\n";
    for (const VerbGroup& group : kVerbGroups) {
      std::string lines;
      std::istringstream names(group.verbs);
      for (std::string name; names >> name;) {
        const auto verb = std::ranges::find(left, name, &CLI::App::get_name);
        if (verb == left.end()) continue;
        lines += Line(**verb);
        left.erase(verb);
      }
      if (!lines.empty()) out += fmt::format("\n{}\n{}", group.title, lines);
    }
    if (!left.empty()) out += fmt::format("\n{}\n", kUngroupedVerbs);
    for (const CLI::App* verb : left) out += Line(*verb);
    return out;
  }

 private:
  static std::string Line(const CLI::App& verb) {
    const std::string text = verb.get_description();
    return fmt::format("  {:<13} {}\n", verb.get_name(), text.substr(0, text.find('\n')));
  }
};

}  // namespace

void GroupVerbs(CLI::App& app) { app.formatter(std::make_shared<GroupedHelp>()); }

}  // namespace hs
