#include "core/intent/start_notes.h"

#include <algorithm>
#include <sstream>

#include "core/intent/keys.h"

namespace hs {
namespace {

std::string StartNoteName(NodeId box) { return ".start-" + box.Hex(); }

std::string StartNoteText(const StartNote& note) {
  return std::to_string(note.serial) + " " + std::to_string(note.writer.value) + " " +
         note.address.ToString();
}

std::optional<StartNote> ReadStartNote(std::istream& words) {
  StartNote note;
  std::string address;
  if (!(words >> note.serial >> note.writer.value >> address)) return std::nullopt;
  note.address = Endpoint::Parse(address).value_or(Endpoint{});
  return note;
}

}  // namespace

std::string StartKey(NodeId box) { return SecretKey(StartNoteName(box)); }

SecretDoc DocumentOf(NodeId box, const StartNote& note) {
  SecretDoc document{StartNoteName(box), StartNoteText(note), {}};
  document.mark.bytes.fill(1);  // a document with a mark is not sealed
  return document;
}

std::optional<StartNote> StartNoteIn(const Document* document) {
  const auto* body = document == nullptr ? nullptr : std::get_if<SecretDoc>(&document->body);
  if (body == nullptr) return std::nullopt;
  std::istringstream words(body->sealed);
  return ReadStartNote(words);
}

DiskStart NextDiskStart(const DiskStart& before, NodeId box, BootId boot,
                        const std::vector<Document>& stored) {
  DiskStart next{box, boot, {}};
  if (before.box != box) return next;
  if (stored.empty()) next.unrecorded = before.last_boot;
  const auto document = std::ranges::find(stored, StartKey(box), &Document::key);
  const std::optional<StartNote> note = StartNoteIn(document == stored.end() ? nullptr : &*document);
  next.own = note && note->writer == before.last_boot ? *note : before.own;
  return next;
}

std::string ToText(const DiskStart& start) {
  return start.box.Hex() + " " + std::to_string(start.last_boot.value) + " " + StartNoteText(start.own) +
         "\n";
}

DiskStart ParseDiskStart(const std::string& text) {
  std::istringstream words(text);
  DiskStart start;
  std::string box;
  if (!(words >> box >> start.last_boot.value)) return {};
  if (const auto id = NodeId::FromHex(box)) start.box = *id;
  start.own = ReadStartNote(words).value_or(StartNote{});
  return start;
}

}  // namespace hs
