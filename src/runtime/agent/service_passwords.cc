#include "runtime/agent/service_passwords.h"

#include "api/access/hidden.h"
#include "core/intent/notes.h"
#include "runtime/crypto/secret_box.h"

namespace hs {

void HideServicePasswords(const ServiceSpec& spec, const Documents& documents, const Identity& identity,
                          std::string& sentence) {
  if (!HasQuotes(sentence)) return;
  Passwords passwords;
  AddPasswordsOf(spec, passwords);
  for (const Mount& mount : spec.mounts) {
    if (mount.kind != MountKind::kSecret) continue;
    if (const SecretDoc* secret = SecretWithMark(documents, mount.source, mount.content))
      passwords.Add(OpenSecret(SecretsOf(identity), Unkept(*secret)).value_or(""));
  }
  sentence = passwords.HideInQuotes(sentence);
}

}  // namespace hs
