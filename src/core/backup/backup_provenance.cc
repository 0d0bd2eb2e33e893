#include "core/backup/backup_provenance.h"

#include "base/hash.h"
#include "base/text.h"
#include "core/backup/restic_place.h"

namespace hs {
namespace {

constexpr std::string_view kRecordLetters = "abcdefghijklmnopqrstuvwxyz0123456789.-";
constexpr std::string_view kCustomWay = "by-";
constexpr std::size_t kClusterMarkDigits = 12;
constexpr std::uint64_t kPackedNothingBytesMax = 32;  // xz of an empty input

bool ReadLifeField(std::string_view text, VolumeLife& life) {
  const std::optional<LifeStart> start = ParseLifeStart(TakeUpTo(text, '-'));
  life.start = start.value_or(LifeStart::kMade);
  return start && ReadInteger(TakeUpTo(text, '-'), life.since_ms) && ReadInteger(text, life.source_ms) &&
         life.since_ms < WallMs{1} << 43;
}

}  // namespace

std::string ProvenanceText(const Provenance& record) {
  std::string text = "cluster-" + record.cluster + ".life-" + ToString(record.life.start) + "-" +
                     std::to_string(record.life.since_ms) + "-" + std::to_string(record.life.source_ms) +
                     ".revision-" + std::to_string(record.revision) + ".way-" + record.way;
  if (record.released_ms != 0) text += ".released-" + std::to_string(record.released_ms);
  if (record.manual) text += ".manual";
  if (!record.migrations.empty()) text += ".done";
  for (const std::string& mark : record.migrations) {
    if (text.size() + mark.size() < kProvenanceBytesMax) text += "-" + mark;
  }
  return text;
}

std::optional<Provenance> ParseProvenance(std::string_view text) {
  if (text.size() > kProvenanceBytesMax || text.find_first_not_of(kRecordLetters) != std::string_view::npos)
    return std::nullopt;
  Provenance record;
  for (std::string_view value : Split(text, '.')) {
    const std::string_view key = TakeUpTo(value, '-');
    if (key == "cluster") record.cluster = value;
    if (key == "way") record.way = value;
    if (key == "manual") record.manual = true;
    if (key == "done") record.migrations = SplitList(value, '-');
    if ((key == "life" && !ReadLifeField(value, record.life)) ||
        (key == "revision" && !ReadInteger(value, record.revision)) ||
        (key == "released" && !ReadInteger(value, record.released_ms)))
      return std::nullopt;
  }
  if (record.cluster.empty()) return std::nullopt;
  return record;
}

std::string ClusterMark(std::string_view id) { return std::string(id.substr(0, kClusterMarkDigits)); }

std::string ShortMark(std::uint64_t hash) {
  std::string mark;
  for (int shift = 60; shift >= 40; shift -= 4) mark += "0123456789abcdef"[hash >> shift & 15];
  return mark;
}

std::string WayOf(const BackupPlan& plan) {
  if (BackupStateFiles(plan)) return "files";
  if (!plan.dump.empty()) return plan.dump;
  std::uint64_t hash = 0;
  for (const std::string& word : plan.by) hash = CombineHash(hash, Hash64(word));
  return std::string(kCustomWay) + ShortMark(hash);
}

bool IsCustomWay(std::string_view way) { return way.starts_with(kCustomWay); }

bool IsMadeAsPlanned(const Backup& backup, const BackupPlan& plan) {
  const std::optional<Provenance> record = ParseProvenance(backup.provenance);
  return record ? record->way == WayOf(plan) : IsDump(backup.name) != BackupStateFiles(plan);
}

bool FitsDatabase(const Backup& backup, const BackupPlan& plan) {
  const std::optional<Provenance> record = ParseProvenance(backup.provenance);
  if (!record || !IsDump(backup.name) || IsCustomWay(record->way) || plan.dump.empty()) return true;
  const auto is_mysql = [](const std::string& kind) { return kind == "mysql" || kind == "mariadb"; };
  return record->way == plan.dump || (is_mysql(record->way) && is_mysql(plan.dump));
}

bool AreSizesComparable(const Backup& older, const Backup& newer) {
  if (IsDump(older.name) != IsDump(newer.name) || IsSnapshot(older.name) != IsSnapshot(newer.name))
    return false;
  const std::optional<Provenance> before = ParseProvenance(older.provenance);
  const std::optional<Provenance> after = ParseProvenance(newer.provenance);
  if (!after) return true;
  const bool same_life = before ? before->life == after->life : older.at_ms >= after->life.since_ms;
  if (!same_life && older.at_ms != after->life.source_ms) return false;
  // Another command may compress better, but it does not make data vanish.
  return !before || before->way == after->way || newer.size <= kPackedNothingBytesMax;
}

}  // namespace hs
