// API tokens as documents: whose a token is, and what makes a new one good.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "api/api.h"
#include "core/model/notes.h"
#include "runtime/crypto/token.h"

namespace hs {

// Null when there is none.
using FindDocument = std::function<const Document*(const std::string& key)>;

TokenName NamedToken(const std::string& id, const FindDocument& find);

// The error says why the token is not good, as far as its holder may know. `ca`: of this cluster.
Result<Who> HolderOf(std::string_view text, const CaFingerprint& ca, WallMs now_ms, const FindDocument& find);

// The document that makes `token` good for what was asked.
std::pair<std::string, DocumentBody> DocumentFor(const JoinToken& token, const CreateTokenCommand& asked,
                                                 WallMs now_ms);
// The same with the note of its name.
std::vector<std::pair<std::string, DocumentBody>> DocumentsFor(const JoinToken& token,
                                                               const CreateTokenCommand& asked,
                                                               WallMs now_ms);

}  // namespace hs
