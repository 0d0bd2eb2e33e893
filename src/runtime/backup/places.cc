#include "runtime/backup/places.h"

#include <algorithm>

namespace hs {

Result<std::vector<Backup>> BackupPlaces::List(const std::stop_token& stop) const {
  auto backups = inside.List(plan.volume, stop);
  if (!backups || plan.outside.empty()) return backups;
  if (!outside) return std::unexpected(outside.error());
  const auto more = outside->List(plan.volume, stop);
  if (!more) return Fail(more.error().reaction, plan.outside + ": " + more.error().message);
  backups->insert(backups->end(), more->begin(), more->end());
  return backups;
}

Result<void> BackupPlaces::Get(const std::string& name, const std::filesystem::path& file,
                               const std::stop_token& stop) const {
  Result<void> got = inside.Get(name, file, stop);
  if (got || plan.outside.empty()) return got;
  if (!outside) return std::unexpected(outside.error());
  return outside->Get(name, file, stop);
}

DeliveryVerdict BackupPlaces::Deliver(const PendingBackup& backup, const std::filesystem::path& draft,
                                      bool fresh, std::uint32_t cluster_boxes,
                                      const std::stop_token& stop) const {
  bool has_draft = fresh;
  const auto send = [&](const auto& put) -> Result<void> {
    if (!has_draft) {
      if (auto got = Get(backup.name, draft, stop); !got) return got;
      has_draft = true;
    }
    return put();
  };

  DeliveryReport report;
  report.cluster_boxes = cluster_boxes;
  if (!fresh) report.inside = inside.List(plan.volume, stop);
  if (report.inside && std::ranges::count(*report.inside, backup.name, &Backup::name) == 0) {
    report.put_inside = send([&] { return inside.Put(backup.name, draft, BoxesAskedFor(plan), stop); });
    report.inside = inside.List(plan.volume, stop);
  }
  if (!plan.outside.empty()) {
    // The list comes first: it finds a wrong address or wrong keys before gigabytes are sent.
    report.outside = outside ? outside->List(plan.volume, stop) : std::unexpected(outside.error());
    if (report.outside && backup.proven_in != plan.outside) {
      const Result<void> put = send([&] { return outside->Put(backup.name, draft, stop); });
      report.outside = put ? outside->List(plan.volume, stop) : std::unexpected(put.error());
    }
  }

  DeliveryVerdict verdict = JudgeDelivery(backup.name, plan, report);
  const auto remove = [&](const auto& place, const Backup& old) {
    if (const auto removed = place.Remove(old.name, stop); !removed)
      verdict.remark = old.name + " could not be removed: " + removed.error().message;
  };
  for (const Backup& old : verdict.expired_inside) remove(inside, old);
  for (const Backup& old : verdict.expired_outside) remove(*outside, old);
  return verdict;
}

}  // namespace hs
