#include "app/cli/settings_file.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <utility>

#include "base/text.h"

namespace hs {
namespace {

constexpr std::size_t kFileMax = 1 << 20;

// A '#' inside a word belongs to the value.
std::string WithoutComment(const std::string& line) {
  for (std::size_t at = line.find('#'); at != std::string::npos; at = line.find('#', at + 1)) {
    if (at == 0 || line[at - 1] == ' ' || line[at - 1] == '\t') return line.substr(0, at);
  }
  return line;
}

// The verb's own option of that name; those of all verbs are for commands that ask a node.
CLI::Option* FindOption(CLI::App& verb, const std::string& name) {
  if (name == "help" || name == "config") return nullptr;
  const auto named = verb.get_options([&](const CLI::Option* option) { return option->check_lname(name); });
  return named.empty() ? nullptr : named.front();
}

class Reader {
 public:
  Reader(std::string path, CLI::App& verb, FlagPlaces& places)
      : path_(std::move(path)), verb_(verb), places_(places) {}

  void TakeLine(int number, const std::string& line) {
    const std::string text(Trim(WithoutComment(line)));
    if (text.empty()) return;
    const std::size_t equals = text.find('=');
    const std::string name(Trim(text.substr(0, equals)));
    const std::string place = fmt::format("{}:{}: {}", path_, number, Printable(name));
    if (equals == std::string::npos || name.empty())
      return Complain(place, "is not a setting: write NAME = VALUE");
    CLI::Option* option = FindOption(verb_, name);
    if (option == nullptr) {
      return Complain(place, fmt::format("there is no such setting; 'homeostat help {}' lists them as flags",
                                         verb_.get_name()));
    }
    const std::string value(Trim(text.substr(equals + 1)));
    if (value.empty()) return Complain(place, "has no value; write one, or take the line out");
    if (!lines_.contains(option) && option->count() > 0) return;  // the command line has it
    if (std::exchange(values_[option], value) == value) return;   // a script has added its line again
    if (option->get_expected_max() <= 1 && lines_.contains(option))
      return Complain(place, fmt::format("is set already in line {}", lines_[option]));
    const bool is_switch = option->get_expected_max() == 0;
    if (is_switch && value != "yes" && value != "no") return Complain(place, "must be yes or no");
    lines_[option] = number;
    option->add_result(is_switch ? (value == "yes" ? "true" : "false") : value);
    places_.Add("--" + name, place);
  }

  std::vector<std::string> Finish() {
    for (const auto& [option, line] : lines_) {
      try {
        option->run_callback();
      } catch (const CLI::Error& error) {
        problems_.push_back(fmt::format("{}:{}: {}", path_, line, error.what()));
      }
    }
    return problems_;
  }

 private:
  static std::string Printable(std::string text) {
    for (char& c : text) c = static_cast<unsigned char>(c) < 0x20 || c == 0x7f ? '?' : c;
    constexpr std::size_t kShown = 64;
    return text.size() > kShown ? text.substr(0, kShown) + "..." : text;
  }

  void Complain(const std::string& place, const std::string& what) {
    problems_.push_back(place + ": " + what);
  }

  const std::string path_;
  CLI::App& verb_;
  FlagPlaces& places_;
  std::map<CLI::Option*, int> lines_;           // the last one of each
  std::map<CLI::Option*, std::string> values_;  // the same
  std::vector<std::string> problems_;
};

}  // namespace

std::string FlagPlaces::Of(const std::string& flag, std::size_t index) const {
  const auto found = places_.find(flag);
  return found == places_.end() || index >= found->second.size() ? flag : found->second[index];
}

std::vector<std::string> ReadSettings(const std::string& path, CLI::App& verb, FlagPlaces& places) {
  std::error_code ignored;
  std::ifstream file(path);
  if (!file || std::filesystem::is_directory(path, ignored))
    return {fmt::format("--config: cannot read {}", path)};
  std::string text(kFileMax, '\0');
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  text.resize(static_cast<std::size_t>(file.gcount()));
  if (text.size() == kFileMax)
    return {fmt::format("--config: {} is too large for a configuration file", path)};
  Reader reader(path, verb, places);
  std::istringstream lines(text);
  std::string line;
  for (int number = 1; std::getline(lines, line); ++number) reader.TakeLine(number, line);
  return reader.Finish();
}

}  // namespace hs
