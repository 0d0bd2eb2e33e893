// The audit log as bytes: its lines on disk, the names of its files, and the messages that copy it.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/audit/search.h"
#include "core/audit/segments.h"

namespace hs {

// Fields between tabs, and a newline; under 2,000 bytes. Control characters become '?', and long fields are cut.
std::string AuditLine(const AuditEntry& entry);
// Skips lines that are damaged or not complete, and fields that a later release has added.
void SearchAuditLines(std::string_view lines, AuditSearch& search);

std::string SegmentFileName(SegmentId id);  // change-1234
std::optional<SegmentId> ParseSegmentFileName(std::string_view name);

// No message is empty, and one that is cut short gives nothing.
std::string EncodeAuditPieces(const std::vector<AuditPiece>& pieces);
std::optional<std::vector<AuditPiece>> DecodeAuditPieces(std::string_view bytes);
std::string EncodeAuditReceipt(const AuditReceipt& receipt);
std::optional<AuditReceipt> DecodeAuditReceipt(std::string_view bytes);
std::string EncodeAuditPart(const std::vector<AuditEntry>& entries);
// False: it is no such message.
bool SearchAuditPart(std::string_view bytes, AuditSearch& search);

}  // namespace hs
