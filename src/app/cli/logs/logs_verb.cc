#include "app/cli/logs/logs_verb.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <charconv>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/logs/log_json.h"
#include "api/logs/request_line.h"
#include "app/cli/times.h"
#include "app/cli/words.h"
#include "base/encoding.h"
#include "base/text.h"
#include "core/model/format.h"
#include "runtime/os/clock.h"

namespace hs {
namespace {

constexpr std::uint32_t kLogLinesMax = 100'000;  // that a number may ask for
constexpr Format kFormatWithLogSearch = 3;

struct LogsFlags {
  std::vector<std::string> names;
  bool follow = false;
  bool timestamps = false;
  bool requests = false;
  std::string lines;
  std::string since;
  std::string grep;
};

// A number, or "all".
std::string LogLinesWanted(const LogsFlags& flags) {
  if (flags.lines.empty())
    return !flags.since.empty() || (!flags.grep.empty() && !flags.follow) ? "all" : "100";
  if (flags.lines == "all") return flags.lines;
  std::uint32_t count = 0;
  const char* end = flags.lines.data() + flags.lines.size();
  const auto [behind, error] = std::from_chars(flags.lines.data(), end, count);
  if (error != std::errc() || behind != end || count > kLogLinesMax)
    throw CliError(fmt::format("--tail: '{}' is not valid: give a number of at most {}, or all", flags.lines,
                               kLogLinesMax));
  return std::to_string(count);
}

// UTF-8 text that cannot drive a terminal. Colours and a last carriage return are left out. Other control characters but the
// tab are spelled out.
std::string HarmlessLogText(std::string_view text) {
  if (text.ends_with('\r')) text.remove_suffix(1);
  std::string out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const auto byte = static_cast<unsigned char>(text[at]);
    if (text.substr(at).starts_with("\x1b[")) {
      const std::size_t end = text.find_first_not_of("0123456789;:", at + 2);
      if (end != std::string_view::npos && text[end] == 'm') {
        at = end;
        continue;
      }
    }
    if (byte == 0xc2 && at + 1 < text.size() && static_cast<unsigned char>(text[at + 1]) < 0xa0) {
      out += fmt::format("\\u{:04x}", static_cast<unsigned char>(text[++at]));
    } else if (byte == 0x7f) {
      out += "\\u007f";  // JSON may hold it unescaped, and stays valid so
    } else if (byte < ' ' && byte != '\t') {
      out += fmt::format("\\x{:02x}", byte);
    } else {
      out += text[at];
    }
  }
  return out;
}

// Prints an answer that arrives in pieces.
class LogPrinter {
 public:
  LogPrinter(const LogsFlags& flags, bool json) : flags_(flags), json_(json) {}

  void Add(std::string_view bytes) {
    rest_ += bytes;
    std::size_t start = 0;
    for (std::size_t end = 0; (end = rest_.find('\n', start)) != std::string::npos; start = end + 1) {
      if (end > start) Take(std::string_view(rest_).substr(start, end - start));  // else a heartbeat
    }
    rest_.erase(0, start);
    // All lines of a piece together: a write for each line is slower than many apps.
    if (!out_.empty()) PrintLine(out_);
    out_.clear();
    if (flags_.follow) SayNotes();
  }

  void Note(std::string note) { notes_.push_back(std::move(note)); }
  // After the lines, where a person sees them.
  void SayNotes() {
    if (left_out_ > 0) Note(RequestsLeftOutNote(std::exchange(left_out_, 0)));
    for (const std::string& note : std::exchange(notes_, {}))
      PrintError("homeostat: " + HarmlessLogText(note) + "\n");
  }
  bool printed() const { return printed_; }

 private:
  void TakeRequest(std::string_view text) {
    const json::value request = ParseBody(std::string(text));
    if (const auto count = ParseInteger<std::uint64_t>(Word(request, "left_out"))) {
      left_out_ += *count;
      return;
    }
    if (auto note = LogNoteFromJson(text)) return Note(*std::move(note));
    printed_ = true;
    if (json_) return Append(text);
    Append(fmt::format("{} | {} {}", Word(request, "service"),
                       MomentText(ParseInteger<WallMs>(Word(request, "at_ms")).value_or(0)),
                       Word(request, "line")));
  }

  void Take(std::string_view text) {
    if (flags_.requests) return TakeRequest(text);
    if (auto note = LogNoteFromJson(text)) return Note(*std::move(note));
    printed_ = true;
    if (json_) return Append(text);
    const std::optional<LogLine> line = LogLineFromJson(text);
    if (!line) throw CliError("the box sent something that is not a log line");
    out_.append(line->replica).append(line->partial ? "+ | " : " | ");
    if (flags_.timestamps && line->at_ms != 0) out_.append(MomentText(line->at_ms)).append(" ");
    Append(line->line);
  }

  void Append(std::string_view text) {
    if (terminal_) {
      out_ += HarmlessLogText(text);
    } else {
      out_ += text;
    }
    out_ += '\n';
  }

  const LogsFlags& flags_;
  bool json_;
  bool terminal_ = ::isatty(STDOUT_FILENO) == 1;
  bool printed_ = false;
  std::uint64_t left_out_ = 0;  // requests, since the last note
  std::string rest_;
  std::string out_;
  std::vector<std::string> notes_;
};

void PrintLogs(CliContext& context, const LogsFlags& flags) {
  std::string lines = LogLinesWanted(flags);
  const WallMs since = LogsSince(flags.since);
  if (std::ranges::any_of(flags.grep,
                          [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; }))
    throw CliError("--grep: the text has a tab or another control character; search for a part without it");
  std::vector<std::string> names;
  for (const std::string& word : flags.names) names.push_back(PercentEncoded(word));
  LogPrinter printer(flags, context.options.json);
  std::string more = flags.follow ? "&follow=1" : "";
  const std::string version = Word(ParseBody(context.Get("/v1/version")), "version");
  if (flags.requests && !KeepsRequests(version))
    throw CliError(
        fmt::format("the box that was asked runs version {}, which does not support --requests; ask another "
                    "box, or run 'homeostat upgrade'",
                    version));
  if (flags.requests) more += "&requests=1";
  if (FormatOfVersion(version) >= kFormatWithLogSearch) {
    more += "&notes=1" + (flags.grep.empty() ? "" : "&grep=" + PercentEncoded(flags.grep));
  } else if (names.size() > 1 || !flags.grep.empty()) {
    throw CliError(
        fmt::format("the box that was asked runs version {}, which supports neither --grep nor several "
                    "names; ask another box, or run 'homeostat upgrade'",
                    version));
  } else {
    if (lines == "all") lines = std::to_string(kLogLinesMax);
    printer.Note(
        fmt::format("the box that was asked runs version {}, which omits the logs of replicas that have "
                    "exited; ask another box, or run 'homeostat upgrade'",
                    version));
  }
  context.Stream(fmt::format("/v1/logs/{}?n={}&since_ms={}{}", fmt::join(names, ","), lines, since, more),
                 [&](std::string_view bytes) {
                   printer.Add(bytes);
                   return true;
                 });
  if (!printer.printed() && flags.grep.find_first_of("|*^$\\[") != std::string::npos)
    printer.Note(
        fmt::format("no line contains '{}'; --grep takes plain text, not a regular expression", flags.grep));
  if (!printer.printed() && flags.requests)
    printer.Note(
        "no matching failed or slow request is logged. A request that still hangs appears only when it ends "
        "or times out");
  printer.SayNotes();
}

}  // namespace

void AddLogsVerb(CLI::App& app, CliContext& context) {
  auto* logs = app.add_subcommand("logs", "Logs of services, replicas or a stack, merged by time");
  auto flags = std::make_shared<LogsFlags>();
  logs->add_option("NAME", flags->names, "service, replica or stack")->required();
  logs->add_flag("-f,--follow", flags->follow, "follow new lines until interrupted");
  logs->add_option("-n,--lines,--tail", flags->lines,
                   "number of last lines to show, or all; with --since or --grep the default is all")
      ->type_name("UINT")
      ->default_str("100");
  logs->add_option("--since", flags->since,
                   "only after this time, in UTC: 15m, 14:02, or 2026-11-22T08:00:00");
  logs->add_option("--grep", flags->grep, "only lines that contain this text (case-sensitive)");
  logs->add_flag("-t,--timestamps", flags->timestamps, "show the time of each line, in UTC");
  logs->add_flag(
      "--requests", flags->requests,
      "show the HTTP requests that failed, took over 1 s or are in an access log, instead of output");
  logs->callback([&context, flags] { PrintLogs(context, *flags); });
}

WallMs LogsSince(const std::string& text) {
  if (text.empty()) return 0;
  const auto since = ParseSince(text, WallNow());
  if (!since) throw CliError("--since: " + since.error().message);
  return *since;
}

}  // namespace hs
