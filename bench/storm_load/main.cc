// An open-loop generator of whole visits to a website, for benches and end-to-end tests. options.cc has its usage.
#include <sys/resource.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <ctime>
#include <exception>
#include <stdexcept>

#include "listeners.h"
#include "visitors.h"

namespace storm {
namespace {

constexpr double kLateShareMax = 0.01;
constexpr double kSaturated = 0.9;       // cores
constexpr int kSaturatedSecondsMax = 2;  // a reconnect of all listeners may take that long

double CpuSeconds() { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }

void SampleCpu(Run& run, int second) {
  run.loop.At(second + 1, [&run, second, began = run.loop.Now(), used = CpuSeconds()] {
    run.tally.At(second).cpu = (CpuSeconds() - used) / (run.loop.Now() - began);
    SampleCpu(run, second + 1);
  });
}

void Print(const Tally& tally) {
  int number = 0;
  for (const Second& second : tally.Seconds()) {
    std::printf(
        R"({"second": %d, "arrived": %d, "first_try": %d, "slowest_ms": %.0f, "served": %d, "pages": %d, )"
        R"("refused": %d, "broken": %d, "wrong": %d, "gave_up": %d, "connections": %d, "late_ms": %.0f, )"
        R"("cpu": %.2f})"
        "\n",
        number++, second.arrived, second.first_try, second.slowest_ms, second.served, second.pages,
        second.refused, second.broken, second.wrong, second.gave_up, second.connections, second.late_ms,
        second.cpu);
  }
}

int Generate(const Options& options) {
  Run run{options, {}, {}};
  Visitors visitors(run);
  Listeners listeners(run);
  SampleCpu(run, 0);
  run.loop.RunUntil([&] { return run.loop.Now() >= options.Seconds() && visitors.AllLeft(); });
  Print(run.tally);

  const auto saturated = std::ranges::count_if(run.tally.Seconds(),
                                               [](const Second& second) { return second.cpu > kSaturated; });
  if (visitors.LateShare() <= kLateShareMax && saturated <= kSaturatedSecondsMax) return 0;
  std::fprintf(
      stderr,
      "storm_load fell behind: %.1f %% of the visitors came over %.0f ms late, and its CPU was saturated "
      "for %td s. Lower the rate, or use a quieter machine.\n",
      100 * visitors.LateShare(), 1000 * Visitors::kLate, saturated);
  return 1;
}

}  // namespace
}  // namespace storm

int main(int argc, char** argv) {
  std::signal(SIGPIPE, SIG_IGN);
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
  try {
    return storm::Generate(storm::ParseOptions({argv + 1, argv + argc}));
  } catch (const std::invalid_argument& error) {
    std::fprintf(stderr, "storm_load: %s\n\n%s", error.what(), storm::kUsage);
  } catch (const std::exception& error) {
    std::fprintf(stderr, "storm_load: %s\n", error.what());
  }
  return 2;
}
