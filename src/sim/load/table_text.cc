#include "sim/load/table_text.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/to_utf8.h"

namespace hs::sim {
namespace {

Result<std::string> Decode(std::string_view bytes) {
  if (bytes.starts_with("PK\x03\x04") || bytes.starts_with("\xd0\xcf\x11\xe0"))
    return BadInput("is a spreadsheet: save it as CSV");
  std::optional<std::string> text = ToUtf8(bytes);
  if (!text) return BadInput("is no text");
  return *std::move(text);
}

// Some blanks and digits look like others and are none to a parser.
void MakePlain(std::string& text) {
  constexpr std::pair<std::string_view, char> kLikes[] = {{"\xc2\xa0", ' '},     {"\xe2\x80\xaf", ' '},
                                                          {"\xe2\x80\x89", ' '}, {"\xe2\x88\x92", '-'},
                                                          {"\xef\xbc\x8e", '.'}, {"\xef\xbc\x8c", ','}};
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const std::string_view rest = std::string_view(text).substr(i);
    const auto* like =
        std::ranges::find_if(kLikes, [&](const auto& one) { return rest.starts_with(one.first); });
    if (like != std::end(kLikes)) {
      out += like->second;
      i += like->first.size() - 1;
    } else if (rest.starts_with("\xef\xbc") && rest.size() > 2 && rest[2] >= '\x90' && rest[2] <= '\x99') {
      out += static_cast<char>('0' + (rest[2] - '\x90'));  // full width
      i += 2;
    } else {
      out += text[i];
    }
  }
  text = std::move(out);
}

std::string_view Trimmed(std::string_view text) {
  while (!text.empty() && (text.front() == ' ' || text.front() == '\t')) text.remove_prefix(1);
  while (!text.empty() && (text.back() == ' ' || text.back() == '\t')) text.remove_suffix(1);
  return text;
}

std::vector<std::string_view> LinesOf(std::string_view text) {
  std::vector<std::string_view> lines;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of("\r\n"), text.size());
    lines.push_back(text.substr(0, end));
    text.remove_prefix(end);
    text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<std::size_t>(1, text.size()));
  }
  return lines;
}

// The first line that Excel and Grafana write for each other.
std::optional<char> SaidSeparator(std::string_view line) {
  line = Trimmed(line);
  if (line.starts_with('"')) line.remove_prefix(1);
  return line.size() >= 5 && line.starts_with("sep=") ? std::optional(line[4]) : std::nullopt;
}

char FindSeparator(const std::vector<std::string_view>& lines) {
  const auto full =
      std::ranges::count_if(lines, [](std::string_view line) { return !Trimmed(line).empty(); });
  for (const char separator : {'\t', ';', '|'}) {
    const auto with = std::ranges::count_if(
        lines, [&](std::string_view line) { return line.find(separator) != std::string_view::npos; });
    if (2 * with > full) return separator;
  }
  return ',';
}

std::vector<std::string> CellsOf(std::string_view line, char separator) {
  std::vector<std::string> cells;
  for (bool more = true; more;) {
    while (line.starts_with(' ') || (line.starts_with('\t') && separator != '\t')) line.remove_prefix(1);
    std::string cell;
    if (line.starts_with('"')) {
      line.remove_prefix(1);
      while (!line.empty()) {
        const std::size_t end = std::min(line.find('"'), line.size());
        cell += line.substr(0, end);
        line.remove_prefix(std::min(end + 1, line.size()));
        if (!line.starts_with('"')) break;
        cell += '"';  // two stand for one
        line.remove_prefix(1);
      }
    }
    const std::size_t end = line.find(separator);
    more = end != std::string_view::npos;
    cell += line.substr(0, more ? end : line.size());
    line.remove_prefix(more ? end + 1 : line.size());
    cells.emplace_back(Trimmed(cell));
  }
  while (!cells.empty() && cells.back().empty()) cells.pop_back();
  return cells;
}

}  // namespace

Result<Table> ReadTable(std::string_view bytes) {
  auto text = Decode(bytes);
  if (!text) return std::unexpected(text.error());
  MakePlain(*text);
  const std::vector<std::string_view> lines = LinesOf(*text);
  Table table;
  std::size_t first = 0;
  if (const auto said = lines.empty() ? std::nullopt : SaidSeparator(lines.front())) {
    table.separator = *said;
    first = 1;
  } else {
    table.separator = FindSeparator(lines);
  }
  for (std::size_t i = first; i < lines.size(); ++i) {
    if (lines[i].starts_with("```")) continue;  // copied with its fence
    TableRow row{static_cast<int>(i) + 1, CellsOf(lines[i], table.separator)};
    if (!row.cells.empty()) table.rows.push_back(std::move(row));
  }
  return table;
}

}  // namespace hs::sim
