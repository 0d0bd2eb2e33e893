// What secrets and the notes about stacks (core/model/notes.h) say, taken together with the documents that they are about.
// Pure functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/model/notes.h"

namespace hs {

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

// Why the revision had not come to run when the next one replaced it. Nothing: it had, or that is not known.
std::optional<FailedRevision> FailureOf(const Documents& documents, const RevisionId& revision);

// `stop` is a scale override of 0, which every version honours, and after it a StopNote. A later scale command makes the note
// void. `scale`, `note`: those two documents, or null. Nothing: the service is not stopped.
std::optional<StoppedService> StopIn(const Document* scale, const Document* note);

}  // namespace hs
