#include "wire/compose/own_keys.h"

#include <algorithm>
#include <numeric>

#include "base/text.h"

namespace hs::compose {
namespace {

constexpr std::string_view kKeysOfCopies = "every keep to keys return_after test dump stop by back";
constexpr std::string_view kKeysOfKeep = "hourly daily weekly monthly yearly";

constexpr OwnKeys kOwnKeyTable[] = {
    {"services.NAME", "x-health x-http x-move x-priority x-process x-scale x-singleton",
     Misspelling::kRefused},
    {"services.NAME", "x-cron x-inner-ports x-job", Misspelling::kRefusedInContainers},
    {"services.NAME", "x-bus x-first-slot x-outliers x-stored x-survive"},
    {"", "x-survive"},
    {"services.NAME.ports[]", "x-proxy-protocol", Misspelling::kRefusedInContainers},
    {"services.NAME.secrets[]", "x-variable"},
    {"volumes.NAME", "x-copies", Misspelling::kRefused},
    {"volumes.NAME.x-copies", kKeysOfCopies},
    {"volumes.NAME.x-copies.keep", kKeysOfKeep},
    {"services.NAME.volumes[]", "x-copies x-stored"},
    {"services.NAME.volumes[].x-copies", kKeysOfCopies},
    {"services.NAME.volumes[].x-copies.keep", kKeysOfKeep},
    {"services.NAME.x-bus", "events"},
    {"services.NAME.x-cron", "schedule time_zone overlap timeout"},
    {"services.NAME.x-health", "http host tcp interval timeout start_period retries"},
    {"services.NAME.x-http",
     "host path port users from strip ask ask_headers ask_page redirect timeout rate_limit headers tls "
     "protocol sticky deny compress error_page access_log"},
    {"services.NAME.x-http.error_page", "content"},
    {"services.NAME.x-http.rate_limit", "requests period"},
    {"services.NAME.x-http.redirect", "match to permanent"},
    {"services.NAME.x-http.sticky", "cookie"},
    {"services.NAME.x-http.tls", "auto cert key secret dns keys hsts"},
    {"services.NAME.x-job",
     "over lines tasks to add by_key reduce parts retries timeout max_workers max_output split copies "
     "worker"},
    {"services.NAME.x-outliers", "confidence errors slower warmup replace"},
    {"services.NAME.x-process", "bundle"},
    {"services.NAME.x-scale", "min max target safety idle strict"},
    {"services.NAME.x-scale.target", "in-flight cpu metric subject value path"},
};

constexpr std::size_t kComparedKeyMax = 40;

// Levenshtein, for short words.
std::size_t EditDistance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), std::size_t{0});
  for (std::size_t i = 0; i < a.size(); ++i) {
    std::size_t diagonal = row[0]++;
    for (std::size_t j = 0; j < b.size(); ++j) {
      const std::size_t replace = diagonal + (a[i] == b[j] ? 0 : 1);
      diagonal = row[j + 1];
      row[j + 1] = std::min({row[j] + 1, row[j + 1] + 1, replace});
    }
  }
  return row.back();
}

bool DiffersBySwap(std::string written, std::string_view key) {
  const auto first = std::ranges::mismatch(written, key).in1;
  if (written.end() - first < 2) return false;
  std::iter_swap(first, first + 1);
  return written == key;
}

}  // namespace

std::span<const OwnKeys> OwnKeyTable() { return kOwnKeyTable; }

std::string PlacesOfOwnKey(std::string_view key) {
  std::string words;
  for (const OwnKeys& row : kOwnKeyTable) {
    if (std::ranges::count(Split(row.keys, ' '), key) == 0) continue;
    if (!words.empty()) words += " or ";
    words.append(row.place.empty() ? "at the top of the file" : "under ").append(row.place);
  }
  return words;
}

std::vector<std::string_view> OwnKeysNear(std::string_view written) {
  std::vector<std::string_view> near;
  if (written.size() > kComparedKeyMax) return near;
  std::string plain = Lower(written);
  if (plain.starts_with('x')) std::ranges::replace(plain, '_', '-');
  for (const OwnKeys& row : kOwnKeyTable) {
    for (const std::string_view key : Split(row.keys, ' ')) {
      if (key.size() > plain.size() + 1 || plain.size() > key.size() + 1) continue;
      if ((EditDistance(plain, key) <= 1 || DiffersBySwap(plain, key)) && std::ranges::count(near, key) == 0)
        near.push_back(key);
    }
  }
  return near;
}

bool ResemblesOwnKey(std::string_view written, std::string_view key) {
  constexpr std::size_t kStemMin = 5;  // with the x-
  const std::string plain = Lower(written);
  const auto stem = static_cast<std::size_t>(std::ranges::mismatch(plain, key).in1 - plain.begin());
  return (stem >= kStemMin && stem + 1 >= std::min(plain.size(), key.size())) ||
         (key == "x-copies" && (plain == "x-backup" || plain == "x-backups"));
}

bool IsMisspellingOf(std::string_view written, std::string_view key) {
  // x-db and x-log are extensions of other programs, and not x-job.
  const bool is_short = key.size() < 5 || (written.starts_with("x-") && written.size() < 8);
  return written.size() <= kComparedKeyMax && EditDistance(written, key) <= (is_short ? 1U : 2U);
}

}  // namespace hs::compose
