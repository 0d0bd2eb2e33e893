// What happens to documents, as events for people.
#pragma once

#include <optional>
#include <string>

#include "core/intent/keys.h"
#include "core/intent/store.h"
#include "core/model/event.h"
#include "core/model/notes.h"

namespace hs {

// A change of the secret restarts these. Certificates and the keys of backups are taken without a restart.
std::vector<std::string> ServicesThatMount(const std::vector<DesiredService>& services,
                                           const std::string& secret);

// `subject`: what the document is about, as people call it. Nothing when only the stamp is new.
std::optional<Decision> NewsOf(const DocumentChanged& change, const ParsedKey& key,
                               const std::string& subject, const Documents& documents,
                               const std::vector<DesiredService>& services);
Decision NewsOf(const DocumentHeldBack& held);
Decision NewsOf(const DocumentRestamped& restamped);
Decision NewsOf(const DocumentConflict& conflict);

}  // namespace hs
