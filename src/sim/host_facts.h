// What a simulated box answers when its Box asks. Secrets are not sealed, and no text is a certificate.
#pragma once

#include <algorithm>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "core/box/contract.h"

namespace hs::sim {

struct HostFacts final : BoxFacts {
  using Names = std::vector<std::string>;

  Names Folders() const override { return folders(); }
  bool HasContent(const std::string& volume) const override {
    return std::ranges::count(folders(), volume) > 0;
  }
  bool IsGone(const std::string&, const Stamp&) const override { return false; }
  Names Users(const std::string& volume) const override { return users(volume); }
  bool IsCopied(const std::string& volume) const override { return transferred(volume); }
  bool IsInUse(const std::string& volume) const override {
    return in_use.contains(volume) || transferred(volume) || !users(volume).empty();
  }
  bool IsLinked(const std::string&, const std::string&) const override { return false; }
  std::string MirrorLack() const override { return {}; }
  std::uint32_t ClusterBoxes() const override { return boxes; }
  Result<std::string> Open(const SecretDoc& secret) const override { return secret.sealed; }
  Result<CertificateClerk::Span> SpanOf(const std::string&, const std::string&) const override {
    return BadInput("is simulated");
  }
  std::string Thumbprint(const std::string&) const override { return {}; }

  std::function<Names()> folders = [] { return Names(); };
  std::function<Names(const std::string& volume)> users = [](const std::string&) { return Names(); };
  std::function<bool(const std::string& volume)> transferred = [](const std::string&) { return false; };
  // Why the box refuses to start such a replica now; empty: it does not.
  std::function<std::string(const ServiceSpec&)> barred = [](const ServiceSpec&) { return std::string(); };
  std::set<std::string> in_use;  // beside those with users
  std::uint32_t boxes = 1;
};

}  // namespace hs::sim
