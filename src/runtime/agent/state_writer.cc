#include "runtime/agent/state_writer.h"

#include <algorithm>
#include <boost/asio/post.hpp>

#include "core/intent/keys.h"
#include "runtime/agent/disk_check.h"
#include "runtime/agent/enter.h"
#include "runtime/agent/log.h"
#include "wire/codec.h"

namespace hs {
namespace {

// Short: after a power cut, only a box that was kept is missed in a list of objects.
constexpr Duration kSavePeersPause = 100ms;

}  // namespace

Result<void> StateWriter::Open(StoreContent& content) {
  const StoreCodec codec{[](const Document& document) { return EncodeDocument(document); },
                         [](std::string_view bytes) { return DecodeDocument(bytes); }};
  auto store = Store::Open(box_.loop(), directory_.PathOf(kStateFile), codec, content);
  if (!store) return std::unexpected(store.error());
  store_ = std::move(*store);
  for (const std::string& warning : content.warnings) Log("documents: {}", warning);
  unreadable_ = content.warnings;
  reads_all_ = unreadable_.empty();
  former_peers_ = content.peers;
  saved_addresses_ = {content.peers.begin(), content.peers.end()};
  knew_others_ = std::ranges::any_of(content.documents, [this](const Document& document) {
    return document.key.starts_with("node/") && document.key != NodeKey(identity_.node) &&
           !document.IsTombstone();
  });
  return {};
}

void StateWriter::Start() {
  SettleFormat();
  for (std::string& words : std::exchange(unreadable_, {}))
    box_.Feed(Unreadable{identity_.node, std::move(words)});
}

// An earlier version may open the directory again when nothing in it is beyond that.
void StateWriter::SettleFormat() {
  const Format needed = box_.node().DocumentsFormat();
  const bool lower = needed < identity_.format && reads_all_ && formats_under_way_.empty();
  if (!lower && needed <= identity_.format) return;
  if (auto kept = KeepFormat(directory_, identity_, needed); !kept)
    Log("the format version of the data directory could not be updated: {}", kept.error().message);
}

void StateWriter::Do(Persist& output, std::function<void(bool stored)> written) {
  const auto fail = [this, id = output.id](const std::string& why) {
    const DiskFault fault = FaultIn(why);
    box_.Feed(PersistFailed{id, why, fault == DiskFault::kNone ? DiskFault::kFailing : fault});
  };
  Format format = kFormatFirst;
  for (const Document& document : output.documents) format = std::max(format, FormatOf(document.body));
  if (format > identity_.format) {
    // First the format, then what has it: so no earlier version ever finds what it would damage.
    if (auto kept = KeepFormat(directory_, identity_, format); !kept) {
      boost::asio::post(box_.loop(), [fail, why = kept.error().message] { fail(why); });
      return;
    }
  }
  const auto under_way = formats_under_way_.insert(format);
  store_->Persist(std::move(output.documents),
                  [this, id = output.id, fail, written = std::move(written), under_way](Result<void> result) {
                    formats_under_way_.erase(under_way);
                    result ? box_.Feed(Persisted{id}) : fail(result.error().message);
                    written(result.has_value());
                    SettleFormat();
                  });
}

void StateWriter::SavePeersSoon() {
  // Where others are is worth keeping whenever that changes; many change together.
  if (std::exchange(saves_peers_, true)) return;
  save_peers_.expires_after(kSavePeersPause);
  save_peers_.async_wait([this](const boost::system::error_code& failure) {
    saves_peers_ = false;
    if (failure) return;
    std::vector<std::pair<NodeId, Endpoint>> peers;
    for (const auto& [id, member] : box_.node().Members()) {
      if (id == identity_.node || member.state == MemberState::kLeft) continue;
      // A box that started before its network announces a loopback address, until its agent has started again.
      const auto saved = saved_addresses_.find(id);
      const bool is_interim = member.meta->address.ip.IsLoopback() && saved != saved_addresses_.end() &&
                              !saved->second.ip.IsLoopback();
      peers.emplace_back(id, is_interim ? saved->second : member.meta->address);
    }
    // A peer that this agent has not met since its start may still be alive.
    for (const auto& [id, address] : former_peers_) {
      const Document* key = box_.node().FindDocument(NodeKey(id));
      if (!box_.node().Members().contains(id) && (key == nullptr || !key->IsTombstone()))
        peers.emplace_back(id, address);
    }
    saved_addresses_ = {peers.begin(), peers.end()};
    store_->SavePeers(std::move(peers));
    const std::uint32_t boot = box_.node().Members().at(identity_.node).incarnation.boot;
    if (boot <= identity_.boot_counter) return;
    if (auto kept = KeepBootCounter(directory_, identity_, boot); !kept)
      Log("the start counter could not be saved: {}", kept.error().message);
  });
}

void StateWriter::ForgetMetPeers() {
  std::erase_if(former_peers_, [&](const auto& peer) { return box_.node().Members().contains(peer.first); });
}

}  // namespace hs
