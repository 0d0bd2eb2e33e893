#include "runtime/volumes/volume_handler.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <thread>

#include "core/intent/affinity_groups.h"
#include "core/intent/keys.h"
#include "core/model/places.h"
#include "runtime/container/seeds.h"
#include "runtime/container/volumes.h"
#include "runtime/volumes/volume_handler_impl.h"

namespace hs {
namespace {

namespace asio = boost::asio;
namespace fs = std::filesystem;

constexpr Duration kMeasurePatience = 800ms;
constexpr std::string_view kArrived = ".arrived-";
constexpr std::string_view kDraft = ".copy-";
constexpr int kLooksBetweenReleases = 5;
constexpr int kLooksBeforeJudgement = 60;

}  // namespace

VolumeHandler::Impl::Impl(asio::io_context& io, VolumeEffects the_effects,
                          const std::vector<std::string>& holds)
    : loop(io),
      effects(std::move(the_effects)),
      meter(io, effects.data_dir / "volumes"),
      unreleased_(holds.begin(), holds.end()) {
  std::error_code error;
  std::vector<fs::path> drafts;
  for (fs::directory_iterator it(At(""), error), end; !error && it != end; it.increment(error)) {
    const std::string name = it->path().filename();
    if (name.starts_with(kArrived)) arrived_[name.substr(kArrived.size())] = 0;
    if (name.starts_with(kDraft) || name.starts_with(kSeedDraft)) drafts.push_back(it->path());
  }
  for (fs::path& draft : drafts) Erase(std::move(draft));
}

fs::path VolumeHandler::Impl::NewDraft(const std::string& volume) {
  return At(volume).parent_path() / fmt::format("{}{}-{}-{}", kDraft, volume, getpid(), ++drafts_);
}

void VolumeHandler::Impl::OnDisk(std::function<Result<void>()> work, std::function<void(Result<void>)> then) {
  if (!disk_) disk_ = std::make_unique<asio::thread_pool>(1);
  asio::post(*disk_, [self = weak_from_this(), &io = loop, work = std::move(work), then = std::move(then)] {
    Result<void> result = work();
    asio::post(io, [self, result = std::move(result), then] {
      if (!self.expired()) then(result);
    });
  });
}

// Under the name of a draft it goes at the next start at the latest.
fs::path VolumeHandler::Impl::AsWaste(fs::path path) {
  if (path.filename().string().starts_with(kDraft)) return path;
  fs::path waste = NewDraft(".old");
  std::error_code error;
  fs::rename(path, waste, error);
  return error ? path : waste;
}

// On a thread that the agent's end does not wait for.
void VolumeHandler::Impl::Erase(fs::path path) {
  std::thread([path = AsWaste(std::move(path))] {
    std::error_code ignored;
    fs::remove_all(path, ignored);
  }).detach();
}

bool VolumeHandler::Impl::Take(const std::vector<std::string>& volumes) {
  if (std::ranges::any_of(volumes, [&](const std::string& name) { return taken.contains(name); }))
    return false;
  taken.insert(volumes.begin(), volumes.end());
  return true;
}

void VolumeHandler::Impl::Release(const std::vector<std::string>& volumes, std::function<void()> then) {
  std::vector<std::pair<std::string, DocumentBody>> documents;
  for (const std::string& name : volumes) {
    taken.erase(name);
    if (effects.place(HoldOf(name)) != effects.self) continue;
    unreleased_.insert(name);
    documents.emplace_back(VolumeKey(HoldOf(name)), std::monostate{});
  }
  if (documents.empty()) return then();
  effects.write(std::move(documents), [then = std::move(then)](const Result<Stamp>&) { then(); });
}

void VolumeHandler::Impl::Look() {
  ++looks_;
  if (looks_ % kLooksBetweenReleases == 1) {
    std::vector<std::string> still;
    for (const std::string& name : std::exchange(unreleased_, {})) {
      if (!taken.contains(name) && effects.place(HoldOf(name)) == effects.self) still.push_back(name);
    }
    if (!still.empty()) Release(still, [] {});
  }
  LookAtArrivals();
  EraseLeft();
}

// The box that sent it has given it away by now, or has taken it back. News of that may be late.
void VolumeHandler::Impl::LookAtArrivals() {
  for (auto at = arrived_.begin(); at != arrived_.end();) {
    const std::string name = at->first;
    const NodeId box = effects.place(name);
    const bool ours = box == effects.self;
    const bool open = taken.contains(name) || (box && effects.place(HoldOf(name)) == box);
    at->second = open ? 0 : at->second + 1;
    if (!ours && at->second < kLooksBeforeJudgement) {
      ++at;
      continue;
    }
    at = arrived_.erase(at);
    if (!ours) Drop(name, static_cast<bool>(box));
    OnDisk(
        [path = At(std::string(kArrived) + name)]() -> Result<void> {
          std::error_code ignored;
          fs::remove(path, ignored);
          return {};
        },
        [](const Result<void>&) {});
  }
}

void VolumeHandler::Impl::Arrived(const std::string& volume) { arrived_[volume] = 0; }

// At once: a service that is deployed next with a volume of this name must not find the old one.
void VolumeHandler::Impl::Drop(const std::string& name, bool erase) {
  const fs::path aside = SetVolumeAside(effects.data_dir, name);
  if (aside.empty()) return;
  if (!erase) {
    asides_[name] = aside;
    return;
  }
  left_.push_back({name, AsWaste(aside), effects.users(name)});
  EraseLeft();
}

// Replicas that are still ending write to it until they have.
void VolumeHandler::Impl::EraseLeft() {
  std::erase_if(left_, [this](Left& left) {
    const std::vector<std::string> users = effects.users(left.volume);
    const auto uses = [&](const std::string& user) { return std::ranges::find(users, user) != users.end(); };
    if (std::ranges::any_of(left.users, uses)) return false;
    Erase(std::move(left.path));
    return true;
  });
}

void VolumeHandler::Impl::ForgetAside(const std::string& volume) {
  if (const auto aside = asides_.extract(volume)) Erase(aside.mapped());
}

void VolumeHandler::Impl::Stop() {
  stopped = true;
  meter.Stop();
  if (!disk_) return;
  disk_->stop();
  disk_->join();
}

// ------------------------------------------------------------------------------------------------ the handler

VolumeHandler::VolumeHandler(asio::io_context& loop, VolumeEffects effects, std::vector<std::string> holds)
    : impl_(std::make_shared<Impl>(loop, std::move(effects), holds)) {}
VolumeHandler::~VolumeHandler() { impl_->Stop(); }

std::shared_ptr<ByteSink> VolumeHandler::Copy(const CopyVolumeCommand& command,
                                              std::shared_ptr<ByteSink> out) {
  return StartVolumeCopy(impl_, command, std::move(out));
}
void VolumeHandler::Measure(std::function<void(VolumeSizes)> done) {
  impl_->meter.Measure(kMeasurePatience, std::move(done));
}
std::string VolumeHandler::FolderReport(const std::string& volume) const {
  return SeedReportOf(impl_->effects.data_dir, volume);
}
void VolumeHandler::Drop(const std::string& name, bool erase) { impl_->Drop(name, erase); }
void VolumeHandler::Look() { impl_->Look(); }

bool VolumeHandler::IsCopied(const std::string& volume) const { return impl_->IsCopied(volume); }

std::string VolumeHandler::WhyBarred(const ServiceSpec& spec) const {
  for (const std::string& volume : impl_->taken) {
    if (MountsVolume(spec, volume)) return fmt::format("its volume {} is being copied", volume);
  }
  return {};
}

}  // namespace hs
