// The places that hold the copies of one volume: the cluster, and the place outside that its plan names.
//
// Moves copies to them and from them; core/volumes decides what the results mean. All calls block.
#pragma once

#include <cstdint>
#include <filesystem>
#include <stop_token>
#include <string>
#include <vector>

#include "core/volumes/backup_delivery.h"
#include "runtime/backup/inside.h"
#include "runtime/backup/outside.h"

namespace hs {

struct BackupPlaces {
  CopyPlan plan;
  InsideCopies inside;
  Result<OutsideCopies> outside;  // counts only where the plan names a place

  // From all places. Fails if one of them cannot be listed.
  Result<std::vector<Backup>> List(const std::stop_token& stop) const;
  // From the first place that has it. `name`: as in the cluster.
  Result<void> Get(const std::string& name, const std::filesystem::path& file,
                   const std::stop_token& stop) const;
  // Brings the copy to each place that lacks it, then removes the copies that expire.
  // `draft` holds the copy if it is `fresh`; else the copy is fetched there when it is needed.
  DeliveryVerdict Deliver(const PendingBackup& backup, const std::filesystem::path& draft, bool fresh,
                          std::uint32_t cluster_boxes, const std::stop_token& stop) const;
};

}  // namespace hs
