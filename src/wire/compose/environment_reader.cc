// `environment` and `env_file`. What `environment` says goes first, whichever stands first.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "wire/compose/draft.h"
#include "wire/names.h"

namespace hs::compose {
namespace {

// True, 022, 1.10, 0x1f, 1e3, 1_000, +1, 2024-01-31: without quotes Compose passes on true, 18, 1.1, and so on.
bool ComposeRewrites(const YamlNode& node) {
  std::string_view text = node.text;
  if (node.quoted || text.empty()) return false;
  if (text == "True" || text == "TRUE" || text == "False" || text == "FALSE") return true;
  const auto only = [&](std::string_view set) {
    return text.find_first_not_of(set) == std::string_view::npos;
  };
  const auto count = [&](char c) { return std::ranges::count(text, c); };
  if (text.size() == 10 && text[4] == '-' && text[7] == '-' && only("0123456789-")) return true;
  const bool plus = text[0] == '+';
  if (plus || text[0] == '-') text.remove_prefix(1);
  if (text.starts_with("0x") && text.size() > 2) return count('x') == 1 && only("x0123456789abcdefABCDEF");
  if (text.find_first_of("0123456789") > 1 || !only("0123456789._eE") || count('.') > 1) return false;
  const auto exponents = count('e') + count('E');
  if (exponents > 0) return exponents == 1 && text.find_first_of("eE") > 0 && text.back() <= '9';
  const bool padded = (text.size() > 1 && text[0] == '0' && text[1] != '.') || text[0] == '.';
  return plus || padded || count('_') > 0 || text.size() > 19 ||
         (count('.') == 1 && (text.back() == '0' || text.back() == '.'));
}

struct EnvFile {
  Spot spot;
  std::string written{};
  std::string path{};
  bool required = true;
  bool raw = false;
};

class EnvironmentReader {
 public:
  explicit EnvironmentReader(Draft& draft) : draft_(draft), reader_(draft.reader) {}

  void Environment(const Spot& spot) {
    for (KeyValue& variable : reader_.KeyValues(spot)) {
      const Spot& at = variable.spot;
      if (!IsVariableName(variable.key)) {
        reader_.Problem(at, "is not a variable's name");
        continue;
      }
      if (!draft_.container && IsRuntimeVariable(variable.key)) {
        reader_.Problem(at, "is set by homeostat for each replica");
        continue;
      }
      if (!variable.value) {
        // A name alone passes the caller's variable on, if there is one.
        const Variables& callers = reader_.VariablesOf(at);
        const auto found = callers.find(variable.key);
        if (found == callers.end()) {
          reader_.WarnOfOne(
              at,
              "the variable has no value and is not set in the shell or in .env, so the service "
              "does not get it",
              "no value " + variable.key, "no value", variable.key);
          draft_.unset_variables.push_back(variable.key);
          draft_.variables.erase(variable.key);
          std::erase_if(draft_.templates, [&](const auto& entry) { return entry.first == variable.key; });
          continue;
        }
        variable.value = found->second;
      }
      if (draft_.container && ComposeRewrites(*at.node))
        reader_.Warn(at,
                     "is passed on as it is written, while Compose reads it as a number, a boolean or a date "
                     "and reformats it; put it in quotes");
      std::erase(draft_.unset_variables, variable.key);
      if (draft_.container && variable.value->find("{{") != std::string::npos)
        draft_.templates.emplace_back(variable.key, at);
      if (draft_.variables.contains(variable.key)) {
        if (!draft_.container) reader_.Problem(at, "the variable is set twice");
        if (draft_.container) reader_.Warn(at, "the variable is set twice; the last value is used");
      }
      draft_.variables[variable.key] = std::move(*variable.value);
    }
  }

  // A `$NAME` in a file is the project's variable, else that of `environment`, else that of the files so far.
  void Files(const Spot& spot) {
    Variables outer = *reader_.files().front().variables;
    outer.insert(draft_.variables.begin(), draft_.variables.end());
    Variables variables;
    for (const EnvFile& file : Named(spot)) {
      const std::string& path = file.path;
      if (const auto text = reader_.ReadFile(path)) {
        reader_.ReadVariables(file.spot, {*text, path}, outer, variables, file.raw);
      } else if (file.required || reader_.Look(path) != PathKind::kMissing) {
        if (path != "/dev/null")
          reader_.Missing(file.spot, path, text.error().message + ", so its variables are missing");
      }
    }
    for (const std::string& name : draft_.unset_variables) variables.erase(name);
    if (!draft_.container)
      std::erase_if(variables, [](const auto& entry) { return IsRuntimeVariable(entry.first); });
    draft_.variables.merge(variables);
  }

 private:
  // A path, or a list of paths and of {path, required, format}. A file that is named again keeps its first place.
  std::vector<EnvFile> Named(const Spot& spot) {
    std::vector<EnvFile> files;
    for (const Spot& entry :
         spot.node->kind == YamlNode::Kind::kList ? reader_.List(spot) : std::vector{spot}) {
      EnvFile file = Entry(entry);
      if (file.written.empty()) continue;
      file.path = reader_.PathAt(entry, file.written);
      // For Compose ./a.env and a.env are two files, unless `extends` or `include` has brought them.
      if (!reader_.FileOf(entry).given) file.written = file.path;
      const auto known = std::ranges::find(files, file.written, &EnvFile::written);
      if (known == files.end()) {
        files.push_back(std::move(file));
      } else {
        *known = std::move(file);
      }
    }
    return files;
  }

  EnvFile Entry(const Spot& spot) {
    EnvFile file{.spot = spot};
    const Reader::Handler handlers[] = {
        {"path", [&](const Spot& at) { Set(reader_.NonEmpty(at), file.written); }},
        {"required", [&](const Spot& at) { Set(reader_.Bool(at), file.required); }},
        {"format",
         [&](const Spot& at) {
           const std::string format = reader_.Text(at).value_or("");
           file.raw = format == "raw";
           if (!file.raw && !format.empty())
             reader_.Warn(at, "has no effect: the only supported format is `raw`");
         }},
    };
    if (spot.node->kind == YamlNode::Kind::kMap) {
      reader_.Keys(spot, handlers);
    } else {
      Set(reader_.NonEmpty(spot), file.written);
    }
    return file;
  }

  Draft& draft_;
  Reader& reader_;
};

}  // namespace

KeyTable EnvironmentKeys(Draft& draft) {
  return {{"environment", [&draft](const Spot& at) { EnvironmentReader(draft).Environment(at); }},
          {"env_file", [&draft](const Spot& at) { draft.env_file = at; }}};
}

void FinishEnvironment(Draft& draft) {
  if (draft.env_file) EnvironmentReader(draft).Files(*draft.env_file);
}

}  // namespace hs::compose
