#include "wire/compose/stored_reader.h"

#include <utility>

#include "base/text.h"
#include "core/intent/keys.h"
#include "core/model/mounts.h"
#include "core/volumes/mount_changes.h"
#include "wire/names.h"

namespace hs::compose {
namespace {

void ReadStoredDigest(Reader& reader, const Spot& spot, Digest& out) {
  const auto text = reader.NonEmpty(spot);
  if (!text) return;
  const auto digest = Digest::FromHex(*text);
  if (!digest || !*digest) return reader.Problem(spot, "is not a digest of 64 hexadecimal digits");
  out = *digest;
}

void ReadStoredMode(Reader& reader, const Spot& spot, std::uint32_t& mode) {
  const std::string text = reader.Text(spot).value_or("0");
  if (!ReadInteger(text, mode, 8) || mode > 07777) reader.Problem(spot, "is not a file's mode such as 0440");
}

template <typename Fits>
void ReadStoredWord(Reader& reader, const Spot& spot, Fits fits, const char* otherwise, std::string& out) {
  const auto text = reader.NonEmpty(spot);
  if (text && !fits(*text)) return reader.Problem(spot, otherwise);
  Set(text, out);
}

}  // namespace

void ReadStoredService(Draft& draft, const Spot& spot) {
  Reader& reader = draft.reader;
  KeyTable handlers;
  if (draft.container) {
    ContainerSpec& container = *draft.spec.container;
    const auto is_host = [](const std::string& text) { return IsWord(text, ".-_", 253); };
    handlers.push_back({"image", [&](const Spot& at) { ReadStoredDigest(reader, at, container.digest); }});
    handlers.push_back({"hostname", [&, is_host](const Spot& at) {
                          ReadStoredWord(reader, at, is_host, "is not a host's name", container.hostname);
                        }});
  } else {
    handlers.push_back({"bundle", [&](const Spot& at) { ReadStoredDigest(reader, at, draft.spec.bundle); }});
  }
  reader.Keys(spot, handlers);
}

void ReadSecretVariable(Reader& reader, const Spot& spot, Mount& mount) {
  ReadStoredWord(reader, spot, IsSecretVariable,
                 "must be the name of a variable, such as DB_PASSWORD, that does not begin with HOMEOSTAT_",
                 mount.variable);
}

void ReadStoredMount(Reader& reader, const Spot& spot, Mount& mount) {
  const auto is_file = [](const std::string& text) {
    return IsLine(text, 255) && !text.contains('/') && text != "..";
  };
  const auto is_owner = [](const std::string& text) {
    return IsWord(text, "._-:", 130) && text.contains(':');
  };
  const Reader::Handler handlers[] = {
      {"files", [&](const Spot& at) { ReadStoredDigest(reader, at, mount.content); }},
      {"file",
       [&](const Spot& at) { ReadStoredWord(reader, at, is_file, "is not a file's name", mount.file); }},
      {"secret",
       [&](const Spot& at) {
         ReadStoredWord(reader, at, IsLongName, "is not a secret's name", mount.secret);
       }},
      {"owner",
       [&](const Spot& at) { ReadStoredWord(reader, at, is_owner, "must be UID:GID", mount.owner); }},
      {"mode", [&](const Spot& at) { ReadStoredMode(reader, at, mount.mode); }},
      {"variable", [&](const Spot& at) { ReadSecretVariable(reader, at, mount); }},
      {"from_image",
       [&](const Spot& at) { mount.source = reader.Bool(at).value_or(false) ? kImageScratch : ""; }},
  };
  reader.Keys(spot, handlers);
}

bool FinishStoredMount(Reader& reader, const Spot& spot, const std::string& type, Mount& mount) {
  const char* problem = nullptr;
  const bool has_files = static_cast<bool>(mount.content);
  if (!mount.source.empty() && type != "tmpfs") {
    problem = "x-stored.from_image needs type: tmpfs";
  } else if (type == "x-stored" && has_files != mount.secret.empty()) {
    problem = "type: x-stored needs either x-stored.files or x-stored.secret";
  } else if (type == "x-stored") {
    mount.kind = has_files ? MountKind::kContent : MountKind::kSecret;
    mount.source = std::exchange(mount.secret, "");
    mount.read_only = true;
  } else if ((has_files || !mount.secret.empty()) && type != "volume") {
    problem = "x-stored.files and x-stored.secret need type: x-stored or volume";
  }
  if (problem != nullptr) reader.Problem(spot, problem);
  return problem == nullptr;
}

}  // namespace hs::compose
