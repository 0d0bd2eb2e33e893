#include "wire/compose/outlier_reader.h"

#include <fmt/core.h>

#include <charconv>
#include <cmath>

namespace hs::compose {
namespace {

// "2.5%" gives 2.5.
std::optional<double> ReadPercentage(Reader& reader, const Spot& spot, double min, double max) {
  const auto text = reader.NonEmpty(spot);
  if (!text) return std::nullopt;
  const char* const end = text->data() + text->size() - 1;
  double number = 0;
  const auto [last, failure] = std::from_chars(text->data(), end, number);
  if (*end == '%' && failure == std::errc() && last == end && number >= min && number <= max) return number;
  reader.Problem(spot, fmt::format("\"{}\" is not a percentage from {}% to {}%", *text, min, max));
  return std::nullopt;
}

}  // namespace

void ReadOutliers(Reader& reader, const Spot& spot, OutlierPolicy& policy) {
  if (spot.node->kind != YamlNode::Kind::kMap) {
    const auto text = reader.NonEmpty(spot);
    policy.off = text == "off" || text == "false";
    if (text && !policy.off && text != "on" && text != "true")
      reader.Problem(spot, fmt::format("\"{}\" is not valid: write off, or a mapping with confidence, "
                                       "errors, slower, warmup or replace",
                                       *text));
    return;
  }
  const Reader::Handler handlers[] = {
      {"confidence",
       [&](const Spot& at) {
         if (const auto percent = ReadPercentage(reader, at, 90, 99.9999))
           policy.doubt_ppm = static_cast<std::uint32_t>(std::lround((100 - *percent) * 1e4));
       }},
      {"errors",
       [&](const Spot& at) {
         if (const auto percent = ReadPercentage(reader, at, 0.1, 100))
           policy.errors_permille = static_cast<std::uint32_t>(std::lround(*percent * 10));
       }},
      {"slower",
       [&](const Spot& at) {
         policy.slower = static_cast<std::uint32_t>(reader.Integer(at, 2, 10'000).value_or(0));
       }},
      {"warmup", [&](const Spot& at) { policy.warmup = reader.TakeDuration(at, 1s, 24h).value_or(0s); }},
      {"replace", [&](const Spot& at) { policy.keep = !reader.Bool(at).value_or(true); }},
  };
  reader.Keys(spot, handlers);
}

}  // namespace hs::compose
