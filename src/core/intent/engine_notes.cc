#include "core/intent/engine_notes.h"

#include <algorithm>
#include <string_view>

#include "base/text.h"
#include "core/intent/keys.h"

namespace hs {
namespace {

constexpr std::size_t kRosterSeatsMax = 16;

std::string RosterNames(Engine engine) { return engine == Engine::kEtcd ? ".engine-etcd." : ".engine-bus."; }

template <typename Field>
bool TakeRosterNumber(std::string_view& text, std::uint64_t max, Field& field) {
  const std::string_view word = TakeUpTo(text, ' ');
  std::uint64_t number = 0;
  if (!ReadInteger(word, number) || number > max) return false;
  field = static_cast<Field>(number);
  return true;
}

}  // namespace

std::string RosterKeys(Engine engine) { return SecretKey(RosterNames(engine)); }

std::string RosterKey(Engine engine, std::uint64_t generation) {
  return SecretKey(RosterNames(engine) + std::to_string(generation));
}

// "ENGINE GENERATION PHASE NUMBER_LAST RESTED", then " NUMBER BOX VOTES" for each seat.
SecretDoc RosterNote(const Roster& roster) {
  std::string text = std::to_string(static_cast<int>(roster.engine)) + " " +
                     std::to_string(roster.generation) + " " +
                     std::to_string(static_cast<int>(roster.phase)) + " " +
                     std::to_string(roster.number_last) + (roster.rested ? " 1" : " 0");
  for (const Seat& seat : roster.seats)
    text += " " + std::to_string(seat.number) + " " + seat.box.Hex() + (seat.votes ? " 1" : " 0");
  SecretDoc note{RosterNames(roster.engine) + std::to_string(roster.generation), std::move(text), {}};
  note.mark.bytes.fill(1);  // a document with a mark is not sealed when it is written
  return note;
}

std::vector<std::pair<std::string, DocumentBody>> RosterWrites(Engine engine,
                                                               const std::vector<Roster>& rosters,
                                                               const std::vector<std::uint64_t>& forget) {
  std::vector<std::pair<std::string, DocumentBody>> documents;
  for (const Roster& roster : rosters)
    documents.emplace_back(RosterKey(engine, roster.generation), RosterNote(roster));
  for (const std::uint64_t generation : forget)
    documents.emplace_back(RosterKey(engine, generation), std::monostate{});
  return documents;
}

std::optional<Roster> ReadRoster(const Document& document) {
  const auto* note = std::get_if<SecretDoc>(&document.body);
  if (note == nullptr || !note->name.starts_with(".engine-")) return std::nullopt;
  constexpr std::uint64_t kNumberMax = 1U << 31;
  std::string_view text = note->sealed;
  Roster roster;
  if (!TakeRosterNumber(text, static_cast<std::uint64_t>(Engine::kBus), roster.engine) ||
      !TakeRosterNumber(text, std::uint64_t{1} << 62, roster.generation) ||
      !TakeRosterNumber(text, static_cast<std::uint64_t>(RosterPhase::kOver), roster.phase) ||
      !TakeRosterNumber(text, kNumberMax, roster.number_last) || !TakeRosterNumber(text, 1, roster.rested))
    return std::nullopt;
  while (!text.empty()) {
    Seat& seat = roster.seats.emplace_back();
    if (roster.seats.size() > kRosterSeatsMax || !TakeRosterNumber(text, roster.number_last, seat.number))
      return std::nullopt;
    const auto box = NodeId::FromHex(TakeUpTo(text, ' '));
    if (!box || !TakeRosterNumber(text, 1, seat.votes)) return std::nullopt;
    seat.box = *box;
  }
  if (roster.generation == 0 || document.key != RosterKey(roster.engine, roster.generation))
    return std::nullopt;
  return roster;
}

}  // namespace hs
