#include "runtime/agent/bundle_host.h"

#include <algorithm>
#include <boost/asio/post.hpp>

#include "runtime/agent/log.h"
#include "runtime/container/containers.h"
#include "runtime/container/preload_bundle.h"

namespace hs {
namespace {

constexpr std::chrono::seconds kUnpackWait{1};  // a deploy brings several
constexpr Duration kSecondCopyWait = 3s;
constexpr Duration kSecondCopyLook = 20ms;

bool HeldElsewhere(const NodeView& view, const Digest& digest) {
  bool others = false;
  for (const Member& member : view.members) {
    if (member.id == view.self || !IsPresent(member.state)) continue;
    others = true;
    const auto report = view.reports.find(member.id);
    if (report == view.reports.end()) continue;
    const auto& held = std::get<NodeReport>(*report->second).bundles;
    if (std::binary_search(held.begin(), held.end(), digest)) return true;
  }
  return !others;  // alone: there is no second copy to wait for
}

// Runs only where its volume is, and is unpacked there when it starts. The box with its mirror's other copy unpacks it before.
bool IsBound(const ServiceSpec& spec) {
  return std::ranges::any_of(spec.mounts,
                             [](const Mount& mount) { return mount.kind == MountKind::kVolume; });
}

// Writes what a holder sends into the bundle store and says how it ended.
class BundleSink : public ByteSink {
 public:
  BundleSink(BundleStore::Incoming incoming,
             std::function<void(Result<void>, std::optional<BundleStore::Incoming>)> done)
      : incoming_(std::move(incoming)), done_(std::move(done)) {}
  ~BundleSink() override {
    Finish(Fail(Reaction::kReconnect, "the download of the bundle from another box was cut short"));
  }

  bool Write(std::string_view bytes) override {
    if (!incoming_) return false;
    got_ = got_ || !bytes.empty();
    auto written = incoming_->Write(bytes);
    if (!written) Finish(std::unexpected(written.error()));
    return written.has_value();
  }
  bool Full() const override { return false; }
  void OnRoom(std::function<void()> resume) override { resume(); }
  void End() override {
    if (got_) return Finish({});
    Finish(Fail(Reaction::kRetryLater, "the box that was asked for the bundle does not have it"));
  }
  void OnGone(std::function<void()> gone) override { gone_ = std::move(gone); }

 private:
  void Finish(Result<void> result) {
    if (!done_) return;
    auto done = std::exchange(done_, {});
    done(std::move(result), std::exchange(incoming_, std::nullopt));
    if (auto gone = std::exchange(gone_, {})) gone();
  }

  std::optional<BundleStore::Incoming> incoming_;
  std::function<void(Result<void>, std::optional<BundleStore::Incoming>)> done_;
  std::function<void()> gone_;
  bool got_ = false;
};

}  // namespace

// What an earlier agent was about to remove. `replicas`: of this box, whose layers stay.
void BundleHost::Start(std::shared_ptr<ContainerRunner> runner, const std::vector<AdoptedReplica>& replicas) {
  containers_ = std::move(runner);
  std::vector<Digest> used;
  for (const AdoptedReplica& replica : replicas) {
    const std::vector<Digest> code = CodeOf(replica.spec);
    used.insert(used.end(), code.begin(), code.end());
  }
  boost::asio::post(unpacking_, [containers = containers_, used, store = store_] {
    containers->layers().KeepOnly([&] {
      std::vector<Digest> kept = store.List();
      kept.insert(kept.end(), used.begin(), used.end());
      return kept;
    });
  });
  UnpackLater();
}

bool BundleHost::HasCodeOf(const ServiceSpec& spec) const {
  return std::ranges::all_of(CodeOf(spec), [this](const Digest& digest) { return store_.Has(digest); });
}

void BundleHost::UnpackLater() {
  if (std::exchange(unpack_due_, true)) return;
  unpack_timer_.expires_after(kUnpackWait);
  unpack_timer_.async_wait([this](const boost::system::error_code& failure) {
    if (failure) return;
    unpack_due_ = false;
    UnpackImages();
  });
}

void BundleHost::UnpackImages() {
  const auto containers = containers_;
  if (!containers->WhyNot().empty()) return;
  const NodeView view = box_.View();
  for (const DesiredService& service : view.services) {
    if (!service.spec.container || (IsBound(service.spec) && service.group.standby != view.self)) continue;
    std::vector<Digest> layers = ContainerRunner::LayersOf(service.spec);
    // Up to the first that is missing, whose arrival calls again.
    layers.erase(std::ranges::find_if(layers, [&](const Digest& digest) { return !store_.Has(digest); }),
                 layers.end());
    if (layers.empty()) continue;
    boost::asio::post(unpacking_, [containers, layers] { (void)containers->layers().Ensure(layers); });
  }
  boost::asio::post(unpacking_, [containers] { containers->layers().Settle(); });
}

void BundleHost::Do(UnpackImage& output) {
  boost::asio::post(unpacking_, [this, containers = containers_, order = std::move(output)] {
    if (containers->WhyNot().empty())
      (void)containers->layers().Ensure(ContainerRunner::LayersOf(*order.spec));
    boost::asio::post(box_.loop(), [this, version = order.version] { box_.Feed(ImageUnpacked{version}); });
  });
}

// Answered when a second node holds the bundle as well, or after a while: what was uploaded must outlive this
// box.
void BundleHost::Adopt(Digest digest, std::filesystem::path file, std::function<void(Result<void>)> done) {
  boost::asio::post(disk_.thread(), [this, digest, file, done] {
    const Result<void> added = store_.AddDraft(file, digest);
    std::error_code ignored;
    std::filesystem::remove(file, ignored);
    boost::asio::post(box_.loop(), [this, digest, done, added] {
      if (!added) {
        disk_.Doubt(added.error().message);
        return done(added);
      }
      UnpackLater();
      box_.Feed(BundleReady{digest});
      auto timer = std::make_shared<boost::asio::steady_timer>(box_.loop());
      auto look = std::make_shared<std::function<void()>>();
      const Time give_up = ReadClocks().mono + kSecondCopyWait;
      *look = [this, digest, done, timer, give_up, weak = std::weak_ptr(look)] {
        if (HeldElsewhere(box_.View(), digest) || ReadClocks().mono >= give_up) return done({});
        timer->expires_after(kSecondCopyLook);
        timer->async_wait([keep = weak.lock()](const boost::system::error_code& failure) {
          if (!failure) (*keep)();
        });
      };
      (*look)();
    });
  });
}

void BundleHost::FindRemovals(std::vector<PreloadChange> changes, std::string volumes, std::string scratch,
                              std::function<void(std::vector<FolderRemoval>)> done) {
  boost::asio::post(unpacking_, [this, changes = std::move(changes), volumes = std::move(volumes), done,
                                 store = store_, scratch = std::move(scratch)] {
    const PreloadSources sources{
        [&](const Digest& preload) { return FilesOfPreloadBundle(store.Path(preload), scratch); }};
    std::vector<FolderRemoval> removals;
    for (const PreloadChange& change : changes) {
      try {
        if (auto removal = RemovalBy(change, volumes, sources)) removals.push_back(*std::move(removal));
      } catch (const std::exception&) {  // another box's report is malformed
        removals.push_back({change.volume, {}, 0});
      }
    }
    boost::asio::post(box_.loop(), [done, removals] { done(removals); });
  });
}

// At once, since a fetch of the same bundle may follow.
void BundleHost::Do(DropBundle& output) {
  if (const auto removed = output.keeps_archive ? Result<void>() : store_.Remove(output.digest); !removed)
    Log("bundle {} could not be removed: {}", output.digest.Short(), removed.error().message);
  containers_->layers().Release(output.digest);
  if (!removing_) removing_.emplace(1);
  boost::asio::post(*removing_, [containers = containers_, digest = output.digest] {
    containers->layers().RemoveReleased(digest);
  });
}

void BundleHost::Do(FetchBundle& output) {
  // One that is on its way already answers for this one as well: each more would only slow both down.
  if (!fetches_.insert(output.digest).second) return;
  boost::asio::post(box_.loop(), [this, fetch = std::make_shared<FetchBundle>(std::move(output))] {
    FetchNext(fetch, 0, "no reachable box has the bundle");
  });
}

void BundleHost::FetchWithRoom(std::shared_ptr<FetchBundle> fetch, std::size_t next, std::uint64_t bytes) {
  room_.ClaimLater(RoomPurpose::kFetch, fetch->digest, bytes, [this, fetch, next](Result<RoomClaim> claim) {
    if (claim && *claim) return FetchNext(fetch, next, "", *std::move(claim));
    fetches_.erase(fetch->digest);
    if (!claim) box_.Feed(BundleFailed{fetch->digest, claim.error().message, true});
  });
}

// `claim`: null until a holder has told the size.
void BundleHost::FetchNext(std::shared_ptr<FetchBundle> fetch, std::size_t next, std::string reason,
                           RoomClaim claim) {
  const auto tell = [this, fetch](Input outcome) {
    fetches_.erase(fetch->digest);
    if (std::holds_alternative<BundleReady>(outcome)) UnpackLater();
    box_.Feed(std::move(outcome));
  };
  if (store_.Has(fetch->digest)) return tell(BundleReady{fetch->digest});
  auto incoming = next < fetch->holders.size() ? store_.Receive(fetch->digest)
                                               : std::unexpected(Error{Reaction::kRetryLater, reason});
  if (!incoming) {
    disk_.Doubt(incoming.error().message);
    return tell(BundleFailed{fetch->digest, incoming.error().message});
  }
  const auto lacking = std::make_shared<std::uint64_t>(0);  // its size, if it does not fit
  HttpCall call;
  call.target = "/v1/bundles/" + fetch->digest.Hex();
  call.takes_length = [this, lacking, claim = std::move(claim)](std::uint64_t bytes) mutable {
    if (!claim) claim = room_.TryClaim(bytes);
    *lacking = claim ? 0 : bytes;
    return *lacking == 0;
  };
  // A sink that the loop still holds at its end calls this after the host is gone.
  const auto try_next = [this, &loop = box_.loop(), fetch, next, lacking](const std::string& why) {
    boost::asio::post(loop, [this, fetch, next, why, bytes = *lacking] {
      bytes > 0 ? FetchWithRoom(fetch, next, bytes) : FetchNext(fetch, next + 1, why);
    });
  };
  auto sink = std::make_shared<BundleSink>(
      std::move(*incoming),
      [this, tell, fetch, try_next](Result<void> result, std::optional<BundleStore::Incoming> part) {
        if (!result || !part) return try_next(result ? "nothing came" : result.error().message);
        // Verifying and syncing take their time: not on the loop.
        boost::asio::post(disk_.thread(), [this, tell, fetch, try_next,
                                           held = std::make_shared<BundleStore::Incoming>(std::move(*part))] {
          const Result<void> kept = held->Commit();
          boost::asio::post(box_.loop(), [tell, fetch, try_next, kept] {
            if (!kept) return try_next(kept.error().message);
            tell(BundleReady{fetch->digest});
          });
        });
      });
  transport_.Call(fetch->holders[next].first, std::move(call), std::move(sink));
}

}  // namespace hs
