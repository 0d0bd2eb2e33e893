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
#include "runtime/image/sources.h"
#include "runtime/image/stored.h"

namespace hs {
namespace {

// For messages: FILE:LINE:COLUMN: services.web.image.
std::string At(const ImageSource& source) { return source.place.empty() ? "" : source.place + ": "; }

Error Placed(const ImageSource& source, const Error& error) {
  return {error.reaction, At(source) + error.message};
}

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
        fetcher_(scratch,
                 [this](const Digest& digest) {
                   const auto known = held_.find(digest);
                   return known != held_.end()
                              ? known->second
                              : held_.emplace(digest, local_images_.holds(digest)).first->second;
                 }),
        records_(local_images.pulled),
        sources_(local_images, records_, fetcher_) {}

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
      ReportChange(service, **image);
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
    const DeployedImage recorded = records_.Find(stored);
    for (const FetchedImage& variant : recorded.variants) {
      if (variant.digest == stored.digest) return variant.config;
    }
    for (const std::string& reference : {stored.image, name->AtDigest("sha256:" + stored.digest.Hex())}) {
      const auto image =
          sources_.Fetch({ParseImageName(reference).value_or(*name), {}, wanted, ""}, reference, recorded);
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
        ": this compose file may contain defaults copied from a previous image, which cannot be "
        "read now. The file's entrypoint, command, variables, user and healthcheck override those of the new "
        "image: remove those that you did not set yourself, and remove x-stored.image");
  }

  Result<void> Complete(ServiceSpec& service, ImageSource& source, const ImageVariants& image,
                        const WantedVariants& wanted) {
    const auto tell = [&](const std::string& words) { told_.push_back(service.name + ": " + words); };
    const std::string reference = ReferenceOf(compose_.stack.name, service, source);
    const std::string& first = image.all.front().layers.architecture;
    if (!image.origin.empty() && !wanted.needed.contains(first))
      return BadInput(
          fmt::format("image {}{} is for {}, but {}", reference, image.origin, first, NeedsInWords(wanted)));
    for (const std::string& warning : image.warnings) tell(warning);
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
    for (const FetchedImage& variant : image.all) {
      if (variant.digest == service.container->digest)
        source.entrypoint_words = source.entrypoint.value_or(variant.config.entrypoint).size();
    }

    for (const std::string& architecture : wanted.needed) {
      const std::string boxes = BoxesInWords(wanted, architecture);
      if (const auto differs = merged->left_out.find(architecture); differs != merged->left_out.end()) {
        tell(
            fmt::format("does not run on {}: that variant of image {} differs from the one for {} in `{}`. "
                        "Set that key in the compose file",
                        boxes, reference, VariantsInWords(*service.container), differs->second));
      } else if (std::ranges::count(service.container->layers, architecture, &ImageLayers::architecture) ==
                 0) {
        tell(fmt::format("does not run on {}: image {}{} has no variant for that architecture", boxes,
                         reference, image.origin));
      } else if (wanted.constrained && wanted.boxes.empty()) {
        tell(fmt::format("cannot run yet: no eligible box has the image's architecture, {}", architecture));
      }
    }
    return {};
  }

  void ReportChange(const ServiceSpec& service, const ImageVariants& image) const {
    if (!local_images_.changed) return;
    std::string words = fmt::format("{}, {}", service.container->image, SourceInWords(image.record));
    const auto before = std::ranges::find(local_images_.deployed.services, NameInFile(service), NameInFile);
    if (before != local_images_.deployed.services.end() && before->container) {
      if (before->container->digest == service.container->digest &&
          before->container->layers == service.container->layers)
        return;
      if (const DeployedImage replaced = records_.Find(*before->container); replaced.record != nullptr) {
        const bool goes_back =
            IsOlderImage(FactsOfImage(image.all.front().config_text).created_ms, replaced.facts.created_ms);
        words += fmt::format(". It replaces {} image {}", goes_back ? "a newer" : "the",
                             SourceInWords(*replaced.record));
      }
    }
    local_images_.changed(NameInFile(service), words + (image.cause.empty() ? "" : ". " + image.cause));
  }

  // The image of a service that an additional context names. It is built first.
  Result<std::string> ImageOfContext(const std::string& name) {
    const auto service = std::ranges::find(compose_.stack.services, name, &ServiceSpec::name);
    const auto source = compose_.images.find(name);
    if (service == compose_.stack.services.end() || source == compose_.images.end())
      return BadInput(fmt::format(
          "additional_contexts: service {} must have an image, and be part of this deploy", name));
    if (building_.contains(name))
      return BadInput(fmt::format(
          "additional_contexts: the build of {} needs its own image, which is a circular dependency", name));
    if (source->second.build) {
      const auto wanted = Want(*service, source->second);
      if (!wanted) return std::unexpected(wanted.error());
      if (const auto built = Bring(*service, source->second, *wanted); !built)
        return std::unexpected(built.error());
    }
    return ReferenceOf(compose_.stack.name, *service, source->second);
  }

  bool KeepsSettings(const ServiceSpec& before, const ImageConfig& config) const {
    const auto written = std::ranges::find(compose_.stack.services, NameInFile(before), NameInFile);
    if (written == compose_.stack.services.end() || !compose_.images.contains(written->name)) return false;
    ServiceSpec after = *written;
    if (!after.container) after.container.emplace();
    const auto settings = [](const ServiceSpec& spec) {
      return std::tie(spec.command, spec.environment, spec.working_dir, spec.user, spec.stop_signal,
                      spec.health, spec.container->port);
    };
    return MergeImage(compose_.images.at(written->name), config, after) &&
           settings(after) == settings(before);
  }

  Result<ImageVariants> Fetch(const ServiceSpec& service, const ImageSource& source,
                              const WantedVariants& wanted) {
    const std::string reference = ReferenceOf(compose_.stack.name, service, source);
    const auto name = ParseImageName(reference);
    if (!name) return std::unexpected(name.error());
    DeployedImage deployed = records_.ReplacedBy(*name, service, wanted, local_images_.deployed);
    deployed.has_settings = [&](const ImageConfig& config) {
      return std::ranges::any_of(local_images_.deployed.services, [&](const ServiceSpec& before) {
        return before.container && before.container->digest == deployed.container->digest &&
               KeepsSettings(before, config);
      });
    };
    if (!source.build)
      return sources_.Fetch({*name, source, wanted, PlatformOf(source).level}, reference, deployed);
    if (source.pull_always && !source.reference.empty() && !local_images_.takes_builds) {
      auto pulled = sources_.Fetch({*name, source, wanted, PlatformOf(source).level}, reference, deployed);
      told_.push_back(
          pulled
              ? fmt::format("{}: image {} is pulled and not built, because of pull_policy: always. "
                            "`deploy --build` builds it",
                            service.name, reference)
              : fmt::format("{}: the image is built despite pull_policy: always, because the pull failed: {}",
                            service.name, pulled.error().message));
      if (pulled) return pulled;
    }
    const auto tool = FindBuilder();
    if (!tool) return std::unexpected(tool.error());
    BuildOrder order{*tool, *source.build, directory_, *name, source.platform};
    // One variant: that of this box where it is needed, since building for another architecture takes an emulator.
    if (!wanted.needed.contains(OwnArchitecture()) && PlatformOf(source).architecture.empty())
      order.platform = "linux/" + *wanted.needed.begin();
    building_.insert(service.name);
    for (auto& [key, context] : order.build.contexts) {
      if (!context.starts_with(kServiceContext)) continue;
      const auto image = ImageOfContext(context.substr(kServiceContext.size()));
      if (!image) return std::unexpected(image.error());
      context = std::string(kImageContext) + *image;
    }
    building_.erase(service.name);
    return sources_.Build(order, deployed);
  }

  Result<const ImageVariants*> Bring(const ServiceSpec& service, const ImageSource& source,
                                     const WantedVariants& wanted) {
    const std::string reference = ReferenceOf(compose_.stack.name, service, source);
    ImageKey key{reference, source.platform, {}, {}};  // that of a built image, which serves all who name it
    if (!source.build && !images_.contains(key))
      key = {reference, source.platform, wanted.needed, wanted.kept};
    if (const auto known = images_.find(key); known != images_.end()) return &known->second;
    auto fetched = Fetch(service, source, wanted);
    if (!fetched) return std::unexpected(Placed(source, fetched.error()));
    const ImageVariants& image = images_.emplace(key, *std::move(fetched)).first->second;
    if (!image.unchecked.empty())
      told_.push_back(fmt::format(
          "image {}: using the version stored in the cluster ({}), which may not be the newest: {}",
          reference, image.record.digest.Short(), image.unchecked));
    if (std::ranges::count(pulled_, image.record) == 0) pulled_.push_back(image.record);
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
  ImageRecords records_;
  ImageSources sources_;
  std::set<std::string> building_;  // services that wait for the images of their contexts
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
