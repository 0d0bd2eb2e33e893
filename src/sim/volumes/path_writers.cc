#include "sim/volumes/path_writers.h"

#include <algorithm>

#include "core/intent/path_notes.h"
#include "core/model/host_paths.h"

namespace hs::sim {
namespace {

bool WritesRows(const ServiceSpec& spec) { return spec.name.starts_with("rows-"); }

}  // namespace

PathWriters::PathWriters(World& world, Ledger& ledger, Prng prng,
                         std::map<std::string, std::uint64_t>& counts)
    : world_(world), ledger_(ledger), prng_(prng), counts_(counts) {
  world.Watch(this);
  for (HostIndex i = 0; i < world.size(); ++i) {
    Host& host = world.host(i);
    host.meta.labels[kHostPathsLabel] = kHostPathsAllowed;
    world.Feed(i, BoxSeen{host.meta.labels});
  }
}

Documents PathWriters::DocumentsOn(HostIndex host) const {
  Documents documents;
  for (const Document& document : world_.host(host).node->View({world_.now(), 0}).documents)
    documents[document.key] = document;
  return documents;
}

void PathWriters::Deploy(HostIndex host) {
  constexpr const char* kSpellings[] = {"/srv/rows", "/srv//rows/", "/srv/rows/new", "/srv/old/../rows"};
  ServiceSpec spec{.name = prng_.Chance(0.7) ? "rows-a" : "rows-b",
                   .command = {"write", std::to_string(++version_)}};
  spec.container.emplace().image = "rows";
  spec.mounts = {{.kind = MountKind::kHostPath,
                  .source = kSpellings[prng_.Below(std::size(kSpellings))],
                  .target = "/d"}};
  ledger_.Write(
      host, DeployWrites(DocumentsOn(host), {kPathWritersStack, {spec}}, world_.tunables().revisions_kept));
}

void PathWriters::Schedule(Time end) {
  const Time next = world_.now() + prng_.Between(500ms, 10s);
  if (next >= end) return;
  world_.At(next, [this, end] {
    if (const HostIndex host = prng_.Below(world_.size()); world_.host(host).Thinking()) Deploy(host);
    Schedule(end);
  });
}

bool PathWriters::HasLostDisk(NodeId box) const { return world_.host(world_.IndexOf(box)).disk.node != box; }

void PathWriters::Settle(HostIndex host) {
  // A box may have recorded the path and died before the start. If its disk is lost too, a person runs `volume rm`.
  const bool has_started = !written_on_.empty();
  for (const PathRecord& record : PathRecords(DocumentsOn(host))) {
    if (!has_started && HasLostDisk(record.box)) {
      ledger_.Write(host, {{PathNote(record).Key(), std::monostate{}}});
    } else {
      written_on_.insert(record.box);
    }
  }
  calm_ = true;
  for (int i = 0; i < 3; ++i) {
    Deploy(host);
    world_.RunFor(5s);
  }
  // A path on two boxes or on a lost one needs a person.
  const bool has_one_box = written_on_.size() == 1 && !HasLostDisk(*written_on_.begin());
  if (has_one_box && !world_.RunUntilTrue(60s, [&] { return last_started_ == version_; }))
    violations_.push_back("the last version of " + std::string(kPathWritersStack) +
                          " does not start on the box of its path");
  ledger_.Write(host, RemoveStackWrites(DocumentsOn(host), kPathWritersStack));
}

void PathWriters::OnOutput(Time /*now*/, const Host& host, const Output& output) {
  const auto* start = std::get_if<StartReplica>(&output);
  if (start == nullptr || !WritesRows(*start->spec)) return;
  const std::string starts = host.meta.name + " starts " + ReplicaName(start->spec->name, start->id);
  for (const auto& [id, process] : host.processes) {
    if (id != start->id && process.alive && WritesRows(process.spec))
      violations_.push_back(starts + " while " + ReplicaName(process.spec.name, id) + " writes its path");
  }
  if (calm_ && !written_on_.empty() && !written_on_.contains(host.disk.node))
    violations_.push_back(starts + ", though its path was written on another box");
  written_on_.insert(host.disk.node);
  last_started_ = std::max<std::uint64_t>(last_started_, std::stoull(start->spec->command.back()));
  ++counts_["writers of a path started"];
}

}  // namespace hs::sim
