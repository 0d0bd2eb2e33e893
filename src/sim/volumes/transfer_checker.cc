#include "sim/volumes/transfer_checker.h"

#include <algorithm>

namespace hs::sim {
namespace {

std::string InsteadOf(const Rows& found, const Rows& due) {
  return std::to_string(found.size()) + " rows instead of the " + std::to_string(due.size()) +
         " acknowledged ones";
}

}  // namespace

void TransferChecker::Report(const std::string& what) {
  if (violations_.size() >= 5) return;
  violations_.push_back(std::to_string(ToSeconds(world_.now().time_since_epoch()) - 3600) + " s: " + what);
}

void TransferChecker::OnImportAcknowledged(HostIndex host, const std::string& volume, const Rows& archive) {
  History& history = volumes_[volume];
  history.promised = true;
  if (!history.installed.contains(archive))
    Report(world_.host(host).meta.name + " acknowledges an import into " + volume + " that did not happen");
}

void TransferChecker::OnWriterStarted(HostIndex host, const std::string& volume, const Rows& found,
                                      const std::vector<HostIndex>& writers) {
  const std::string starts = world_.host(host).meta.name + " starts a writer of " + volume;
  if (!writers.empty()) Report(starts + " beside one on " + world_.host(writers.front()).meta.name);
  const Rows& due = volumes_[volume].rows;
  if (found != due) Report(starts + " on " + InsteadOf(found, due));
}

void TransferChecker::OnRowAcknowledged(HostIndex host, const std::string& volume, const Rows& rows) {
  History& history = volumes_[volume];
  history.promised = true;
  history.rows.push_back(rows.back());
  if (rows != history.rows)
    Report(world_.host(host).meta.name + " writes " + volume + ", which has " +
           InsteadOf(rows, history.rows));
}

void TransferChecker::OnImported(HostIndex host, const std::string& volume, const Rows& rows,
                                 const std::vector<HostIndex>& writers) {
  History& history = volumes_[volume];
  const std::string replaces = world_.host(host).meta.name + " replaces " + volume;
  if (!history.archives.contains(rows)) Report(replaces + " by what is no whole archive");
  if (!writers.empty())
    Report(replaces + " while it is written on " + world_.host(writers.front()).meta.name);
  history.installed.insert(rows);
  history.rows = rows;
}

void TransferChecker::OnEnd(const std::string& volume, bool has_place, const Rows* rows) {
  const History& history = volumes_[volume];
  if (!has_place) {
    if (history.promised) Report(volume + " was acknowledged, and no document names its box");
    return;
  }
  const Rows found = rows == nullptr ? Rows{} : *rows;
  if (found != history.rows) Report(volume + " ends with " + InsteadOf(found, history.rows));
}

}  // namespace hs::sim
