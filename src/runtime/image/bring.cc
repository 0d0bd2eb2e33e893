#include "runtime/image/bring.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "core/jobs/job.h"
#include "core/model/architecture.h"
#include "core/network/peers.h"
#include "core/placement/variants.h"
#include "runtime/container/config.h"
#include "runtime/image/merge.h"
#include "runtime/image/pull.h"
#include "runtime/image/stored.h"
#include "runtime/image/stores.h"

namespace hs {
namespace {

// For messages: FILE:LINE:COLUMN: services.web.image.
std::string At(const ImageSource& source) { return source.place.empty() ? "" : source.place + ": "; }

Error Placed(const ImageSource& source, const Error& error) {
  return {error.reaction, At(source) + error.message};
}

Error OfImage(const std::string& reference, const Error& error) {
  return {error.reaction, fmt::format("image {}: {}", reference, error.message)};
}

constexpr const char* kOfStore = " in this box's store";
constexpr const char* kAsPushed = ", as it was pushed,";

struct AskedPlatform {
  std::string architecture;  // empty: any
  std::string level;
};

// linux/arm/v7, linux/arm64, arm64, linux.
AskedPlatform PlatformOf(const ImageSource& source) {
  if (source.platform == "linux") return {};
  const std::string rest =
      source.platform.substr(source.platform.find('/') + 1);  // all of it without a slash
  const std::size_t slash = rest.find('/');
  return {ArchitectureNamed(rest.substr(0, slash)), slash == std::string::npos ? "" : rest.substr(slash + 1)};
}

// "box2, box3 (arm64)"; empty when no box of that architecture may run the service.
std::string BoxesInWords(const WantedVariants& wanted, const std::string& architecture) {
  constexpr std::size_t kBoxesNamed = 5;
  const auto found = wanted.boxes.find(architecture);
  if (found == wanted.boxes.end()) return "";
  std::vector<std::string> names = found->second;
  std::ranges::sort(names);
  names.resize(std::min(names.size(), kBoxesNamed));
  return fmt::format("{}{} ({})", fmt::join(names, ", "),
                     names.size() < found->second.size() ? " and more" : "", architecture);
}

struct ImageVariants {
  std::vector<FetchedImage> all;  // sorted by architecture; not empty
  std::string origin;             // for messages, behind the image's name; empty: the registry
  std::string passed_over;        // a warning about images of that name which no box can run
};

// What is only built is called by its stack and service.
std::string ReferenceOf(const std::string& stack, const ServiceSpec& service, const ImageSource& source) {
  return source.reference.empty() ? fmt::format("localhost/{}-{}", stack, service.name) : source.reference;
}

class Carrier {
 public:
  Carrier(ComposeFile& compose, const std::filesystem::path& directory, const std::filesystem::path& scratch,
          const LocalImages& local_images)
      : compose_(compose),
        directory_(directory),
        local_images_(local_images),
        fetcher_(scratch, [this](const Digest& digest) {
          const auto known = held_.find(digest);
          return known != held_.end() ? known->second
                                      : held_.emplace(digest, local_images_.holds(digest)).first->second;
        }) {}

  Result<std::vector<std::string>> BringAll() {
    // What one service builds others may run.
    for (const ServiceSpec& service : compose_.stack.services) {
      const auto source = compose_.images.find(service.name);
      if (source == compose_.images.end() || !source->second.build) continue;
      const auto wanted = Want(service, source->second);
      if (!wanted) return std::unexpected(wanted.error());
      if (const auto built = Bring(service, source->second, *wanted); !built)
        return std::unexpected(built.error());
    }
    std::set<std::string> keeping;
    std::map<ServiceSpec*, UpdatePolicy> as_written;  // of those with a stored image, whose file says all
    for (ServiceSpec& service : compose_.stack.services) {
      const auto source = compose_.images.find(service.name);
      if (source == compose_.images.end()) continue;
      const ServiceSpec* stored = FindStoredImage(local_images_.deployed.services, service);
      if (stored == nullptr) stored = FindStoredImage(local_images_.earlier, service);
      if (stored != nullptr && AsksForStoredImage(*stored, source->second, service)) {
        TakeStoredImage(*stored, service);
        as_written.emplace(&service, service.update);
        continue;
      }
      const auto wanted = Want(service, source->second);
      if (!wanted) return std::unexpected(wanted.error());
      const auto image = Bring(service, source->second, *wanted);
      if (!image) return std::unexpected(image.error());
      LeaveStoredImage(stored, **image, *wanted, source->second, service);
      if (const auto done = Complete(service, source->second, **image, *wanted); !done)
        return std::unexpected(Placed(source->second, done.error()));
      if (!source->second.volumes.empty()) keeping.insert(service.name);
    }
    StopMembersFirst(compose_.stack.services, keeping);
    for (const auto& [service, update] : as_written) service->update = update;
    if (!local_images_.pulled.empty() && !pulled_.empty())
      compose_.pulled_images = PulledImagesToJson(pulled_);
    return told_;
  }

 private:
  Result<WantedVariants> Want(ServiceSpec service, const ImageSource& source) const {
    service.container.emplace().image = ReferenceOf(compose_.stack.name, service, source);
    if (const std::string asked = PlatformOf(source).architecture; !asked.empty())
      service.constraints.push_back({kArchitectureOfBox, asked, true});
    const auto deployed =
        std::ranges::find(local_images_.deployed.services, service.name, &ServiceSpec::name);
    auto wanted =
        WantVariants(service, deployed == local_images_.deployed.services.end() ? nullptr : &*deployed,
                     local_images_.boxes, OwnArchitecture());
    if (!wanted) return std::unexpected(Placed(source, wanted.error()));
    return wanted;
  }

  // The image with that digest is looked for under its name, and in its registry by the digest.
  std::optional<ImageConfig> ConfigOfStored(const ContainerSpec& stored, const WantedVariants& wanted) {
    const auto name = ParseImageName(stored.image);
    if (!name) return std::nullopt;
    for (const std::string& reference : {stored.image, name->AtDigest("sha256:" + stored.digest.Hex())}) {
      const auto image = Fetch({}, reference, wanted);
      if (!image) continue;
      const auto same = std::ranges::find(image->all, stored.digest, &FetchedImage::digest);
      if (same != image->all.end()) return same->config;
    }
    return std::nullopt;
  }

  // The file spells out what a stored image said, and `image` runs in its place. `stored`: null where it is not kept.
  void LeaveStoredImage(const ServiceSpec* stored, const ImageVariants& image, const WantedVariants& wanted,
                        ImageSource& source, ServiceSpec& service) {
    if (!service.container || !service.container->digest) return;
    if (std::ranges::count(image.all, service.container->digest, &FetchedImage::digest) > 0) return;
    if (const auto former = stored == nullptr ? std::nullopt : ConfigOfStored(*stored->container, wanted))
      return DropWhatImageSaid(*former, source, service);
    told_.push_back(
        service.name +
        ": this file was written for another image, which cannot be read now. Its entrypoint, command, "
        "variables, user and healthcheck go before those of the new image: remove those that are not "
        "yours, and x-stored.image");
  }

  Result<void> Complete(ServiceSpec& service, ImageSource& source, const ImageVariants& image,
                        const WantedVariants& wanted) {
    const auto tell = [&](const std::string& words) { told_.push_back(service.name + ": " + words); };
    const std::string reference = ReferenceOf(compose_.stack.name, service, source);
    const std::string& first = image.all.front().layers.architecture;
    if (!image.origin.empty() && !wanted.needed.contains(first))
      return BadInput(
          fmt::format("image {}{} is for {}, and {}", reference, image.origin, first, NeedsInWords(wanted)));
    if (!image.passed_over.empty()) tell(image.passed_over);
    if (!service.container) service.container.emplace();
    service.container->image = reference;
    // Its variants say the same from here on, and a version that 0.2 deployed keeps its hash.
    std::erase_if(service.constraints, [](const Constraint& one) { return one.label == kArchitectureOfBox; });
    // Variants that differ are format 3, which a box that says no architecture cannot keep.
    const bool may_differ =
        !local_images_.for_job && JobWords(service.command) == 0 &&
        std::ranges::none_of(local_images_.boxes, [](const Member& box) {
          return box.state != MemberState::kLeft && ArchitectureOf(box.meta->labels).empty();
        });
    auto merged = MergeVariants(source, image.all, wanted.deployed, may_differ, service);
    if (!merged) return std::unexpected(merged.error());
    for (const std::string& warning : merged->warnings) tell(warning);
    source.volumes = merged->volumes;

    for (const std::string& architecture : wanted.needed) {
      const std::string boxes = BoxesInWords(wanted, architecture);
      if (const auto differs = merged->left_out.find(architecture); differs != merged->left_out.end()) {
        tell(
            fmt::format("does not run on {}: that variant of image {} differs from the one for {} in `{}`. "
                        "Give it in the file",
                        boxes, reference, VariantsInWords(*service.container), differs->second));
      } else if (std::ranges::count(service.container->layers, architecture, &ImageLayers::architecture) ==
                 0) {
        tell(fmt::format("does not run on {}: image {}{} has no variant for that architecture", boxes,
                         reference, image.origin));
      } else if (wanted.constrained && wanted.boxes.empty()) {
        tell(fmt::format("runs nowhere yet: no box that may run it is {}", architecture));
      }
    }
    return {};
  }

  // One variant: that of this box where it is needed, since building for another architecture takes an emulator.
  Result<ImageVariants> Build(const ImageSource& source, const ImageName& name,
                              const WantedVariants& wanted) {
    const bool native = wanted.needed.contains(OwnArchitecture());
    const std::string platform = native || !PlatformOf(source).architecture.empty()
                                     ? source.platform
                                     : "linux/" + *wanted.needed.begin();
    const auto store = BuildImage(*source.build, directory_, name, platform);
    if (!store) return std::unexpected(store.error());
    auto image = fetcher_.FromStore(*store);
    if (!image) return std::unexpected(OfImage(name.Full(), image.error()));
    return ImageVariants{{*std::move(image)}, ", as it was built,", ""};
  }

  // `reference`: what it is called in the file.
  Result<ImageVariants> Fetch(const ImageSource& source, const std::string& reference,
                              const WantedVariants& wanted) {
    const auto name = ParseImageName(reference);
    if (!name) return std::unexpected(name.error());
    if (source.build) return Build(source, *name, wanted);
    std::string passed_over;
    const auto fits = [&](const FetchedImage& image, const char* origin) {
      if (wanted.needed.contains(image.layers.architecture)) return true;
      passed_over +=
          fmt::format("{}image {}{} is not used: it is for {}, and {}", passed_over.empty() ? "" : "; ",
                      reference, origin, image.layers.architecture, NeedsInWords(wanted));
      return false;
    };
    if (!source.pull_always) {
      const auto store = local_images_.builds ? FindInStores(*name) : Result<std::string>();
      if (!store)
        return BadInput(
            fmt::format("image {}: {}\nFix that, or set `pull_policy: always` to use the registry's image.",
                        reference, store.error().message));
      if (!store->empty()) {
        auto image = fetcher_.FromStore(*store);
        if (!image) return std::unexpected(OfImage(reference, image.error()));
        if (fits(*image, kOfStore)) return ImageVariants{{*std::move(image)}, kOfStore, ""};
      }
      auto pushed = local_images_.pushed(*name);
      if (!pushed) return std::unexpected(pushed.error());
      if (pushed->has_value() && fits(**pushed, kAsPushed))
        return ImageVariants{{**std::move(pushed)}, kAsPushed, passed_over};
    }
    auto images = PullImage({*name, source, wanted, PlatformOf(source).level}, local_images_, fetcher_);
    if (images) {
      if (!images->unchecked.empty())
        told_.push_back(
            fmt::format("image {}: using the one that the cluster has ({}), which may not be the newest: {}",
                        reference, images->record.digest.Short(), images->unchecked));
      if (std::ranges::count(pulled_, images->record) == 0) pulled_.push_back(images->record);
      return ImageVariants{std::move(images->variants), "", passed_over};
    }
    Error error = OfImage(reference, images.error());
    if (!passed_over.empty()) error.message += "\n" + passed_over;
    return std::unexpected(error);
  }

  Result<const ImageVariants*> Bring(const ServiceSpec& service, const ImageSource& source,
                                     const WantedVariants& wanted) {
    const std::string reference = ReferenceOf(compose_.stack.name, service, source);
    ImageKey key{reference, source.platform, {}, {}};  // that of a built image, which serves all who name it
    if (!source.build && !images_.contains(key))
      key = {reference, source.platform, wanted.needed, wanted.kept};
    if (const auto known = images_.find(key); known != images_.end()) return &known->second;
    auto fetched = Fetch(source, reference, wanted);
    if (!fetched) return std::unexpected(Placed(source, fetched.error()));
    const ImageVariants& image = images_.emplace(key, *std::move(fetched)).first->second;
    for (const FetchedImage& variant : image.all) {
      if (const auto taken = HandOver(variant); !taken) return std::unexpected(taken.error());
    }
    return &image;
  }

  Result<void> HandOver(const FetchedImage& image) {
    for (const auto& [digest, file] : image.files) {
      if (std::exchange(held_[digest], true)) continue;
      if (const auto taken = local_images_.take(digest, file); !taken) return std::unexpected(taken.error());
      std::error_code ignored;
      std::filesystem::remove(file, ignored);
    }
    return {};
  }

  // Its name and platform in the file, and the architectures that are needed and kept.
  using ImageKey = std::tuple<std::string, std::string, std::set<std::string>, std::set<std::string>>;

  ComposeFile& compose_;
  const std::filesystem::path& directory_;
  const LocalImages& local_images_;
  std::map<Digest, bool> held_;
  ImageFetcher fetcher_;
  std::map<ImageKey, ImageVariants> images_;
  std::vector<PulledImage> pulled_;
  std::vector<std::string> told_;
};

}  // namespace

Result<std::vector<std::string>> BringImages(ComposeFile& compose, const std::filesystem::path& directory,
                                             const std::filesystem::path& scratch,
                                             const LocalImages& local_images) {
  if (compose.images.empty()) return std::vector<std::string>{};
  return Carrier(compose, directory, scratch, local_images).BringAll();
}

}  // namespace hs
