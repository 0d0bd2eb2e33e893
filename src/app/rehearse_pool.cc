#include "app/rehearse_pool.h"

#include <fmt/format.h>

#include "sim/pool/pool_rehearsal.h"
#include "wire/compose/scalars.h"

namespace hs {
namespace {

Result<sim::PoolRehearsalOptions> PoolOfWords(const RehearseWords& words) {
  const auto boot = compose::ParseDuration(words.box_start_up);
  if (!boot || *boot > 1h) return BadInput("--box-startup needs a duration of at most 1h, such as 90s");
  const auto idle = compose::ParseDuration(words.pool_idle);
  if (!idle || *idle < 1s || *idle > 24h)
    return BadInput("--pool-idle needs a duration from 1s to 24h, such as 10m");
  PoolSpec spec{.name = "pool",
                .max = words.pool_max,
                .spare = words.pool_spare,
                .idle_s = static_cast<std::uint32_t>(*idle / 1s)};
  spec.join_within_s += static_cast<std::uint32_t>(*boot / 1s);
  if (spec.spare > spec.max) return BadInput("--pool-spare must not be above --pool");
  return sim::PoolRehearsalOptions{
      spec, {words.box_cores * 1000, std::uint64_t{words.box_cores} << 32}, *boot};
}

}  // namespace

Result<std::string> PoolRehearsalText(const RehearseWords& words, const sim::RehearsalOptions& options) {
  const auto pool = PoolOfWords(words);
  if (!pool) return std::unexpected(pool.error());
  const auto rehearsal = sim::RehearsePool(options, *pool);
  if (!rehearsal) return std::unexpected(rehearsal.error());
  std::string text = fmt::format(
      "{} on {} boxes and a pool of at most {}; a box has {} cores and joins after {}\n",
      options.traffic.service, options.nodes, words.pool_max, words.box_cores, words.box_start_up);
  text += "             box-hours  of the pool  over clairvoyant  missing %  refused %  orders  given back\n";
  std::string json;
  for (const auto& [name, cost] :
       {std::pair("homeostat", rehearsal->own), std::pair("kubernetes", rehearsal->kubernetes),
        std::pair("clairvoyant", rehearsal->clairvoyant)}) {
    const double ratio = cost.box_hours / rehearsal->clairvoyant.box_hours;
    text += fmt::format("{:<12}{:>10.1f}{:>13.1f}{:>18.3f}{:>11.3f}{:>11.3f}{:>8}{:>12}\n", name,
                        cost.box_hours, cost.pool_hours, ratio, cost.missing_percent, cost.refused_percent,
                        cost.orders, cost.returns);
    json +=
        fmt::format(R"({}"{}":{{"box_hours":{},"pool_hours":{},"missing_percent":{},"refused_percent":{},)"
                    R"("orders":{},"given_back":{}}})",
                    json.empty() ? "{" : ",", name, cost.box_hours, cost.pool_hours, cost.missing_percent,
                    cost.refused_percent, cost.orders, cost.returns);
  }
  return words.json
             ? json + "}\n"
             : text + "kubernetes: a model of HPA at 70% CPU with cluster-autoscaler, at their defaults\n";
}

}  // namespace hs
