// Draws a site and one upset of its load, for the laws of overload control (docs/internals/STORMS.md). Times are seconds.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace hs::sim {

enum class Upset : std::uint8_t {
  // More visitors come than the app can serve.
  kStorm,
  kCreepingStorm,
  kStormAfterPause,
  kStormAfterRestart,
  kStormOnNewPage,
  kStormAsAssets,
  kStormAsPolls,
  kLockInStorm,
  kQuickAnswersInStorm,
  kSlowerWorkers,
  // The app could serve all.
  kLock,
  kSteady,
  kJump,
  kBurst,
  kSlowdown,
  kNewSlowPage,
  kHangingEndpoint,
  kNewPolls,
  kReconnects,
};

struct UpsetRow {
  Upset upset;
  std::string_view name;
  double weight;  // how often it is drawn
};

// In the order of the enum.
std::span<const UpsetRow> UpsetTable();
std::string_view UpsetName(Upset upset);
inline bool IsOverload(Upset upset) { return upset < Upset::kLock; }

struct StormSite {
  enum class Limit : std::uint8_t { kWorkers, kProcessor, kDatabaseProcessor };
  // Clients that each keep a request or a web socket open.
  struct Listeners {
    int count = 0;
    double seconds = 25;         // until a poll is answered
    bool end_early = false;      // Those times are exponential.
    bool has_own_paths = false;  // as /poll/alice
    bool are_sockets = false;
    double come_within = 0;
  };

  std::uint64_t seed = 0;
  Upset upset = Upset::kStorm;

  Limit limit = Limit::kWorkers;
  int workers = 4;
  double quota = 1;  // as in ModelledSite
  double page = 0.2;
  double spread = 0;  // of the pages' times. 1: exponential
  bool is_unfair = false;
  bool sends_headers_first = false;
  double page_computes = 0, background_cores = 0;
  std::uint64_t paths = 1;
  double unequal = 0;
  int assets = 0;
  bool assets_need_workers = false;
  bool has_one_connection = false;
  Listeners listeners;

  int boxes = 1;  // with a replica each
  bool by_port = false;
  double patience = 5;
  bool reloads = false;

  double calm = 30;  // before the upset
  double calm_visitors = 2;
  double visitors = 0;      // a second, during the upset
  double upset_page = 0.2;  // the time of the page that is new, has become slower, or hangs
  double pause = 0;  // the length of a pause, a lock or a burst, or the mean gap between requests that hang

  // Returns the visits a second that the app can serve if its pages take so long.
  double Capacity(double page_seconds) const;
};

StormSite DrawStormSite(std::uint64_t seed);
std::string StormSiteText(const StormSite& site);

}  // namespace hs::sim
