#include "core/data/holdings.h"

#include <algorithm>
#include <sstream>

#include "base/size_text.h"
#include "core/data/coverage.h"

namespace hs {
namespace {

constexpr std::size_t kSoleNamed = 5;

// A part of a large object stands for that object.
std::string NameForPeople(const ObjectRecord& record) {
  const bool part = record.name.starts_with(kPartsPrefix) && !record.about.empty();
  return part ? record.about.substr(0, record.about.find('\n')) : record.name;
}

}  // namespace

std::uint32_t FewerCopies(std::uint32_t a, std::uint32_t b) {
  return a == 0 || b == 0 ? a + b : std::min(a, b);
}

void CountObject(Holdings& held, const ObjectRecord& record, std::uint32_t copies) {
  if (record.kind == ObjectKind::kRemoved) return;
  if (record.name.starts_with(kMarkersPrefix)) {
    held.marked = FewerCopies(held.marked, FewestCopies("", {record.name}));
    return;
  }
  const std::uint32_t asked = std::clamp(record.copies, 1U, kMarkerCopies);
  held.asked = FewerCopies(held.asked, asked);
  if (copies < asked) held.short_to = FewerCopies(held.short_to, copies);
  if (copies != 1) return;
  if (record.kind == ObjectKind::kWhole) held.sole_bytes += record.size;
  ++held.sole;
  std::string name = NameForPeople(record);
  if (held.sole_names.size() < kSoleNamed && std::ranges::count(held.sole_names, name) == 0)
    held.sole_names.push_back(std::move(name));
}

bool IsCoveredBy(const Holdings& truth, const Holdings& stated) {
  return FewerCopies(truth.asked, stated.asked) == stated.asked &&
         FewerCopies(truth.short_to, stated.short_to) == stated.short_to &&
         FewerCopies(truth.marked, stated.marked) == stated.marked;
}

Holdings Weaker(Holdings a, const Holdings& b) {
  if (a.asked == 0) a.without = b.without;
  if (b.asked != 0)
    std::erase_if(a.without, [&](NodeId box) { return std::ranges::count(b.without, box) == 0; });
  a.asked = FewerCopies(a.asked, b.asked);
  a.short_to = FewerCopies(a.short_to, b.short_to);
  a.marked = FewerCopies(a.marked, b.marked);
  if (a.sole == 0) {
    a.sole = b.sole;
    a.sole_bytes = b.sole_bytes;
    a.sole_names = b.sole_names;
  }
  return a;
}

Holdings AfterRemoval(Holdings held, NodeId removed) {
  if (held.asked == 0 || std::ranges::count(held.without, removed) > 0) return held;
  // An object with one copy was not on both boxes, but one with two may have been.
  held.short_to = std::max(FewerCopies(std::max(held.asked, 2U), held.short_to), 2U) - 1;
  return held;
}

std::string SoleText(const Holdings& held) {
  std::string text = std::to_string(held.sole) + (held.sole == 1 ? " object (" : " objects (") +
                     SizeText(held.sole_bytes) + ")";
  for (std::size_t i = 0; i < held.sole_names.size(); ++i)
    text += (i == 0 ? ": " : ", ") + held.sole_names[i];
  return held.sole > held.sole_names.size() ? text + ", ..." : text;
}

// A line of numbers, a line of ids, then a line for each name. A later release may add numbers to the first line.
std::string ToText(const Holdings& held) {
  std::ostringstream text;
  text << held.asked << ' ' << held.short_to << ' ' << held.marked << ' ' << held.sole << ' '
       << held.sole_bytes << '\n';
  for (const NodeId& box : held.without) text << box.Hex() << ' ';
  for (const std::string& name : held.sole_names) text << '\n' << name;
  return text.str();
}

std::optional<Holdings> ParseHoldings(std::string_view text) {
  std::istringstream lines{std::string(text)};
  Holdings held;
  std::string line;
  if (!(lines >> held.asked >> held.short_to >> held.marked >> held.sole >> held.sole_bytes))
    return std::nullopt;
  std::getline(lines, line);
  if (std::getline(lines, line)) {
    std::istringstream ids(line);
    for (std::string hex; ids >> hex;) {
      const auto box = NodeId::FromHex(hex);
      if (!box) return std::nullopt;
      held.without.push_back(*box);
    }
  }
  while (held.sole_names.size() < kSoleNamed && std::getline(lines, line)) held.sole_names.push_back(line);
  return held;
}

}  // namespace hs
