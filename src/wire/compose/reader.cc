#include "wire/compose/reader.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <tuple>

#include "base/text.h"
#include "wire/compose/command_words.h"
#include "wire/compose/dotenv.h"
#include "wire/compose/own_keys.h"
#include "wire/names.h"

namespace hs::compose {
namespace {

constexpr std::size_t kProblemsShown = 20;
constexpr std::size_t kProblemsKept = 1000;

const char* KindName(const YamlNode& node) {
  switch (node.kind) {
    case YamlNode::Kind::kNull:
      return "nothing";
    case YamlNode::Kind::kScalar:
      return "text";
    case YamlNode::Kind::kList:
      return "a list";
    case YamlNode::Kind::kMap:
      return "a mapping";
  }
  return "?";
}

// What a person typed may be long or hold control characters: shown short and clean.
std::string Shown(std::string_view text) {
  std::string shown = CleanText(text, 80);
  for (char& c : shown) {
    if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f) c = ' ';
  }
  return shown.size() < text.size() ? shown + "..." : shown;
}

bool NamesWorkingDirectory(const YamlNode& node) {
  return node.text.starts_with("$PWD") || node.text.starts_with("${PWD") ||
         std::ranges::any_of(node.map,
                             [](const YamlEntry& entry) { return NamesWorkingDirectory(*entry.value); });
}

// Reads `text` as Compose does. What Compose refuses may have deployed with paired braces.
Result<std::string> Fill(std::string_view text, const std::map<std::string, std::string>& variables,
                         ReplicaNames names, std::vector<std::string>& unset) {
  if (auto filled = Interpolate(text, variables, names, unset)) return filled;
  unset.clear();
  return Interpolate(text, variables, names, unset, Braces::kPaired);
}

}  // namespace

const SourceFile& Reader::FileOf(const Spot& spot) const {
  return files_[static_cast<std::size_t>(spot.node->mark.file)];
}

std::string Reader::Format(Mark mark, std::string_view path, std::string_view what) const {
  return fmt::format("{}:{}:{}: {}{}{}", files_[static_cast<std::size_t>(mark.file)].name, mark.line,
                     mark.column, path, path.empty() ? "" : ": ", what);
}

void Reader::Problem(const Spot& spot, std::string_view why) {
  std::vector<std::string> unset;
  if (spot.node && spot.node->kind == YamlNode::Kind::kScalar) {
    const auto filled = Fill(spot.node->text, VariablesOf(spot), names_, unset);
    if (!filled) unset.clear();
  }
  if (unset.empty()) return Problem(spot.mark, spot.path, why);
  if (!missing_names_.insert("$" + unset.front()).second) return;
  const std::string what = fmt::format("{}, since the variable {} is not set", why, Shown(unset.front()));
  missing_.push_back({spot.mark, Format(spot.mark, spot.path, what)});
}

void Reader::Problem(Mark mark, std::string_view path, std::string_view why) {
  if (problems_.size() >= kProblemsKept) return;
  Note note{mark, Format(mark, path, why)};
  const SourceFile& file = files_[static_cast<std::size_t>(mark.file)];
  const auto suspect = std::ranges::find(file.suspects, mark.line, &Suspect::line);
  if (suspect != file.suspects.end()) note.text = suspect->Message(file.name);
  // A template that several services merge is read once for each.
  const auto same = [&](const Note& other) { return other.text == note.text; };
  if (std::ranges::none_of(problems_, same)) problems_.push_back(std::move(note));
}

void Reader::Warn(const Spot& spot, std::string_view what, std::string_view group) {
  const std::string key = spot.path.substr(spot.path.rfind('.') + 1);
  const auto [known, fresh] =
      groups_.emplace(group.empty() ? fmt::format("{} {}", key, what) : std::string(group), warnings_.size());
  if (!fresh) {
    ++warnings_[known->second].more;
  } else {
    warnings_.push_back({spot.mark, Format(spot.mark, spot.path, what)});
  }
}

void Reader::WarnOfOne(const Spot& spot, std::string_view what, std::string_view group, std::string_view kind,
                       std::string_view subject) {
  const std::size_t before = warnings_.size();
  Warn(spot, what, group);
  if (warnings_.size() == before) return;
  warnings_.back().kind = kind;
  warnings_.back().subject = Shown(subject);
}

void Reader::Missing(const Spot& spot, std::string_view path, std::string_view why) {
  if (missing_names_.emplace(path).second)
    missing_.push_back({spot.mark, Format(spot.mark, spot.path, fmt::format("{}: {}", Shown(path), why))});
}

std::string Reader::Place(const Spot& spot) const {
  return fmt::format("{}:{}:{}: {}", files_[static_cast<std::size_t>(spot.mark.file)].name, spot.mark.line,
                     spot.mark.column, spot.path);
}

void Reader::ReadVariables(const Spot& spot, const ComposeText& file, const Variables& outer,
                           Variables& variables, bool raw) {
  std::vector<std::string> warnings;
  auto read = ParseDotenv(file.text, outer, {.raw = raw, .earlier = variables, .warnings = &warnings});
  if (!read) return Problem(spot.mark, spot.path, fmt::format("{}:{}", file.name, read.error().message));
  variables = std::move(*read);
  for (const std::string& warning : warnings) {
    std::string text = fmt::format("{}:{}", file.name, warning);
    // Several services may name the file.
    if (groups_.emplace(text, warnings_.size()).second) warnings_.push_back({spot.mark, std::move(text)});
  }
}

void Reader::CheckVariables() {
  for (const SourceFile& file : files_) CheckVariables({file.tree, file.tree->mark, ""});
}

void Reader::CheckVariables(const Spot& spot) {
  if (spot.node->tag == MergeTag::kReset) return;
  if (spot.node->kind == YamlNode::Kind::kMap) {
    for (const auto& [key, entry] : Map(spot)) CheckVariables(entry);
  } else if (spot.node->kind == YamlNode::Kind::kList) {
    for (const Spot& entry : List(spot)) CheckVariables(entry);
  } else {
    std::vector<std::string> unset;
    const auto text = Interpolate(spot.node->text, VariablesOf(spot), ReplicaNames::kKept, unset);
    if (text) return;
    if (Fill(spot.node->text, VariablesOf(spot), ReplicaNames::kKept, unset))
      return Warn(spot, "Homeostat reads each ${ up to its matching }, but Docker Compose refuses it");
    // With `${NAME:?}`, the file itself asks to be refused.
    std::string optional = spot.node->text;
    std::ranges::replace(optional, '?', '-');
    if (Interpolate(optional, VariablesOf(spot), ReplicaNames::kKept, unset))
      return Problem(spot.mark, spot.path, text.error().message);
    Warn(spot, text.error().message + ". Homeostat does not use this value, but Docker Compose refuses it");
  }
}

void Reader::SetProjectName(const std::string& name) {
  for (const SourceFile& file : files_) file.variables->emplace("COMPOSE_PROJECT_NAME", name);
}

std::string Reader::Filled(const YamlNode& node) const {
  std::vector<std::string> unset;
  const auto& variables = *files_[static_cast<std::size_t>(node.mark.file)].variables;
  return Fill(node.text, variables, ReplicaNames::kFilled, unset).value_or(node.text);
}

std::optional<std::string> Reader::Text(const Spot& spot) {
  if (spot.node->kind != YamlNode::Kind::kScalar) {
    Problem(spot, fmt::format("must be text, not {}", KindName(*spot.node)));
    return std::nullopt;
  }
  std::vector<std::string> unset;
  auto text = Fill(spot.node->text, VariablesOf(spot), names_, unset);
  if (!text) {
    Problem(spot, text.error().message);
    return std::nullopt;
  }
  for (const auto& name : unset)
    WarnOfOne(spot, fmt::format("the variable {} is not set; an empty string is used", Shown(name)),
              "$" + name, "unset", name);
  if (!IsText(*text, kComposeBytesMax)) {
    Problem(spot, "is not UTF-8 text");
    return std::nullopt;
  }
  return std::move(*text);
}

std::optional<std::string> Reader::NonEmpty(const Spot& spot) {
  auto text = Text(spot);
  if (text && text->empty()) {
    Problem(spot, "is empty");
    return std::nullopt;
  }
  return text;
}

std::optional<bool> Reader::Bool(const Spot& spot) {
  const auto text = Text(spot);
  if (!text) return std::nullopt;
  std::string word = Lower(*text);
  if (word == "true" || word == "yes" || word == "y" || word == "on") return true;
  if (word == "false" || word == "no" || word == "n" || word == "off") return false;
  Problem(spot, fmt::format("must be true or false, not \"{}\"", Shown(*text)));
  return std::nullopt;
}

std::optional<std::int64_t> Reader::Integer(const Spot& spot, std::int64_t min, std::int64_t max) {
  const auto text = Text(spot);
  if (!text) return std::nullopt;
  std::int64_t value = 0;
  const auto parsed = std::from_chars(text->data(), text->data() + text->size(), value);
  if (parsed.ec == std::errc::invalid_argument || parsed.ptr != text->data() + text->size()) {
    Problem(spot, fmt::format("must be a whole number, not \"{}\"", Shown(*text)));
    return std::nullopt;
  }
  if (parsed.ec != std::errc() || value < min || value > max) {
    Problem(spot, fmt::format("{}: must be between {} and {}", Shown(*text), min, max));
    return std::nullopt;
  }
  return value;
}

std::optional<Duration> Reader::TakeDuration(const Spot& spot, Duration min, Duration max) {
  const auto text = Text(spot);
  if (!text) return std::nullopt;
  const auto duration = ParseDuration(*text);
  if (!duration) {
    Problem(spot, Shown(duration.error().message));
    return std::nullopt;
  }
  if (*duration < min || *duration > max) {
    Problem(spot, fmt::format("{}: must be between {} ms and {} ms", Shown(*text), ToMs(min), ToMs(max)));
    return std::nullopt;
  }
  return *duration;
}

std::optional<std::uint64_t> Reader::Bytes(const Spot& spot) {
  const auto text = NonEmpty(spot);
  if (!text) return std::nullopt;
  const auto bytes = ParseBytes(*text);
  if (bytes) return *bytes;
  Problem(spot, bytes.error().message);
  return std::nullopt;
}

std::optional<std::vector<std::string>> Reader::Words(const Spot& spot) {
  std::vector<std::string> words;
  if (spot.node->kind == YamlNode::Kind::kList) {
    for (const Spot& entry : List(spot)) {
      auto word = Text(entry);
      if (!word) return std::nullopt;
      words.push_back(std::move(*word));
    }
  } else {
    const auto text = Text(spot);
    if (!text) return std::nullopt;
    auto split = SplitWords(*text);
    if (!split) {
      Problem(spot, split.error().message);
      return std::nullopt;
    }
    words = std::move(*split);
  }
  if (words.size() > 1024) {
    Problem(spot, "has more than 1024 words");
    return std::nullopt;
  }
  return words;
}

std::optional<std::vector<std::string>> Reader::Command(const Spot& spot) {
  if (spot.node->kind != YamlNode::Kind::kScalar) return Words(spot);
  const auto text = Text(spot);
  if (!text) return std::nullopt;
  auto command = SplitCommand(*text);
  if (!command) {
    std::vector<std::string> unset;
    const std::string paired =
        Interpolate(spot.node->text, VariablesOf(spot), names_, unset, Braces::kPaired).value_or(*text);
    if (auto words = SplitWords(paired); words && IsText(paired, kComposeBytesMax)) {
      Warn(spot,
           command.error().message + ". Homeostat splits it as a shell does, but Docker Compose refuses it");
      command = CommandWords{.words = std::move(*words)};
    }
  }
  if (!command || command->words.size() > 1024) {
    Problem(spot, command ? "has more than 1024 words" : command.error().message);
    return std::nullopt;
  }
  if (command->ended_at != 0) {
    Warn(spot, fmt::format("the command is cut off at the first {}, as in Compose, since it is not run by a "
                           "shell; put that argument in quotes, or write sh -c \"...\"",
                           command->ended_at));
  }
  return std::move(command->words);
}

std::optional<std::vector<std::string>> Reader::Program(const Spot& spot) {
  auto words = Words(spot);
  if (words && (words->empty() || words->front().empty())) {
    Problem(spot, "names no program");
    return std::nullopt;
  }
  return words;
}

std::vector<std::string> Reader::Texts(const Spot& spot) {
  std::vector<std::string> texts;
  const auto take = [&](const Spot& at) {
    // What a variable leaves empty is told of already.
    const bool written = at.node->kind != YamlNode::Kind::kScalar || at.node->text.empty();
    auto text = written ? NonEmpty(at) : Text(at);
    if (text && !text->empty()) texts.push_back(std::move(*text));
  };
  if (spot.node->kind == YamlNode::Kind::kList) {
    for (const Spot& entry : List(spot)) take(entry);
  } else {
    take(spot);
  }
  return texts;
}

std::vector<Spot> Reader::List(const Spot& spot) {
  std::vector<Spot> spots;
  if (spot.node->kind != YamlNode::Kind::kList) {
    Problem(spot, fmt::format("must be a list, not {}", KindName(*spot.node)));
    return spots;
  }
  for (std::size_t i = 0; i < spot.node->list.size(); ++i) {
    const YamlPtr& node = spot.node->list[i];
    spots.push_back({node, node->mark, fmt::format("{}[{}]", spot.path, i)});
  }
  return spots;
}

std::vector<std::pair<std::string, Spot>> Reader::Map(const Spot& spot) {
  std::vector<std::pair<std::string, Spot>> entries;
  if (spot.node->kind != YamlNode::Kind::kMap) {
    const std::size_t colon = spot.node->text.find(':');
    const bool joined = colon != std::string::npos && colon > 0 && spot.node->text.find(' ') > colon;
    Problem(spot, joined ? fmt::format("\"{}\" needs a space after the colon", Shown(spot.node->text))
                         : fmt::format("must be a mapping, not {}", KindName(*spot.node)));
    return entries;
  }
  for (const YamlEntry& entry : spot.node->map) {
    const std::string path = spot.path.empty() ? Shown(entry.key) : spot.path + "." + Shown(entry.key);
    entries.emplace_back(entry.key, Spot{entry.value, entry.mark, path});
  }
  return entries;
}

std::vector<KeyValue> Reader::KeyValues(const Spot& spot, std::string_view separators) {
  std::vector<KeyValue> pairs;
  if (spot.node->kind == YamlNode::Kind::kList) {
    for (const Spot& entry : List(spot)) {
      const auto text = NonEmpty(entry);
      if (!text) continue;
      const std::size_t at = text->find_first_of(separators);
      const bool alone = at == std::string::npos;
      pairs.push_back(
          {text->substr(0, at), alone ? std::nullopt : std::optional(text->substr(at + 1)), entry});
    }
    return pairs;
  }
  for (const auto& [key, entry] : Map(spot)) {
    if (entry.node->kind == YamlNode::Kind::kNull) {
      pairs.push_back({key, std::nullopt, entry});
    } else if (auto value = Text(entry)) {
      pairs.push_back({key, std::move(value), entry});
    }
  }
  return pairs;
}

void Reader::Keys(const Spot& spot, std::span<const Handler> handlers) {
  for (const auto& [key, entry] : Map(spot)) {
    const auto found =
        std::find_if(handlers.begin(), handlers.end(), [&](const Handler& h) { return h.key == key; });
    if (found != handlers.end()) {
      // All entries below the key are taken out, or are comments. Keys of our own and the image are worth a word.
      const bool absent =
          entry.node->kind == YamlNode::Kind::kNull && !(spot.path + "." + key).contains(".x-");
      if (!absent || key == "image" || key == "build" || key == "services") found->handle(entry);
      continue;
    }
    // No released version accepted this key in a wrong place, so it is more than a warning.
    if (key == "x-survive")
      Problem(entry.mark, entry.path, "has no effect here: it belongs " + PlacesOfOwnKey(key));
    if (key.starts_with("x-")) continue;  // see stray_keys.h
    const std::string hint = HintFor(key, handlers);
    Problem(entry, hint.empty() ? "is not supported" : "is not supported: " + hint);
  }
}

Error Reader::TakeError() {
  std::stable_sort(problems_.begin(), problems_.end(), [](const Note& a, const Note& b) {
    return std::tuple(a.mark.file, a.mark.line, a.mark.column) <
           std::tuple(b.mark.file, b.mark.line, b.mark.column);
  });
  std::string message;
  for (std::size_t i = 0; i < problems_.size() && i < kProblemsShown; ++i) {
    if (i > 0) message += '\n';
    message += problems_[i].text;
  }
  if (problems_.size() > kProblemsShown) {
    message += fmt::format("\n{}: and {} more", files_[0].name, problems_.size() - kProblemsShown);
  }
  return Error{Reaction::kFixInput, std::move(message)};
}

std::vector<std::string> Reader::TakeWarnings() {
  std::vector<std::string> texts;
  for (const std::string& name : missing_names_) {
    if (const auto told = groups_.find(name); told != groups_.end()) warnings_[told->second].text.clear();
  }
  std::map<std::string, std::vector<std::string>> subjects;  // by kind
  for (Note& warning : warnings_) {
    if (warning.text.empty() || warning.kind.empty()) continue;
    if (subjects.contains(warning.kind)) warning.text.clear();
    subjects[warning.kind].push_back(warning.subject);
  }
  for (Note& warning : warnings_) {
    if (warning.text.empty()) continue;
    if (const std::vector<std::string>& all = subjects[warning.kind]; all.size() > 1) {
      warning.text += fmt::format(" (also {})", fmt::join(all.begin() + 1, all.end(), ", "));
    } else if (warning.more > 0) {
      warning.text += fmt::format(" ({} more)", warning.more);
    }
    texts.push_back(std::move(warning.text));
  }
  return texts;
}

std::vector<std::string> Reader::TakeMissing() {
  std::vector<std::string> texts;
  for (Note& note : missing_) texts.push_back(std::move(note.text));
  return texts;
}

std::string JoinPath(std::string_view a, std::string_view b) {
  const std::string whole = b.starts_with('/') || a.empty() ? std::string(b) : fmt::format("{}/{}", a, b);
  std::vector<std::string_view> parts;
  const bool absolute = whole.starts_with('/');
  for (std::string_view rest = whole; !rest.empty();) {
    const std::string_view part = TakeUpTo(rest, '/');
    if (part.empty() || part == ".") continue;
    if (part != "..") {
      parts.push_back(part);
    } else if (!parts.empty() && parts.back() != "..") {
      parts.pop_back();
    } else if (!absolute) {
      parts.push_back(part);
    }
  }
  return fmt::format("{}{}", absolute ? "/" : "", fmt::join(parts, "/"));
}

std::string Reader::PathAt(const Spot& spot, const std::string& path) const {
  if (path != "~" && !path.starts_with("~/")) return JoinPath(FileOf(spot).directory, path);
  const auto home = options_.variables.find("HOME");
  return JoinPath(home == options_.variables.end() ? "/root" : home->second, path.substr(1).insert(0, "."));
}

std::string Reader::DirectoryAt(const Spot& spot, const std::string& path) const {
  return FileOf(spot).directory.empty() ? path : PathAt(spot, path);
}

std::string Reader::WithoutWorkingDirectory(const YamlNode& node, const std::string& path) const {
  const std::string& directory = options_.directory;
  const bool below = !directory.empty() && path.starts_with(directory) &&
                     (path.size() == directory.size() || path[directory.size()] == '/');
  if (!below || !NamesWorkingDirectory(node)) return path;
  return path.substr(std::min(path.size(), directory.size() + 1));
}

PathKind Reader::Look(const std::string& path) const {
  return options_.disk.look ? options_.disk.look(path.empty() ? "." : path) : PathKind::kMissing;
}

Result<std::string> Reader::ReadFile(const std::string& path) const {
  if (!options_.disk.read) return BadInput("is not there");
  return options_.disk.read(path);
}

}  // namespace hs::compose
