#include "api/volumes/postgres_upgrade.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "api/stacks/revisions.h"
#include "base/text.h"
#include "core/model/numbered.h"
#include "core/volumes/paths.h"

namespace hs {
namespace {

std::string VariableOfService(const ServiceSpec& spec, std::string_view name) {
  for (const auto& [key, value] : spec.environment) {
    if (key == name) return value;
  }
  return {};
}

// The official image sets PG_MAJOR, and images built on it inherit the variable. Returns 0 for other images.
int PostgresMajorOf(const ServiceSpec& spec) {
  const std::string major = VariableOfService(spec, "PG_MAJOR");
  return ParseInteger<int>(major.substr(0, major.find('.'))).value_or(0);
}

// Returns the innermost volume that holds PGDATA, or an empty string.
std::string PostgresVolumeOf(const ServiceSpec& spec) {
  const std::string data = VariableOfService(spec, "PGDATA");
  const Mount* deepest = nullptr;
  for (const Mount& mount : spec.mounts) {
    if (PathWithin(mount.target, data) &&
        (deepest == nullptr || mount.target.size() > deepest->target.size()))
      deepest = &mount;
  }
  return deepest != nullptr && deepest->kind == MountKind::kVolume ? deepest->source : "";
}

const ServiceSpec* ServiceInRevision(const Revision* revision, const std::string& name) {
  if (revision == nullptr) return nullptr;
  const auto found = std::ranges::find(revision->spec().services, name, &ServiceSpec::name);
  return found == revision->spec().services.end() ? nullptr : &*found;
}

}  // namespace

std::string PostgresUpgradeAdvice(const ServiceSpec& running, const ServiceSpec& next) {
  const int from = PostgresMajorOf(running), to = PostgresMajorOf(next);
  const std::string volume = PostgresVolumeOf(running);
  if (from == 0 || to <= from || volume.empty() || !MountsVolume(next, volume)) return {};
  const auto plan = std::ranges::find(running.copies, volume, &BackupPlan::volume);
  const bool has_dumps = plan != running.copies.end() && !plan->back.empty();
  return fmt::format(
      "{0}: PostgreSQL {2} cannot open the files that PostgreSQL {1} wrote to {3}. Upgrade with a dump: "
      "deploy PostgreSQL {1} again{4}, stop the clients of {0}, and run homeostat backup now {3} and "
      "homeostat stop {0}. Then deploy PostgreSQL {2}, and run homeostat backup restore {3} and homeostat "
      "start {0}",
      running.name, from, to, volume,
      has_dumps ? "" : " with x-copies: {every: 24h, dump: postgres} on that volume");
}

std::string PostgresUpgradeAdvice(const NodeView& view, const DesiredService& service) {
  if (PostgresMajorOf(service.spec) == 0 || IsNumberOfSet(service.spec)) return {};
  const Documents documents = DocumentMap(view);
  const std::vector<Revision> revisions = RevisionsOf(documents)[service.stack];
  if (revisions.empty()) return {};
  std::vector<std::uint64_t> passed;
  const std::string& name = service.spec.name;
  const ServiceSpec* next = ServiceInRevision(&revisions.front(), name);
  const ServiceSpec* running = service.fallback.empty()
                                   ? ServiceInRevision(RevisionToGoBackTo(documents, revisions, passed), name)
                                   : &service.spec;
  return running == nullptr || next == nullptr ? "" : PostgresUpgradeAdvice(*running, *next);
}

}  // namespace hs
