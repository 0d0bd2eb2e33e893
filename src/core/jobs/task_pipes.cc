#include "core/jobs/task_pipes.h"

#include <algorithm>
#include <cstddef>
#include <initializer_list>
#include <string_view>
#include <utility>

namespace hs {
namespace {

constexpr std::size_t kNoEnd = std::string_view::npos;

bool IsOneOf(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::count(words, word) > 0;
}

std::string_view ProgramName(std::string_view word) { return word.substr(word.rfind('/') + 1); }

// One command of a top-level pipeline.
struct PipeStage {
  std::size_t begin = 0;  // in the script
  std::size_t end = 0;
  std::vector<std::string_view> words;  // without folders, and without the variables before the program
  bool piped = false;                   // a `|` follows it
};

// The size of the shell word at the start of `text`. kNoEnd: it is not closed, or has a substitution with a pipe.
std::size_t ShellWordSize(std::string_view text) {
  std::string closers;  // innermost last
  for (std::size_t at = 0; at < text.size(); ++at) {
    const std::string_view rest = text.substr(at);
    const char c = rest.front();
    const bool quoted = closers.ends_with('"');
    if (closers.empty() && std::string_view(" \t\n;&|()").find(c) != kNoEnd) return at;
    if (c == '`' || (!quoted && (c == '|' || rest.starts_with("$'") || rest.starts_with("<<"))))
      return kNoEnd;
    if (c == '\\' || (!quoted && (rest.starts_with(">&") || rest.starts_with("<&")))) {
      ++at;
    } else if (!quoted && rest.starts_with(">|")) {
      return kNoEnd;
    } else if (closers.ends_with(c)) {
      closers.pop_back();
    } else if (rest.starts_with("$(") || rest.starts_with("${")) {
      closers += text[++at] == '(' ? ')' : '}';
    } else if (!quoted && (c == '"' || c == '(')) {
      closers += c == '"' ? '"' : ')';
    } else if (!quoted && c == '\'') {
      at = text.find('\'', at + 1);
      if (at == kNoEnd) return kNoEnd;
    }
  }
  return closers.empty() ? text.size() : kNoEnd;
}

std::optional<std::vector<PipeStage>> FindPipeStages(std::string_view script) {
  std::vector<PipeStage> stages;
  int depth = 0;  // of groups, loops and conditions
  bool in_stage = false;
  bool command_begins = true;
  for (std::size_t at = 0, size = 0; at < script.size(); at += size) {
    const std::string_view rest = script.substr(at);
    const char c = rest.front();
    size = rest.starts_with("&&") || rest.starts_with("||") || rest.starts_with("\\\n") ? 2 : 1;
    if (c == '#') size = std::min(rest.find('\n'), rest.size());
    if (c == ' ' || c == '\t' || c == '#' || rest.starts_with("\\\n")) continue;
    if (c == '|' || c == '&' || c == ';' || c == '\n') {
      const bool pipe = c == '|' && size == 1;
      if ((c == '&' && size == 1) || (pipe && (depth > 0 || !in_stage))) return std::nullopt;
      if (pipe) stages.back().piped = true;
      in_stage = depth > 0;
      command_begins = true;
      continue;
    }
    if (!std::exchange(in_stage, true)) stages.emplace_back().begin = at;
    if (c != '(' && c != ')') size = ShellWordSize(rest);
    if (size == kNoEnd) return std::nullopt;
    const std::string_view word = rest.substr(0, size);
    const bool reserved = command_begins || c == '(' || c == ')';
    if (reserved && IsOneOf(word, {"case", "function", "select", "coproc", "time", "[[", "!"}))
      return std::nullopt;
    const bool opens = reserved && IsOneOf(word, {"(", "{", "if", "for", "while", "until"});
    const bool closes = reserved && IsOneOf(word, {")", "}", "fi", "done"});
    depth += static_cast<int>(opens) - static_cast<int>(closes);
    if (depth < 0) return std::nullopt;
    command_begins = opens || closes || (reserved && IsOneOf(word, {"then", "do", "else", "elif"}));
    PipeStage& stage = stages.back();
    const auto is_shell = [](std::string_view name) {
      return IsOneOf(name, {"sh", "dash", "ash", "bash", "su", "runuser"});
    };
    // The script of another shell: its pipes are below the top level too.
    if (word.find('|') != kNoEnd && std::ranges::any_of(stage.words, is_shell)) return std::nullopt;
    stage.end = at + size;
    if (!stage.words.empty() || word.find('=') == kNoEnd) stage.words.push_back(ProgramName(word));
  }
  if (depth != 0) return std::nullopt;
  return stages;
}

bool StageRuns(const PipeStage& stage, std::initializer_list<std::string_view> programs) {
  return !stage.words.empty() && IsOneOf(stage.words.front(), programs);
}

// `head` follows, and no command between them reads all of its input first.
bool IsCutShort(const std::vector<PipeStage>& stages, std::size_t index) {
  for (; index + 1 < stages.size() && stages[index].piped; ++index) {
    if (StageRuns(stages[index + 1], {"head"})) return true;
    if (StageRuns(stages[index + 1], {"sort", "tac", "tail", "wc"})) return false;
  }
  return false;
}

std::vector<int> HarmlessExits(const std::vector<PipeStage>& stages, std::size_t index) {
  const PipeStage& stage = stages[index];
  std::vector<int> codes{141};  // 128 + SIGPIPE
  const bool searches = std::ranges::any_of(stage.words, [](std::string_view word) {
    return word.ends_with("grep") || IsOneOf(word, {"rg", "diff", "cmp"});
  });
  if (searches) codes.push_back(1);
  if (std::ranges::count(stage.words, std::string_view("xargs")) > 0) {
    codes.push_back(125);                // a signal ended its command
    if (searches) codes.push_back(123);  // its command ended with 1
  }
  // Other programs may ignore SIGPIPE and end with an error: Python with 1 or 120, Node.js with 1, Rust with 101.
  const bool dies_of_sigpipe = StageRuns(stage, {"awk", "bzcat", "cat", "cut", "gunzip", "gzip", "jq", "sed",
                                                 "sort", "tr", "uniq", "xz", "xzcat", "zcat"});
  if (!dies_of_sigpipe && IsCutShort(stages, index)) codes.insert(codes.end(), {1, 101, 120});
  return codes;
}

}  // namespace

std::optional<std::vector<std::string>> WithHarmlessExitsIgnored(std::vector<std::string> command) {
  if (command.size() < 3 || !IsOneOf(ProgramName(command[0]), {"sh", "dash", "ash", "bash"}) ||
      !IsOneOf(command[1], {"-c", "-ec", "-ce", "-uc", "-euc", "-xc", "-exc", "-euxc", "-lc"}))
    return std::nullopt;
  const std::string_view script = command[2];
  if (script.find("pipefail") != kNoEnd || script.find("PIPESTATUS") != kNoEnd) return std::nullopt;
  const auto stages = FindPipeStages(script);
  if (!stages || std::ranges::none_of(*stages, &PipeStage::piped)) return std::nullopt;
  std::string changed;
  std::size_t copied = 0;
  for (std::size_t i = 0; i < stages->size(); ++i) {
    const PipeStage& stage = (*stages)[i];
    if (!stage.piped) continue;
    // A trap, since `||` would turn `set -e` off within the command.
    changed.append(script.substr(copied, stage.begin - copied)).append("( trap 'case $? in ");
    for (const int code : HarmlessExits(*stages, i)) changed += std::to_string(code) + ") exit 0;; ";
    changed.append("esac' EXIT; ( ")
        .append(script.substr(stage.begin, stage.end - stage.begin))
        .append(" ) )");
    copied = stage.end;
  }
  changed += script.substr(copied);
  command[2] = std::move(changed);
  return command;
}

}  // namespace hs
