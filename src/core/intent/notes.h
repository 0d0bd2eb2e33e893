// Notes about stacks and their revisions: which revision failed, the secrets that it ran with, where the stack came from.
//
// A note is a document of the kind of secrets whose name begins with a dot. Version 0.2 keeps such documents whole and reads
// none of them, so they need no new format (core/model/format.h). Pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "core/model/document.h"

namespace hs {

using Documents = std::map<std::string, Document>;

struct RevisionId {
  std::string stack;
  std::uint64_t number = 0;  // 0: one that is not written yet
};

// The beginning of the keys of all notes about a stack, and of those about one of its revisions.
std::string NotesOf(std::string_view stack);
std::string NotesOf(const RevisionId& revision);

// Null: there is none, or it was removed.
const SecretDoc* FindSecret(const Documents& documents, std::string_view name);

// A revision uses the present text of a secret, unless a text is kept for it. A kept text stays sealed as it was.
// KeptFor is for a revision that is there, BroughtBy for one that is about to be written.
SecretDoc KeptFor(const RevisionId& revision, const SecretDoc& secret);
SecretDoc BroughtBy(const RevisionId& revision, const SecretDoc& secret);
const SecretDoc* KeptSecret(const Documents& documents, const RevisionId& revision, std::string_view name);
// The kept text if there is one, else the present one.
const SecretDoc* SecretOfRevision(const Documents& documents, const RevisionId& revision,
                                  std::string_view name);
// The present or a kept text with this mark; with a zero mark the present one.
const SecretDoc* SecretWithMark(const Documents& documents, std::string_view name, const Digest& mark);
// As it was before it was kept.
SecretDoc Unkept(const SecretDoc& secret);

// The name of the secret whose text a document holds, which is part of its seal.
inline std::string_view NameOfText(std::string_view document) {
  constexpr std::string_view kKept = ".secret.";
  const std::size_t at = document.starts_with(".stack-") ? document.find(kKept) : std::string_view::npos;
  return at == std::string_view::npos ? document : document.substr(at + kKept.size());
}

// Why the revision had not come to run when the next one replaced it; null: it had, or that is not known.
SecretDoc FailureNote(const RevisionId& revision, std::string_view cause);
const std::string* FailureOf(const Documents& documents, const RevisionId& revision);

// core/intent/origin.h has what the text says.
SecretDoc OriginNote(std::string_view stack, std::string_view text);
const std::string* OriginOf(const Documents& documents, std::string_view stack);

}  // namespace hs
