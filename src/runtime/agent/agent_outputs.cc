// Carries out what the node asks for.
#include <unistd.h>

#include <boost/asio/post.hpp>
#include <fstream>

#include "core/intent/keys.h"
#include "core/model/shutdown_label.h"
#include "runtime/agent/agent_impl.h"
#include "runtime/agent/clock.h"
#include "runtime/agent/disk_check.h"
#include "runtime/agent/log.h"
#include "runtime/agent/tunnel_program.h"
#include "runtime/http/client.h"
#include "wire/codec.h"

namespace hs {

namespace {

// Short: after a power cut, only a box that was kept is missed in a list of objects.
constexpr Duration kSavePeersPause = 100ms;

}  // namespace

void Agent::CarryOut(BoxOutput& output) {
  std::visit([this](auto& value) { Do(value); }, output);
}

void Agent::Do(Output& output) {
  std::visit([this](auto& value) { Do(value); }, output);
}

void Agent::Do(SendDatagram& output) { gossip_->Send(output.address, EncodeGossip(output.message)); }

void Agent::Do(SendLink& output) {
  links_->Send(output.to, output.address, EncodeLinkMessage(output.message));
}

void Agent::Do(HoldLinks& output) { links_->Hold(output.peers); }

void Agent::Do(TryConnect& output) {
  TryConnectTo(loop_, output.address, sockets_.endpoint, output.timeout,
               [this, attempt = output.attempt](ConnectResult result) {
                 Feed(ConnectOutcome{attempt, result});
               });
}

// An earlier version may open the directory again when nothing in it is beyond that.
void Agent::SettleFormat() {
  const Format needed = node_->DocumentsFormat();
  const bool lower = needed < identity_.format && reads_all_ && formats_under_way_.empty();
  if (!lower && needed <= identity_.format) return;
  if (auto kept = KeepFormat(directory_, identity_, needed); !kept)
    Log("the directory's format was not changed: {}", kept.error().message);
}

void Agent::Do(Persist& output) {
  const auto fail = [this, id = output.id](const std::string& why) {
    const DiskFault fault = FaultIn(why);
    Feed(PersistFailed{id, why, fault == DiskFault::kNone ? DiskFault::kFailing : fault});
  };
  Format format = kFormatFirst;
  for (const Document& document : output.documents) format = std::max(format, FormatOf(document.body));
  if (format > identity_.format) {
    // First the format, then what has it: so no earlier version ever finds what it would damage.
    if (auto kept = KeepFormat(directory_, identity_, format); !kept) {
      boost::asio::post(loop_, [fail, why = kept.error().message] { fail(why); });
      return;
    }
  }
  // A node's key that is no longer trusted ends its links, also where a full disk cannot keep that.
  bool revokes = false;
  for (const Document& document : output.documents)
    revokes = revokes || (document.IsTombstone() && document.key.starts_with("node/"));
  const auto under_way = formats_under_way_.insert(format);
  store_->Persist(std::move(output.documents),
                  [this, id = output.id, fail, revokes, under_way](Result<void> result) {
                    formats_under_way_.erase(under_way);
                    result ? Feed(Persisted{id}) : fail(result.error().message);
                    if (revokes) links_->Recheck();
                    SettleFormat();
                  });
}

void Agent::Do(Reply& output) {
  const auto found = requests_.find(output.request);
  if (found == requests_.end()) return;
  auto done = std::move(found->second);
  requests_.erase(found);
  // Not from within the step: what is done next may well be another write.
  boost::asio::post(loop_, [done = std::move(done), result = std::move(output.result)]() mutable {
    done(std::move(result));
  });
}

void Agent::Do(EmitEvent& output) {
  LogDecision(output.event.kind, output.event.subject, output.event.cause);
  if (!output.event.kind.starts_with("member.")) return;
  if (streams_) streams_->LookSoon();
  if (data_) data_->LookSoon();
  // Where others are is worth keeping whenever that changes; many change together.
  if (std::exchange(saves_peers_, true)) return;
  save_peers_.expires_after(kSavePeersPause);
  save_peers_.async_wait([this](const boost::system::error_code& failure) {
    saves_peers_ = false;
    if (failure) return;
    std::vector<std::pair<NodeId, Endpoint>> peers;
    for (const auto& [id, member] : node_->Members()) {
      if (id != identity_.node && member.state != MemberState::kLeft)
        peers.emplace_back(id, member.meta->address);
    }
    // Whom it has not met since its start may still be somewhere.
    for (const auto& [id, address] : former_peers_) {
      const Document* key = node_->FindDocument(NodeKey(id));
      if (!node_->Members().contains(id) && (key == nullptr || !key->IsTombstone()))
        peers.emplace_back(id, address);
    }
    store_->SavePeers(std::move(peers));
    const std::uint32_t boot = node_->Members().at(identity_.node).incarnation.boot;
    if (boot <= identity_.boot_counter) return;
    if (auto kept = KeepBootCounter(directory_, identity_, boot); !kept)
      Log("the number of starts was not kept: {}", kept.error().message);
  });
}

void Agent::Do(TakeNewIdentity&) {
  boost::asio::post(loop_, [this] {
    // They have the ids of the other's, who runs them.
    processes_->Abandon();
    auto renewed = RenewNode(directory_, identity_);
    if (!renewed) {
      outcome_ =
          Fail(renewed.error().reaction,
               "another agent has this node's id, and no new one could be kept: " + renewed.error().message);
      loop_.stop();
      return;
    }
    outcome_ = Fail(Reaction::kReconnect, "this box has a new node id");
    loop_.stop();
  });
}

// The links break without a goodbye, and all ports refuse by then: the others know at once that nothing runs here.
void Agent::EndWithBox() {
  door_->Shutdown([this] {
    names_->Shutdown([this] {
      data_->Stop();
      Log("the box shuts down: all work has moved or stopped, and the agent ends");
      loop_.stop();
    });
  });
}

// Unlike after a signal, the door goes as well.
void Agent::Do(Gone& output) {
  if (output.error.empty() && IsShuttingDown(*node_->Members().at(identity_.node).meta)) {
    boost::asio::post(loop_, [this] { mirrors_.program->Shutdown([this] { EndWithBox(); }); });
    return;
  }
  if (!output.error.empty()) {
    if (options_.on_removed) options_.on_removed();
    outcome_ = Fail(Reaction::kFixInput, output.error +
                                             "; to use this box again, start it with another data directory "
                                             "(or empty this one) and --join TOKEN");
  }
  const auto end = [this] {
    engines_->Close();
    guard_->Remove();
    door_->Shutdown([this] {
      names_->Shutdown([this] {
        data_->Shutdown([this] {
          streams_->Stop();
          links_->Leave([this] {
            if (outcome_) Log("this node has left the cluster; nothing of it runs any more");
            loop_.stop();
          });
        });
      });
    });
  };
  boost::asio::post(loop_, [this, end] { mirrors_.program->Shutdown(end); });
}

void Agent::Do(AskLan&) {
  if (lan_) lan_->Ask();
}

// ------------------------------------------------------------------------------------------------ bundles

namespace {

// Writes what a holder sends into the bundle store and says how it ended.
class BundleSink : public ByteSink {
 public:
  BundleSink(BundleStore::Incoming incoming,
             std::function<void(Result<void>, std::optional<BundleStore::Incoming>)> done)
      : incoming_(std::move(incoming)), done_(std::move(done)) {}
  ~BundleSink() override { Finish(Fail(Reaction::kReconnect, "the holder's answer ended early")); }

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
    Finish(Fail(Reaction::kRetryLater, "the holder does not have it"));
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

// At once, since a fetch of the same bundle may follow.
void Agent::Do(DropBundle& output) {
  if (const auto removed = bundles_->Remove(output.digest); !removed)
    Log("bundle {} could not be removed: {}", output.digest.Short(), removed.error().message);
  boost::asio::post(unpacking_, [containers = processes_->containers(), digest = output.digest] {
    containers->layers().Remove(digest);
  });
}

void Agent::Do(FetchBundle& output) {
  // One that is on its way already answers for this one as well: each more would only slow both down.
  if (!fetches_.insert(output.digest).second) return;
  boost::asio::post(loop_, [this, fetch = std::make_shared<FetchBundle>(std::move(output))] {
    FetchNext(fetch, 0, "no member that is present holds it");
  });
}

void Agent::FetchNext(std::shared_ptr<FetchBundle> fetch, std::size_t next, std::string reason) {
  const auto tell = [this, fetch](Input outcome) {
    fetches_.erase(fetch->digest);
    Feed(std::move(outcome));
  };
  if (bundles_->Has(fetch->digest)) return tell(BundleReady{fetch->digest});
  auto incoming = next < fetch->holders.size() ? bundles_->Receive(fetch->digest)
                                               : std::unexpected(Error{Reaction::kRetryLater, reason});
  if (!incoming) {
    DoubtDisk(incoming.error().message);
    return tell(BundleFailed{fetch->digest, incoming.error().message});
  }
  const auto try_next = [this, fetch, next](const std::string& why) {
    boost::asio::post(loop_, [this, fetch, next, why] { FetchNext(fetch, next + 1, why); });
  };
  auto sink = std::make_shared<BundleSink>(
      std::move(*incoming),
      [this, tell, fetch, try_next](Result<void> result, std::optional<BundleStore::Incoming> part) {
        if (!result || !part) return try_next(result ? "nothing came" : result.error().message);
        // Verifying and syncing take their time: not on the loop.
        boost::asio::post(disk_, [this, tell, fetch, try_next,
                                  held = std::make_shared<BundleStore::Incoming>(std::move(*part))] {
          const Result<void> kept = held->Commit();
          boost::asio::post(loop_, [tell, fetch, try_next, kept] {
            if (!kept) return try_next(kept.error().message);
            tell(BundleReady{fetch->digest});
          });
        });
      });
  FetchFrom(fetch->holders[next].first, "/v1/bundles/" + fetch->digest.Hex(), std::move(sink));
}

}  // namespace hs
