#include "api/stacks/changes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "api/json.h"
#include "api/stacks/stack_json.h"
#include "core/jobs/job.h"
#include "core/model/architecture.h"
#include "core/model/mounts.h"

namespace hs {
namespace {

struct Name {
  std::string_view key;
  std::string_view words;  // empty: not told by itself
};
// Keys that are called otherwise in a compose file.
constexpr Name kNames[] = {{"working_dir", "working directory"},
                           {"bundle", "files uploaded with the service"},
                           {"http", "route (x-http)"},
                           {"health", "healthcheck"},
                           {"stop_grace_ms", "stop_grace_period"},
                           {"reserve", "reserved CPU or memory"},
                           {"constraints", "placement constraints"},
                           {"scale", "x-scale"},
                           {"scale_safety", "x-scale.safety"},
                           {"scale_idle", "x-scale.idle"},
                           {"priority", "x-priority"},
                           {"movable", "x-movable"},
                           {"singleton", "x-singleton"},
                           {"global", "one on each box (mode: global)"},
                           {"update", "update_config"},
                           {"rollback", "rollback_config"},
                           {"restart", "restart policy"},
                           {"follows", "a dependency with restart: true has changed"},
                           {"tls", "HTTPS"},
                           {"route_rules", "access rules of its routes"},
                           {"compress", "x-http.compress"},
                           {"health_host", "x-health.host"},
                           {"inner_ports", "x-inner-ports"},
                           {"bus", "x-bus"},
                           {"bus_events", "x-bus.events"},
                           {"outliers", "x-outliers"},
                           {"cron", "x-cron"},
                           {"copies", "x-copies"},
                           {"survive", "x-survive"},
                           {"generation", "restarted by a command"},
                           {"name", ""},
                           {"short_name", ""},
                           {"run", ""},
                           {"container", ""},
                           {"environment", ""},
                           {"mounts", ""}};

std::string WordsFor(std::string_view key) {
  const auto* named = std::ranges::find(kNames, key, &Name::key);
  return std::string(named == std::end(kNames) ? key : named->words);
}

void TellEnvironment(const ServiceSpec& before, const ServiceSpec& after, std::vector<std::string>& told) {
  const std::map<std::string, std::string> old(before.environment.begin(), before.environment.end());
  const std::map<std::string, std::string> fresh(after.environment.begin(), after.environment.end());
  std::vector<std::string> names;
  for (const auto& [name, value] : fresh) {
    const auto was = old.find(name);
    if (was == old.end()) names.push_back(name + " (new)");
    if (was != old.end() && was->second != value) names.push_back(name);
  }
  for (const auto& [name, value] : old) {
    if (!fresh.contains(name)) names.push_back(name + " (gone)");
  }
  if (!names.empty()) told.push_back(fmt::format("environment: {}", fmt::join(names, ", ")));
}

void TellContainer(const ServiceSpec& before, const ServiceSpec& after, std::vector<std::string>& told) {
  if (before.container == after.container) return;
  if (!before.container || !after.container) {
    told.push_back(after.container ? "it runs from an image now: " + after.container->image
                                   : "it runs as a plain process now");
    return;
  }
  ContainerSpec old = *before.container;
  const ContainerSpec& fresh = *after.container;
  if (old.image != fresh.image) {
    told.push_back(fmt::format("image {} -> {}", old.image, fresh.image));
  } else if (VariantsInWords(old) != VariantsInWords(fresh)) {
    told.push_back(fmt::format("architectures of image {}: {} -> {}", fresh.image, VariantsInWords(old),
                               VariantsInWords(fresh)));
  } else if (old.digest != fresh.digest || old.layers != fresh.layers) {
    told.push_back(fmt::format("the content of image {} has changed", fresh.image));
  }
  old.image = fresh.image;
  old.digest = fresh.digest;
  old.layers = fresh.layers;
  if (old != fresh) told.emplace_back("settings of its container");
}

void TellMounts(const ServiceSpec& before, const ServiceSpec& after, std::vector<std::string>& told) {
  const auto with_same_text = [](Mount mount) {
    mount.content = {};
    return mount;
  };
  std::set<std::string> words;
  for (const Mount& mount : after.mounts) {
    const auto old = std::ranges::find(before.mounts, mount.target, &Mount::target);
    if (old != before.mounts.end() && *old == mount) continue;
    const bool same = old != before.mounts.end() && with_same_text(*old) == with_same_text(mount);
    if (!same) {
      words.insert("mount " + mount.target);
    } else {
      words.insert(SecretOf(mount).empty() ? "files at " + mount.target
                                           : "secret " + SecretOf(mount) + " has changed");
    }
  }
  for (const Mount& mount : before.mounts) {
    if (std::ranges::find(after.mounts, mount.target, &Mount::target) == after.mounts.end())
      words.insert("mount " + mount.target + " (gone)");
  }
  told.insert(told.end(), words.begin(), words.end());
}

// Adds the fields of the variables and mounts that `one` has, and that `other` lacks or has with another value.
void AddFieldsOnlyIn(const ServiceSpec& one, const ServiceSpec& other, std::set<std::string>& fields) {
  for (const auto& variable : one.environment) {
    if (std::ranges::count(other.environment, variable) == 0)
      fields.insert({"environment", "environment." + variable.first});
  }
  for (const Mount& mount : one.mounts) {
    if (std::ranges::count(other.mounts, mount) > 0) continue;
    fields.insert("mounts." + mount.target);
    if (mount.kind == MountKind::kContent) fields.insert("files");
    if (mount.kind == MountKind::kVolume) fields.insert("volumes." + mount.source);
    if (!SecretOf(mount).empty()) fields.insert("secrets." + SecretOf(mount));
    const auto same_but_content = [&](Mount each) {
      each.content = mount.content;
      return each == mount;
    };
    if (std::ranges::none_of(other.mounts, same_but_content)) fields.insert("mounts");
  }
}

}  // namespace

std::set<std::string> ChangedFieldsOf(const ServiceSpec& before, const ServiceSpec& after) {
  std::set<std::string> fields;
  AddFieldsOnlyIn(before, after, fields);
  AddFieldsOnlyIn(after, before, fields);
  const std::map<std::string, std::string> variables(after.environment.begin(), after.environment.end());
  for (const auto& [name, value] : before.environment) {
    if (!variables.contains(name)) fields.insert("removed_variable");
  }
  ServiceSpec rest = before;
  rest.environment = after.environment;
  rest.mounts = after.mounts;
  const auto compare = [&](const char* field, auto& old, const auto& fresh) {
    if (old != fresh) fields.insert(field);
    old = fresh;
  };
  compare("command", rest.command, after.command);
  compare("user", rest.user, after.user);
  compare("bundle", rest.bundle, after.bundle);
  if (rest.cron && after.cron) compare("zone", rest.cron->zone_rule, after.cron->zone_rule);
  if (rest.container && after.container) {
    compare("image", rest.container->image, after.container->image);
    compare("image", rest.container->digest, after.container->digest);
    compare("image", rest.container->layers, after.container->layers);
  }
  if (!DifferencesOf(rest, after).empty()) fields.insert("other");
  return fields;
}

std::vector<std::string> DifferencesOf(const ServiceSpec& before, const ServiceSpec& after) {
  std::vector<std::string> told;
  TellContainer(before, after, told);
  TellEnvironment(before, after, told);
  TellMounts(before, after, told);
  const json::value old = json::parse(ServiceToJson(before)), fresh = json::parse(ServiceToJson(after));
  std::set<std::string> keys;  // later ones are absent where they are not used
  for (const auto* each : {&old, &fresh}) {
    for (const auto& [key, value] : each->as_object()) keys.insert(Text(key));
  }
  if (before.bus != after.bus) keys.erase("follows");  // it has the mark of the bus's secret
  for (const std::string& key : keys) {
    const json::value* was = old.as_object().if_contains(key);
    const json::value* is = fresh.as_object().if_contains(key);
    const std::string words = WordsFor(key);
    if (words.empty() || (was != nullptr && is != nullptr && *was == *is)) continue;
    if (key == "generation" && JobWords(after.command) > 0) continue;  // each change of a job raises it
    const bool counts = was != nullptr && is != nullptr && was->is_int64() && is->is_int64();
    told.push_back(counts ? fmt::format("{} {} -> {}", words, was->as_int64(), is->as_int64()) : words);
  }
  return told;
}

}  // namespace hs
