#include "runtime/image/bring.h"

#include <fmt/format.h>

#include <map>
#include <set>
#include <string>
#include <utility>

#include "core/engines/peers.h"
#include "runtime/container/config.h"
#include "runtime/image/merge.h"
#include "runtime/image/stores.h"

namespace hs {
namespace {

// For messages: FILE:LINE:COLUMN: services.web.image.
std::string At(const ImageSource& source) { return source.place.empty() ? "" : source.place + ": "; }

Error Placed(const ImageSource& source, const Error& error) {
  return {error.reaction, At(source) + error.message};
}

std::string ArchitectureOf(const ImageSource& source) {
  if (source.platform.empty()) return OwnArchitecture();
  const std::size_t slash = source.platform.find('/');
  const std::string rest = slash == std::string::npos ? source.platform : source.platform.substr(slash + 1);
  return rest.substr(0, rest.find('/'));
}

// What is only built is called by its stack and service.
std::string ReferenceOf(const std::string& stack, const ServiceSpec& service, const ImageSource& source) {
  return source.reference.empty() ? fmt::format("localhost/{}-{}", stack, service.name) : source.reference;
}

class Carrier {
 public:
  Carrier(ComposeFile& compose, const std::filesystem::path& directory, const std::filesystem::path& scratch,
          const ImageShelf& shelf)
      : compose_(compose),
        directory_(directory),
        shelf_(shelf),
        fetcher_(scratch, [this](const Digest& digest) {
          const auto known = held_.find(digest);
          return known != held_.end() ? known->second
                                      : held_.emplace(digest, shelf_.holds(digest)).first->second;
        }) {}

  Result<std::vector<std::string>> BringAll() {
    // What one service builds others may run.
    for (const ServiceSpec& service : compose_.stack.services) {
      const auto source = compose_.images.find(service.name);
      if (source == compose_.images.end() || !source->second.build) continue;
      if (const auto built = Bring(service, source->second); !built) return std::unexpected(built.error());
    }
    std::vector<std::string> told;
    std::set<std::string> keeping;
    for (ServiceSpec& service : compose_.stack.services) {
      const auto source = compose_.images.find(service.name);
      if (source == compose_.images.end()) continue;
      const auto image = Bring(service, source->second);
      if (!image) return std::unexpected(image.error());
      if (!service.container) service.container.emplace();
      service.container->image = ReferenceOf(compose_.stack.name, service, source->second);
      service.container->digest = (*image)->digest;
      service.container->layers = {(*image)->layers};
      const auto warnings = MergeImage(source->second, (*image)->config, service);
      if (!warnings) return std::unexpected(Placed(source->second, warnings.error()));
      for (const std::string& warning : *warnings) told.push_back(service.name + ": " + warning);
      source->second.volumes = (*image)->config.volumes;
      if (!(*image)->config.volumes.empty()) keeping.insert(service.name);
    }
    StopMembersFirst(compose_.stack.services, keeping);
    return told;
  }

 private:
  // `reference`: what it is called, also when it is only built.
  Result<FetchedImage> Fetch(const ImageSource& source, const std::string& reference) {
    const auto name = ParseImageName(reference);
    if (!name) return std::unexpected(Placed(source, name.error()));
    std::string store;
    if (source.build) {
      auto built = BuildImage(*source.build, directory_, *name, source.platform);
      if (!built) return std::unexpected(Placed(source, built.error()));
      store = *std::move(built);
    } else if (!source.pull_always) {
      if (shelf_.builds) store = FindInStores(*name);
      if (store.empty()) {
        if (auto pushed = shelf_.pushed(*name)) return *std::move(pushed);
      }
    }
    auto image =
        store.empty() ? fetcher_.FromRegistry(*name, ArchitectureOf(source)) : fetcher_.FromStore(store);
    if (!image)
      return Fail(image.error().reaction,
                  fmt::format("{}image {}: {}", At(source), reference, image.error().message));
    return image;
  }

  Result<const FetchedImage*> Bring(const ServiceSpec& service, const ImageSource& source) {
    const std::pair key{ReferenceOf(compose_.stack.name, service, source), source.platform};
    if (const auto known = images_.find(key); known != images_.end()) return &known->second;
    auto fetched = Fetch(source, key.first);
    if (!fetched) return std::unexpected(fetched.error());
    const FetchedImage& image = images_.emplace(key, *std::move(fetched)).first->second;
    for (const auto& [digest, file] : image.files) {
      if (std::exchange(held_[digest], true)) continue;
      if (const auto taken = shelf_.take(digest, file); !taken) return std::unexpected(taken.error());
      std::error_code ignored;
      std::filesystem::remove(file, ignored);
    }
    return &image;
  }

  ComposeFile& compose_;
  const std::filesystem::path& directory_;
  const ImageShelf& shelf_;
  std::map<Digest, bool> held_;
  ImageFetcher fetcher_;
  std::map<std::pair<std::string, std::string>, FetchedImage> images_;
};

}  // namespace

Result<std::vector<std::string>> BringImages(ComposeFile& compose, const std::filesystem::path& directory,
                                             const std::filesystem::path& scratch, const ImageShelf& shelf) {
  if (compose.images.empty()) return std::vector<std::string>{};
  return Carrier(compose, directory, scratch, shelf).BringAll();
}

}  // namespace hs
