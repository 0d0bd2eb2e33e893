#include "core/volumes/pipefail.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <string_view>
#include <utility>

namespace hs {
namespace {

constexpr std::array<std::string_view, 4> kPosixShells{"sh", "dash", "ash", "bash"};
constexpr std::array<std::string_view, 5> kOpeningWords{"{", "if", "for", "while", "until"};
constexpr std::array<std::string_view, 3> kClosingWords{"}", "fi", "done"};
constexpr std::array<std::string_view, 4> kJoiningWords{"then", "do", "else", "elif"};
constexpr std::array<std::string_view, 7> kUnscannedWords{"case", "function", "select", "coproc",
                                                          "time", "[[",       "!"};
constexpr std::string_view kWordEnds = " \t\n;&|()<>";

struct ShellPipeline {
  std::vector<std::string> commands;
  std::string end;  // the operator behind it: ; && || or a newline
};

struct ScannedScript {
  std::vector<ShellPipeline> pipelines;
  bool has_inner_pipe = false;
};

// Splits a script at its top-level operators (POSIX.1-2017, Shell Command Language, 2.3 and 2.9).
class PipelineScanner {
 public:
  explicit PipelineScanner(std::string_view script) : rest_(script) {}

  // Nothing: the script has syntax that the scanner does not know.
  std::optional<ScannedScript> Scan() {
    if (rest_.find("PIPESTATUS") != std::string_view::npos)
      return std::nullopt;  // needs its pipes as they are
    while (!rest_.empty()) {
      if (!Step()) return std::nullopt;
    }
    if (!open_.empty()) return std::nullopt;
    if (!IsBlank()) EndPipeline("\n");
    const bool goes_on =
        !scanned_.pipelines.empty() && scanned_.pipelines.back().end.size() == 2;  // && or ||
    if (!commands_.empty() || goes_on) return std::nullopt;
    return std::move(scanned_);
  }

 private:
  bool At(std::string_view text) const { return rest_.starts_with(text); }
  bool In(char kind) const { return open_.ends_with(kind); }
  bool IsBlank() const { return command_.find_first_not_of(" \t") == std::string::npos; }
  bool Copy(std::size_t size) {
    if (size > rest_.size()) return false;
    command_ += rest_.substr(0, size);
    rest_.remove_prefix(size);
    return true;
  }
  bool Open(char kind, std::size_t size) {
    open_ += kind;
    return Copy(size);
  }
  bool Close(char kind, std::size_t size) {
    if (!In(kind)) return false;
    open_.pop_back();
    return Copy(size);
  }

  bool Step() {
    if (At("\\\n")) return rest_.remove_prefix(2), true;
    if (At("`") || At("$'")) return false;
    if (In('"') || In('$')) return StepInWord();
    if (At("<<") || At("|&")) return false;
    if (word_begins_ && At("#")) return rest_.remove_prefix(std::min(rest_.find('\n'), rest_.size())), true;
    if (At(" ") || At("\t")) return word_begins_ = true, Copy(1);
    for (const std::string_view word : {"&&", "||", "|", ";", "\n"}) {
      if (At(word)) return StepOverOperator(word);
    }
    if (At("&")) return false;
    if (At("(")) return word_begins_ = command_begins_ = true, Open('(', 1);
    if (At(")")) return word_begins_ = false, command_begins_ = true, Close('(', 1);
    word_begins_ = false;
    if (std::exchange(command_begins_, false)) {
      const std::string_view word = rest_.substr(0, rest_.find_first_of(kWordEnds));
      const auto is_among = [word](const auto& words) { return std::ranges::count(words, word) > 0; };
      if (is_among(kUnscannedWords)) return false;
      command_begins_ = is_among(kOpeningWords) || is_among(kClosingWords) || is_among(kJoiningWords);
      if (is_among(kOpeningWords)) return Open('{', word.size());
      if (is_among(kClosingWords)) return Close('{', word.size());
      if (command_begins_) return Copy(word.size());
    }
    if (At(">&") || At("<&") || At(">|")) return Copy(2);
    return StepInWord();
  }

  bool StepInWord() {
    if (At("\\")) return Copy(2);
    if (At("$(")) return word_begins_ = command_begins_ = true, Open('(', 2);
    word_begins_ = command_begins_ = false;
    if (At("${")) return Open('$', 2);
    if (In('$') && At("}")) return Close('$', 1);
    if (At("\"")) return In('"') ? Close('"', 1) : Open('"', 1);
    if (!At("'") || In('"')) return Copy(1);
    const std::size_t end = rest_.find('\'', 1);
    return !In('$') && end != std::string_view::npos && Copy(end + 1);
  }

  bool StepOverOperator(std::string_view word) {
    word_begins_ = command_begins_ = true;
    if (!open_.empty()) {
      scanned_.has_inner_pipe = scanned_.has_inner_pipe || word == "|";
      return Copy(word.size());
    }
    rest_.remove_prefix(word.size());
    if (IsBlank()) return word == "\n";
    if (word == "|") {
      commands_.push_back(std::exchange(command_, {}));
    } else {
      EndPipeline(word);
    }
    return true;
  }

  void EndPipeline(std::string_view end) {
    commands_.push_back(std::exchange(command_, {}));
    scanned_.pipelines.push_back({std::exchange(commands_, {}), std::string(end)});
  }

  std::string_view rest_;
  std::string open_;  // innermost last: ( a subshell, { a compound command, " quotes, $ a parameter in braces
  std::string command_;
  std::vector<std::string> commands_;  // of the pipeline so far
  bool word_begins_ = true;
  bool command_begins_ = true;
  ScannedScript scanned_;
};

// hs_check COUNT STICKY: succeeds if COUNT commands reported, each with 0. Under `set -e` one that fails reports nothing.
constexpr std::string_view kCheckFunction = R"sh(hs_failed=0
hs_check() {
  hs_code=0
  case $hs_codes in *[1-9]*) hs_code=${hs_codes#"${hs_codes%%[1-9]*}"}; hs_code=${hs_code%%,*} ;; esac
  [ "$hs_code" != 0 ] || [ "${#hs_codes}" = "$(($1 * 2))" ] || hs_code=1
  [ "$hs_code" = 0 ] || [ "$2" = 0 ] || hs_failed=$hs_code
  return "$hs_code"
}
)sh";
constexpr std::string_view kFinalCheck = R"sh(
hs_code=$?; [ "$hs_code" != 0 ] || hs_code=$hs_failed; exit "$hs_code")sh";

// Descriptor 8 collects the exit codes, and 9 keeps the standard output meanwhile. bash and ash clear -e
// in a substitution.
std::string CheckedPipeline(const ShellPipeline& pipeline, PipeFailure failure) {
  if (pipeline.commands.size() == 1) return pipeline.commands.front();
  std::string commands;
  for (const std::string& command : pipeline.commands)
    commands += (commands.empty() ? "{ ( " : " | { ( ") + command + " ) 8>&- 9>&-; printf %s, \"$?\" >&8; }";
  const bool sticky = failure == PipeFailure::kFailsScript && pipeline.end != "||";
  return "{ hs_flags=$-; { hs_codes=$( [ \"${hs_flags#*e}\" = \"$hs_flags\" ] || set -e; { " + commands +
         "; } 8>&1 >&9 ); } 9>&1; hs_check " + std::to_string(pipeline.commands.size()) +
         (sticky ? " 1; }" : " 0; }");
}

std::string SingleQuoted(std::string_view text) {
  std::string quoted = "'";
  for (const char c : text) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return quoted + "'";
}

std::string RequiringPipefail(const std::string& flags, const std::string& script) {
  return "if (set -o pipefail) 2>/dev/null; then set -o pipefail\n"
         "elif command -v bash >/dev/null; then exec bash -o pipefail " +
         flags + " " + SingleQuoted(script) +
         " \"$0\" \"$@\"\n"
         "else echo 'this shell has no pipefail, so a failure in this pipe would go unnoticed: install bash, "
         "or use only plain pipes like a | b' >&2; exit 1\nfi\n" +
         script;
}

}  // namespace

std::vector<std::string> WithPipefail(std::vector<std::string> command, PipeFailure failure) {
  if (command.size() < 3) return command;
  const std::string_view shell = std::string_view(command[0]).substr(command[0].rfind('/') + 1);
  const std::string& flags = command[1];
  const bool runs_script = flags.starts_with('-') && flags.find('c') != std::string::npos &&
                           flags.find_first_not_of("celuvx", 1) == std::string::npos;
  std::string& script = command[2];
  if (std::ranges::count(kPosixShells, shell) == 0 || !runs_script || script.find('|') == std::string::npos)
    return command;

  const auto scanned = PipelineScanner(script).Scan();
  const auto has_pipe = [](const ShellPipeline& pipeline) { return pipeline.commands.size() > 1; };
  if (scanned && std::ranges::any_of(scanned->pipelines, has_pipe)) {
    script = kCheckFunction;
    for (const ShellPipeline& pipeline : scanned->pipelines)
      script += CheckedPipeline(pipeline, failure) + pipeline.end;
    script += kFinalCheck;
  }
  if (!scanned || scanned->has_inner_pipe) script = RequiringPipefail(flags, script);
  return command;
}

}  // namespace hs
