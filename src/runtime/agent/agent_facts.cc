// What the agent answers when its Box asks (BoxFacts). Nothing here touches the mount of a mirror.
#include <algorithm>

#include "runtime/agent/agent_impl.h"
#include "runtime/container/volume_folder.h"
#include "runtime/crypto/secret_box.h"
#include "runtime/crypto/site_certificate.h"
#include "runtime/mirror/agent/mirror_paths.h"
#include "runtime/os/files.h"
#include "runtime/volumes/home_marks.h"

namespace hs {

std::vector<std::string> Agent::Facts::Folders() const {
  std::vector<std::string> names;
  for (const auto& path : PathsIn(agent_.DataPath() / "volumes")) names.push_back(path.filename());
  return names;
}

bool Agent::Facts::HasContent(const std::string& volume) const {
  return HasVolumeContent(agent_.DataPath(), volume);
}

bool Agent::Facts::IsGone(const std::string& volume, const Stamp& stamp) const {
  return hs::IsGone(agent_.DataPath(), volume, stamp);
}

std::vector<std::string> Agent::Facts::Users(const std::string& volume) const {
  return agent_.processes_->UsersOf(volume);
}

bool Agent::Facts::IsCopied(const std::string& volume) const { return agent_.volumes_->IsCopied(volume); }

bool Agent::Facts::IsInUse(const std::string& volume) const {
  return IsCopied(volume) || !Users(volume).empty() || !agent_.one_offs_->UsersOf(volume).empty() ||
         !agent_.loads_->UsersOf(volume).empty();
}

bool Agent::Facts::IsLinked(const std::string& volume, const std::string& mirror) const {
  const std::filesystem::path data_dir = agent_.DataPath();
  return VolumeFolder(data_dir, volume) == std::filesystem::path(MirrorMount(data_dir, mirror)) / volume;
}

std::uint32_t Agent::Facts::ClusterBoxes() const {
  const auto holds_objects = [](const WorldBox& box) { return !box.left && !box.drained; };
  return static_cast<std::uint32_t>(
      std::max<std::ptrdiff_t>(std::ranges::count_if(agent_.data_->LookAtWorld().boxes, holds_objects), 1));
}

Result<std::string> Agent::Facts::Open(const SecretDoc& secret) const {
  return OpenSecret(SecretsOf(agent_.identity_), secret);
}

Result<CertificateClerk::Span> Agent::Facts::SpanOf(const std::string& pem, const std::string& host) const {
  const Result<CertificateSpan> span = CheckSiteCertificate(pem, host, 0);
  if (!span) return std::unexpected(span.error());
  return CertificateClerk::Span{span->from_ms, span->until_ms};
}

std::string Agent::Facts::Thumbprint(const std::string& account_key) const {
  return ThumbprintOf(account_key).value_or("");
}

}  // namespace hs
