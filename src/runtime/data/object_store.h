// Objects of the whole cluster, as any box serves them.
//
// ObjectDriver decides which boxes are asked and what their answers mean. This class carries its requests out, and moves
// the contents. An object above kPartSize is a list of parts, each placed by itself. Thread-safe; every call blocks.
#pragma once

#include <atomic>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <mutex>
#include <set>

#include "core/data/name_leases.h"
#include "core/data/object_driver.h"
#include "runtime/data/local_store.h"
#include "runtime/data/objects.h"
#include "runtime/data/peers.h"
#include "runtime/data/talk/digest.h"
#include "runtime/data/talk/long_digest.h"
#include "wire/data/node_words.h"

namespace hs {

inline constexpr std::uint64_t kPartSize = 64u << 20;

// False: nobody wants more.
using BytesTaker = std::function<bool(std::string_view bytes)>;

struct PutOrder {
  std::string name;
  std::uint32_t copies = 2;
  bool only_if_absent = false;
  // What is kept beside it, asked for when all bytes have come.
  std::function<std::string()> about;
  std::uint64_t first_since = 0;  // as NewObject has it
  // 16 hex digits: should the content break off, its whole parts are kept under this id, and a later put goes on from there.
  std::string upload;
  std::size_t parts_there = 0;  // so many parts came before; `source` begins behind them
  bool accepts_fewer = false;   // as NewObject has it
  // Asked when all bytes have come. An error ends the put, and nothing is kept. A number above 0 replaces `first_since`.
  std::function<Result<std::uint64_t>()> admit{};
};

// What is there of a put that broke off.
struct UnfinishedPut {
  std::vector<ObjectPart> parts;  // of kPartSize each, from the first on
  LongDigest digest;              // of all of them
};

// Keeps other conditional writes of a name out while it lives.
using NameLease = std::shared_ptr<void>;

class ObjectStore : public Objects, public ObjectEffects {
 public:
  ObjectStore(LocalStore& local_store, const WorldBoard& world, Peers& peers)
      : local_store_(local_store), world_(world), peers_(peers) {}

  // ---- Objects
  Result<std::vector<ObjectInfo>> List(std::string_view prefix, std::string_view after,
                                       std::size_t limit) override;
  std::vector<ObjectInfo> Held(std::string_view prefix) override;
  std::vector<std::optional<ObjectInfo>> Peek(const std::vector<std::string>& names) override;
  Result<ObjectInfo> Stat(std::string_view name) override;
  Result<std::unique_ptr<OpenObject>> Open(std::string_view name, Digest version) override;
  Result<std::unique_ptr<OpenObject>> OpenLines(std::string_view name, Digest version, std::uint64_t from,
                                                std::uint64_t size) override;
  std::vector<NodeId> HoldersAt(std::string_view name, Digest version, std::uint64_t at) override;
  Result<std::vector<PutOutcome>> Put(std::vector<NewObject> objects) override;
  Result<void> Remove(std::string_view name) override { return AfterRemove(driver_.Remove(name).Get()); }
  Result<void> RemoveBefore(std::string_view name, std::uint64_t before) override {
    return AfterRemove(driver_.RemoveBefore(name, before).Get());
  }
  std::vector<NodeId> Holders(std::string_view name) const override;
  NodeId Self() const override { return world_.Get()->self; }
  std::vector<DataMember> Members() const override;
  Result<std::string> Call(NodeId node, std::string_view path, std::string_view body) override;
  void Handle(std::string path, Handler handler) override { handlers_[std::move(path)] = std::move(handler); }

  // ---- ObjectEffects
  std::shared_ptr<const DataWorld> View() const override { return world_.Get(); }
  std::uint64_t NowUs() const override { return world_.NowUs(); }
  Async<> LookAt(std::map<NodeId, LookRequest>& requests) override;
  Async<> ListAt(const ListWord& list, std::map<NodeId, Result<LookRows>>& answers) override;
  Async<> StoreAt(std::map<NodeId, StoreRequest>& requests) override;
  Async<StoreAnswers> GiveTo(NodeId box, const std::vector<ObjectRecord>& records) override {
    co_return Give(box, records);
  }
  bool IsMarked(const std::string& marker) override;
  void NoteMarked(const std::string& marker) override;

  // ---- For the doors (people, S3)
  Result<PutResult> PutBytes(const PutOrder& order, const ByteSource& source);
  // `name`: that of the object. No parts: there is no such put. `most`: only the first so many.
  Result<UnfinishedPut> Unfinished(const std::string& upload, const std::string& name,
                                   std::size_t most = std::numeric_limits<std::size_t>::max());
  void Forget(const std::string& upload, const std::string& name);
  // A part of an object that is not complete yet; `order.name` is that of the object.
  Result<ObjectPart> PutPart(const PutOrder& order, const std::string& upload, std::uint32_t number,
                             const ByteSource& source);
  // From parts that were put. After an error the object may be there all the same, so its parts must stay.
  Result<PutResult> PutParts(const PutOrder& order, const std::string& upload, std::vector<ObjectPart> parts,
                             Digest digest);
  Result<void> AfterRemove(const Result<std::optional<ObjectRecord>>& removed);
  // `unused`: they never belonged to an object, whose record would lead to what the store behind the cluster has of them.
  void DropParts(const std::string& upload, const std::vector<ObjectPart>& parts, bool unused = false);
  // As List, with what is kept beside each. Only objects that are there.
  Result<std::vector<ObjectRecord>> Records(std::string_view prefix, std::string_view after,
                                            std::size_t limit);
  // As ObjectDriver has them.
  SeenObjects Seen(std::string_view prefix, std::string_view after, std::size_t limit) {
    return driver_.List(prefix, after, limit).Get();
  }
  Result<std::uint32_t> EnsureCopies(const ObjectRecord& record) {
    return driver_.EnsureCopies(record).Get();
  }
  Result<SeenObject> Look(std::string_view name, bool everywhere = false, std::string* doubt = nullptr) {
    return driver_.Look(name, everywhere, doubt).Get();
  }
  // Null: another write has the name.
  Result<NameLease> Lease(const std::string& name);
  Result<void> Send(const ObjectRecord& record, std::uint64_t from, std::uint64_t size,
                    const BytesTaker& take);
  Result<std::string> Answer(NodeId from, std::string_view path, std::string_view body);
  // This box has no record of any kind, and has granted no lease.
  bool HoldsNothing();

  // ---- For the repairer (repairer.h)
  // Since the last call a box that should have taken a copy did not.
  bool TakeRefused() { return refused_.exchange(false); }
  void SetSurplus(std::set<std::string> names);  // as RepairEffects has it
  void CloseIdle() { peers_.CloseIdle(); }
  // The newest versions of many names, with removals; nothing where no box that was asked has one.
  // `unheard`: how many did not answer. Each of them may know more.
  std::vector<std::optional<SeenObject>> LookAll(const std::vector<std::string>& names,
                                                 bool everywhere = false, std::size_t* unheard = nullptr);
  // Gives a copy that this box has to another. The answer: what replaces it there.
  StoreAnswers Give(NodeId to, const std::vector<ObjectRecord>& records);
  // The whole content of one that is not in parts, verified; fetched and kept where this box lacks it.
  Result<HeldContent> Fetch(const ObjectRecord& record);
  // Gets what no box has from the store behind the cluster (backing.h), as LocalStore::Keep does. kFixInput: it is not there.
  // Empty: there is none. To be set before this is used.
  std::function<Result<HeldContent>(const ObjectRecord& record, std::uint64_t cached)> outside;

 private:
  StoreAnswers StoreOn(NodeId node, const Placings& orders);
  StoreAnswers StoreHere(const Placings& orders);
  StoreAnswers StoreFile(NodeId node, const Placing& order);
  Result<PutResult> PlaceOne(Placing placing) { return driver_.PlaceOne(placing).Get(); }
  Result<std::string> AnswerLease(std::string_view path, std::string_view body);
  bool IsUsed(const std::string& upload, const std::string& name);
  Result<SeenObject> LookFor(std::string_view name, Digest version);
  Result<HeldContent> FetchFrom(NodeId node, const ObjectRecord& record, std::uint64_t cached);
  std::vector<NodeId> SourcesOf(const std::string& name) const;

  LocalStore& local_store_;
  const WorldBoard& world_;
  Peers& peers_;
  ObjectDriver driver_{*this};
  std::atomic<bool> refused_ = false;
  std::mutex mutex_;  // of the next three
  std::set<std::string> marked_;
  std::set<std::string> surplus_;
  NameLeases leases_;
  std::map<std::string, Handler, std::greater<>> handlers_;  // the longest of two that fit first
};

ObjectInfo InfoOf(const SeenObject& seen);

}  // namespace hs
