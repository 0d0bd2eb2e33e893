#include "wire/audit/audit_codec.h"

#include <algorithm>
#include <array>

#include "base/text.h"
#include "wire/data/packing.h"

namespace hs {
namespace {

constexpr std::array<std::string_view, 3> kKindWords{"change", "write", "read"};
constexpr std::size_t kFieldBytesMax = 128, kSubjectBytesMax = 1200;

void AddField(std::string& line, std::string_view text, std::size_t bytes_max = kFieldBytesMax) {
  line += '\t';
  for (const char c : text.substr(0, bytes_max))
    line += static_cast<unsigned char>(c) < 0x20 || c == 0x7f ? '?' : c;
}

std::optional<AuditEntry> ParseLine(std::string_view line) {
  if (std::ranges::count(line, '\t') < 9) return std::nullopt;
  AuditEntry entry;
  std::uint8_t amends = 0, kind = 0, outcome = 0;
  const auto take = [&line](auto&... numbers) { return (ReadInteger(TakeUpTo(line, '\t'), numbers) && ...); };
  if (!take(entry.id.at_ms, entry.id.serial, amends, kind, outcome)) return std::nullopt;
  entry.amends = amends != 0;
  entry.kind = static_cast<AuditKind>(kind);
  entry.outcome = static_cast<AuditOutcome>(outcome);
  if (entry.kind > AuditKind::kRead || entry.outcome > AuditOutcome::kFailed) return std::nullopt;
  for (std::string* field : {&entry.who, &entry.address, &entry.box, &entry.action, &entry.subject})
    *field = TakeUpTo(line, '\t');
  return entry;
}

Packer& PackId(Packer& out, SegmentId id) {
  return out.Number(static_cast<std::uint64_t>(id.kind), 1).Number(id.number);
}

SegmentId UnpackId(Unpacker& in) {
  const auto kind = static_cast<AuditKind>(in.Number(1));
  if (kind > AuditKind::kRead) in.Refuse();
  return {kind, in.Number()};
}

}  // namespace

std::string AuditLine(const AuditEntry& entry) {
  std::string line = std::to_string(entry.id.at_ms);
  AddField(line, std::to_string(entry.id.serial));
  for (const int number :
       {entry.amends ? 1 : 0, static_cast<int>(entry.kind), static_cast<int>(entry.outcome)})
    AddField(line, std::to_string(number));
  for (const std::string* field : {&entry.who, &entry.address, &entry.box, &entry.action})
    AddField(line, *field);
  AddField(line, entry.subject, kSubjectBytesMax);
  line += '\n';
  return line;
}

void SearchAuditLines(std::string_view lines, AuditSearch& search) {
  while (lines.contains('\n')) {
    if (auto entry = ParseLine(TakeUpTo(lines, '\n'))) search.Add(*std::move(entry));
  }
}

std::string SegmentFileName(SegmentId id) {
  return std::string(kKindWords.at(static_cast<std::size_t>(id.kind))) + "-" + std::to_string(id.number);
}

std::optional<SegmentId> ParseSegmentFileName(std::string_view name) {
  std::string_view rest = name;
  const auto kind = std::ranges::find(kKindWords, TakeUpTo(rest, '-'));
  SegmentId id{static_cast<AuditKind>(kind - kKindWords.begin())};
  if (kind == kKindWords.end() || !ReadInteger(rest, id.number) || SegmentFileName(id) != name)
    return std::nullopt;
  return id;
}

std::string EncodeAuditPieces(const std::vector<AuditPiece>& pieces) {
  Packer out;
  out.Number(pieces.size(), 4);
  for (const AuditPiece& piece : pieces) {
    PackId(out, piece.segment.id).Number(piece.segment.size, 4);
    out.Number(static_cast<std::uint64_t>(piece.segment.newest_ms), 6)
        .Number(piece.offset, 4)
        .Text(piece.bytes);
  }
  return out.Take();
}

std::optional<std::vector<AuditPiece>> DecodeAuditPieces(std::string_view bytes) {
  Unpacker in(bytes);
  std::vector<AuditPiece> pieces;
  for (std::uint64_t left = in.Number(4); left > 0 && in.good(); --left) {
    AuditPiece& piece = pieces.emplace_back();
    piece.segment = {UnpackId(in), in.Number(4), static_cast<WallMs>(in.Number(6))};
    piece.offset = in.Number(4);
    piece.bytes = in.Text();
    piece.length = piece.bytes.size();
    if (piece.offset + piece.length > piece.segment.size) in.Refuse();
  }
  if (!in.good()) return std::nullopt;
  return pieces;
}

std::string EncodeAuditReceipt(const AuditReceipt& receipt) {
  Packer out;
  out.Number(receipt.size(), 4);
  for (const auto& [id, size] : receipt) PackId(out, id).Number(size, 4);
  return out.Take();
}

std::optional<AuditReceipt> DecodeAuditReceipt(std::string_view bytes) {
  Unpacker in(bytes);
  AuditReceipt receipt;
  for (std::uint64_t left = in.Number(4); left > 0 && in.good(); --left) {
    const SegmentId id = UnpackId(in);
    receipt[id] = in.Number(4);
  }
  if (!in.good()) return std::nullopt;
  return receipt;
}

std::string EncodeAuditPart(const std::vector<AuditEntry>& entries) {
  std::string lines;
  for (const AuditEntry& entry : entries) lines += AuditLine(entry);
  return Packer().Text(lines).Take();
}

bool SearchAuditPart(std::string_view bytes, AuditSearch& search) {
  Unpacker in(bytes);
  SearchAuditLines(in.Text(), search);
  return in.good();
}

}  // namespace hs
