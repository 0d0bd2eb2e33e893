#include "core/intent/path_notes.h"

#include <algorithm>
#include <sstream>

#include "base/hash.h"
#include "core/model/places.h"

namespace hs {
namespace {

constexpr std::string_view kPathNotes = ".path-";

std::string PathNoteName(const PathRecord& record) {
  const std::string subject = record.service + " " + (record.binds ? "" : record.box.Hex()) + record.path;
  return std::string(kPathNotes) + std::to_string(Hash64(subject));
}

}  // namespace

std::string PathNoteKey(const PathRecord& record) { return SecretKey(PathNoteName(record)); }

SecretDoc PathNote(const PathRecord& record) {
  SecretDoc note{
      PathNoteName(record),
      (record.binds ? "only " : "each ") + record.box.Hex() + " " + record.service + " " + record.path,
      {}};
  note.mark.bytes.fill(1);  // a document with a mark is not sealed
  return note;
}

std::optional<PathRecord> PathRecordIn(const Document& document) {
  const auto* note = std::get_if<SecretDoc>(&document.body);
  if (note == nullptr || !note->name.starts_with(kPathNotes)) return std::nullopt;
  std::istringstream text(note->sealed);
  PathRecord record;
  std::string kind, hex;
  text >> kind >> hex >> record.service >> std::ws;
  std::getline(text, record.path);
  const auto box = NodeId::FromHex(hex);
  if (!box || !IsPathName(record.path)) return std::nullopt;
  record.box = *box;
  record.binds = kind == "only";
  return record;
}

std::vector<PathRecord> PathRecords(const Documents& documents) {
  std::vector<PathRecord> records;
  for (const auto& [key, document] : DocumentsUnder(documents, SecretKey(kPathNotes))) {
    if (auto record = PathRecordIn(document)) records.push_back(*std::move(record));
  }
  return records;
}

std::vector<PathRecord> BindingRecords(const std::vector<PathRecord>& records, const ServiceSpec& spec) {
  std::vector<PathRecord> own;
  if (spec.global || spec.survive > 0) return own;
  for (const PathRecord& record : records) {
    const auto shows = [&](const DataPlace& place) {
      return ShareBytes(place, PlaceOfPathName(record.path));
    };
    if (record.binds && record.service == spec.name && std::ranges::any_of(PlacesOfService(spec), shows))
      own.push_back(record);
  }
  return own;
}

std::vector<PathRecord> RecordsDue(const std::vector<DesiredService>& asked, const ServiceSpec& version,
                                   NodeId box, const Labels& labels) {
  std::vector<PathRecord> due;
  if (version.global || !WrittenPlace(version, PlaceKind::kBoxPath)) return due;
  const auto service = std::ranges::find(
      asked, version.name, [](const DesiredService& each) -> const std::string& { return each.spec.name; });
  if (service == asked.end()) return due;
  const bool alone = service->replicas <= 1 && service->spec.replicas <= 1 && !service->spec.scale;
  // A mirror must fail over, whatever else its services write.
  const bool binds = alone && !service->bond.survives;
  for (const DataPlace& place : PlacesOfService(version)) {
    if (place.kind == PlaceKind::kBoxPath && place.writes && !IsServed(place, labels))
      due.push_back({version.name, place.Name(), box, binds});
  }
  return due;
}

}  // namespace hs
