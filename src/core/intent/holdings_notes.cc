#include "core/intent/holdings_notes.h"

#include <algorithm>

#include "core/intent/desired.h"
#include "core/intent/keys.h"

namespace hs {
namespace {

constexpr std::string_view kHoldingsNotes = ".objects-";

}  // namespace

std::string HoldingsKeys() { return SecretKey(kHoldingsNotes); }
std::string HoldingsKey(NodeId box) { return HoldingsKeys() + box.Hex(); }

SecretDoc DocumentOf(const HoldingsNote& note) {
  SecretDoc document{
      std::string(kHoldingsNotes) + note.box.Hex(), note.address.ToString() + "\n" + note.text, {}};
  document.mark.bytes.fill(1);  // a document with a mark is not sealed
  return document;
}

std::vector<HoldingsNote> HoldingsNotes(const Documents& documents) {
  std::vector<HoldingsNote> notes;
  for (const auto& [key, document] : DocumentsUnder(documents, HoldingsKeys())) {
    const auto* body = std::get_if<SecretDoc>(&document.body);
    if (body == nullptr) continue;
    const auto box = NodeId::FromHex(std::string_view(body->name).substr(kHoldingsNotes.size()));
    if (!box) continue;
    const auto trust = documents.find(NodeKey(*box));
    if (trust == documents.end() || trust->second.IsTombstone()) continue;
    const std::string& text = body->sealed;
    const std::size_t line = std::min(text.find('\n'), text.size());
    notes.push_back({*box, Endpoint::Parse(text.substr(0, line)).value_or(Endpoint{}),
                     text.substr(std::min(line + 1, text.size()))});
  }
  return notes;
}

}  // namespace hs
