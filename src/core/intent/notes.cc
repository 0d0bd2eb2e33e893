#include "core/intent/notes.h"

#include <charconv>
#include <sstream>

#include "base/hash.h"
#include "core/intent/bus_notes.h"
#include "core/intent/command_notes.h"
#include "core/intent/desired.h"
#include "core/intent/keys.h"
#include "core/intent/own_addresses_note.h"
#include "core/intent/pull_notes.h"

namespace hs {
namespace {

constexpr std::string_view kAllNotes = ".stack-";

// Short, since only the first 46 characters of a long subject stand in its key.
std::string NoteName(std::string_view stack) {
  const std::uint64_t print = Hash64(stack);
  std::uint8_t bytes[8];
  for (int i = 0; i < 8; ++i) bytes[i] = static_cast<std::uint8_t>(print >> (56 - 8 * i));
  return std::string(kAllNotes) + HexOf(bytes, sizeof bytes) + ".";
}

std::string NoteName(const RevisionId& revision) {
  return NoteName(revision.stack) + std::to_string(revision.number) + ".";
}

std::string KeptName(const RevisionId& revision, std::string_view secret) {
  return NoteName(revision) + "secret." + std::string(secret);
}

std::string BroughtName(const RevisionId& revision, std::string_view secret) {
  return NoteName(revision) + "own.secret." + std::string(secret);
}

// Both sides of a cut give out the same numbers. A note that is older than the revision is about the one that lost.
const SecretDoc* NoteAfter(const Documents& documents, const RevisionId& revision, const std::string& name) {
  const auto note = documents.find(SecretKey(name));
  if (note == documents.end()) return nullptr;
  const auto about = documents.find(StackKey(revision.stack, revision.number));
  if (about == documents.end() || note->second.stamp < about->second.stamp) return nullptr;
  return std::get_if<SecretDoc>(&note->second.body);
}

// A document with a mark is not sealed when it is written.
SecretDoc OpenNote(std::string name, std::string_view text) {
  SecretDoc note{std::move(name), std::string(text), {}};
  note.mark.bytes.fill(1);
  return note;
}

const std::string* TextOfNote(const SecretDoc* note) { return note == nullptr ? nullptr : &note->sealed; }

std::string StopName(std::string_view stack, std::string_view service) {
  return NoteName(stack) + "stop-" + std::string(service);
}

std::string PullName(std::string_view stack, std::string_view service) {
  return NoteName(stack) + "pull-" + std::string(service);
}

const std::string* TextOfNote(const Document* note) {
  return note == nullptr ? nullptr : TextOfNote(std::get_if<SecretDoc>(&note->body));
}

}  // namespace

std::string NotesOf(std::string_view stack) { return SecretKey(NoteName(stack)); }
std::string NotesOf(const RevisionId& revision) { return SecretKey(NoteName(revision)); }

const SecretDoc* FindSecret(const Documents& documents, std::string_view name) {
  const auto found = documents.find(SecretKey(name));
  return found == documents.end() ? nullptr : std::get_if<SecretDoc>(&found->second.body);
}

SecretDoc KeptFor(const RevisionId& revision, const SecretDoc& secret) {
  return {KeptName(revision, NameOfText(secret.name)), secret.sealed, secret.mark};
}

SecretDoc BroughtBy(const RevisionId& revision, const SecretDoc& secret) {
  return {BroughtName(revision, NameOfText(secret.name)), secret.sealed, secret.mark};
}

const SecretDoc* KeptSecret(const Documents& documents, const RevisionId& revision, std::string_view name) {
  const SecretDoc* own = FindSecret(documents, BroughtName(revision, name));
  return own != nullptr ? own : NoteAfter(documents, revision, KeptName(revision, name));
}

const SecretDoc* SecretOfRevision(const Documents& documents, const RevisionId& revision,
                                  std::string_view name) {
  const SecretDoc* kept = KeptSecret(documents, revision, name);
  return kept != nullptr ? kept : FindSecret(documents, name);
}

const SecretDoc* SecretWithMark(const Documents& documents, std::string_view name, const Digest& mark) {
  const SecretDoc* present = FindSecret(documents, name);
  if (!mark || (present != nullptr && present->mark == mark)) return present;
  for (const auto& [key, document] : DocumentsUnder(documents, SecretKey(kAllNotes))) {
    const auto* kept = std::get_if<SecretDoc>(&document.body);
    if (kept != nullptr && kept->mark == mark && NameOfText(kept->name) == name) return kept;
  }
  return nullptr;
}

SecretDoc Unkept(const SecretDoc& secret) {
  return {std::string(NameOfText(secret.name)), secret.sealed, secret.mark};
}

SecretDoc FailureNote(const RevisionId& revision, std::string_view cause) {
  return OpenNote(NoteName(revision) + "failed", cause);
}

const std::string* FailureOf(const Documents& documents, const RevisionId& revision) {
  return TextOfNote(NoteAfter(documents, revision, NoteName(revision) + "failed"));
}

std::string BusSecretOf(std::string_view stack) { return NoteName(stack) + "bus"; }

SecretDoc OriginNote(std::string_view stack, std::string_view text) {
  return OpenNote(NoteName(stack) + "origin", text);
}

const std::string* OriginOf(const Documents& documents, std::string_view stack) {
  return TextOfNote(FindSecret(documents, NoteName(stack) + "origin"));
}

SecretDoc OwnAddressesNote(std::string_view stack) { return OpenNote(NoteName(stack) + "addresses", "own"); }

bool HasOwnAddresses(const Documents& documents, std::string_view stack) {
  return FindSecret(documents, NoteName(stack) + "addresses") != nullptr;
}

SecretDoc AuthorNote(const RevisionId& revision, const RevisionAuthor& author) {
  return OpenNote(NoteName(revision) + "author", author.person + "\n" + author.action);
}

std::string AuthorKey(const RevisionId& revision) { return SecretKey(NoteName(revision) + "author"); }

RevisionAuthor AuthorIn(const Document* note) {
  const std::string* text = TextOfNote(note);
  const std::size_t end = text == nullptr ? std::string::npos : text->find('\n');
  if (end == std::string::npos) return {};
  return {text->substr(0, end), text->substr(end + 1)};
}

SecretDoc StopNote(std::string_view stack, std::string_view service, const StoppedService& stopped) {
  return OpenNote(StopName(stack, service), stopped.level ? std::to_string(*stopped.level) : "auto");
}

std::string StopKey(std::string_view stack, std::string_view service) {
  return SecretKey(StopName(stack, service));
}

std::optional<StoppedService> StopIn(const Document* scale, const Document* note) {
  const auto* asked = scale == nullptr ? nullptr : std::get_if<ScaleOverride>(&scale->body);
  const std::string* text = TextOfNote(note);
  if (asked == nullptr || asked->replicas != 0 || text == nullptr || note->stamp < scale->stamp)
    return std::nullopt;
  std::uint32_t level = 0;
  if (std::from_chars(text->data(), text->data() + text->size(), level).ec != std::errc{})
    return StoppedService{};
  return StoppedService{level};
}

std::string PullKey(std::string_view stack, std::string_view service) {
  return SecretKey(PullName(stack, service));
}

// One line of words, then the zone, which may hold anything.
SecretDoc PullNote(std::string_view stack, std::string_view service, const Pull& pull) {
  return OpenNote(PullName(stack, service),
                  pull.toward + " " + pull.box.Hex() + " " + std::to_string(pull.most) + " " +
                      std::to_string(pull.bytes_s) + " " + std::to_string(pull.percent) + "\n" + pull.zone);
}

std::optional<Pull> PullOf(const Documents& documents, std::string_view stack, std::string_view service) {
  const std::string* text = TextOfNote(FindSecret(documents, PullName(stack, service)));
  const std::size_t end = text == nullptr ? std::string::npos : text->find('\n');
  if (end == std::string::npos) return std::nullopt;
  Pull pull;
  std::string box;
  std::istringstream words(text->substr(0, end));
  words >> pull.toward >> box >> pull.most >> pull.bytes_s >> pull.percent;
  const auto id = NodeId::FromHex(box);
  if (!words || !id) return std::nullopt;
  pull.box = *id;
  pull.zone = text->substr(end + 1);
  return pull;
}

}  // namespace hs
