#include "core/intent/desired.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <set>
#include <tuple>

#include "core/intent/affinity_groups.h"
#include "core/intent/notes.h"
#include "core/intent/numbers.h"
#include "core/intent/schedule.h"
#include "core/intent/versions.h"
#include "core/model/mounts.h"
#include "core/model/notes.h"
#include "core/model/places.h"
#include "core/model/ports.h"
#include "core/model/sleep.h"

namespace hs {
namespace {

struct Stack {
  std::string name;
  Stamp first;                      // smallest known, tombstones included
  std::uint64_t number_max = 0;     // tombstones included
  std::vector<Revision> revisions;  // live, newest first
};

// A tombstone, or a revision that was deployed again, still tells when the one before it was written.
Stamp EarliestStampOf(const Document& document) {
  return document.seen == Stamp{} ? document.stamp : std::min(document.stamp, document.seen);
}

// Sorted by name; a stack of tombstones only has no revisions.
std::vector<Stack> StacksOf(const Documents& documents) {
  std::map<std::string, Stack> stacks;
  for (const auto& [written, document] : DocumentsUnder(documents, "stack/")) {
    const auto key = ParseKey(written);
    if (!key) continue;
    const auto [entry, fresh] = stacks.try_emplace(key->name);
    Stack& stack = entry->second;
    if (fresh) stack.name = key->name;
    const Stamp first = EarliestStampOf(document);
    if (fresh || first < stack.first) stack.first = first;
    stack.number_max = std::max(stack.number_max, key->revision);
    if (std::holds_alternative<StackSpec>(document.body))
      stack.revisions.push_back({key->revision, &document});
  }
  std::vector<Stack> sorted;
  for (auto& [name, stack] : stacks) {
    std::ranges::sort(stack.revisions, [](const Revision& a, const Revision& b) {
      return a.document->stamp > b.document->stamp;
    });
    sorted.push_back(std::move(stack));
  }
  return sorted;
}

const ScaleOverride* OverrideOf(const Documents& documents, const ServiceSpec& spec) {
  const auto it = documents.find(ScaleKey(spec.name));
  return it == documents.end() ? nullptr : std::get_if<ScaleOverride>(&it->second.body);
}

// A global service has no level, so a stopped one fits no box. Its version stays the same.
void KeepOffAllBoxesIfStopped(const Documents& documents, DesiredService& service) {
  const auto at = [&](const std::string& key) {
    const auto found = documents.find(key);
    return found == documents.end() ? nullptr : &found->second;
  };
  if (StopIn(at(ScaleKey(service.spec.name)), at(StopNote(service.stack, service.spec.name).Key())))
    service.spec.constraints.push_back({"node.id", NodeId{}.Hex(), true});
}

const ServiceSpec* FindSpec(const std::vector<ServiceSpec>& specs, const std::string& name) {
  const auto found = std::ranges::find(specs, name, &ServiceSpec::name);
  return found == specs.end() ? nullptr : &*found;
}

// This version of it ran to its end; with a schedule: its last run did, whatever was deployed since.
bool IsDone(const Documents& documents, const DesiredService& service) {
  const auto it = documents.find(DoneKey(service.spec.name));
  const auto* done = it == documents.end() ? nullptr : std::get_if<DoneDoc>(&it->second.body);
  // A part of a cut cluster may name a run again that the other part has long followed with later ones.
  if (const RunDoc* run =
          service.spec.cron && done != nullptr ? RunOf(documents, service.spec.name) : nullptr;
      run != nullptr && done->run > service.spec.run &&
      done->run <= static_cast<std::uint64_t>(run->passed_ms))
    return true;
  if (service.spec.cron) return service.spec.run == 0 || (done != nullptr && done->run == service.spec.run);
  return done != nullptr && done->spec == service.hash;
}

// Up to when the schedule of a service is dealt with. A new one begins with the revision that brought it.
WallMs ScheduledUntil(const Documents& documents, const Stack& stack, const ServiceSpec& spec) {
  const std::string schedule = ScheduleText(*spec.cron);
  const RunDoc* run = RunOf(documents, spec.name);
  const WallMs passed = run != nullptr && run->schedule == schedule ? run->passed_ms : 0;
  WallMs since = 0;
  for (const Revision& revision : stack.revisions) {
    const ServiceSpec* earlier = FindSpec(revision.spec().services, spec.name);
    if (earlier == nullptr || !earlier->cron || ScheduleText(*earlier->cron) != schedule) break;
    since = EarliestStampOf(*revision.document).wall_ms;
  }
  return std::max(since, passed);
}

// The version that ran before that of the newest revision, if that is kept; else zero.
SpecHash VersionBefore(const Documents& documents, const Stack& stack, const std::string& service,
                       SpecHash newest) {
  const FallbackDoc* fallback = FallbackOf(documents, service);
  for (std::size_t i = 1; i < stack.revisions.size(); ++i) {
    // The revision that went back may have been deleted for disk space.
    if (fallback != nullptr && fallback->to != newest && stack.revisions[i].number < fallback->revision &&
        fallback->revision < stack.revisions[i - 1].number)
      return fallback->to;
    const std::vector<ServiceSpec> versions = VersionsOf(documents, stack.revisions[i]);
    const ServiceSpec* spec = FindSpec(versions, service);
    if (spec == nullptr) continue;
    SpecHash version = HashOf(*spec);
    if (fallback != nullptr && fallback->revision == stack.revisions[i].number && fallback->failed == version)
      version = fallback->to;
    if (version != newest) return version;
  }
  return {};
}

// Where the version of the newest revision failed: the one that stands in for it. Null: it did not fail.
const FallbackDoc* FallBack(const Documents& documents, const Stack& stack, ServiceSpec& spec) {
  const FallbackDoc* fallback = FallbackOf(documents, spec.name);
  if (fallback == nullptr || fallback->revision != stack.revisions.front().number ||
      fallback->failed != HashOf(spec))
    return {};
  for (const Revision& revision : stack.revisions) {
    const std::vector<ServiceSpec> versions = VersionsOf(documents, revision);
    const ServiceSpec* earlier = FindSpec(versions, spec.name);
    if (earlier == nullptr || HashOf(*earlier) != fallback->to) continue;
    UpdatePolicy policy = spec.rollback;
    if (policy.on_failure == UpdateFailure::kRollback) policy.on_failure = UpdateFailure::kPause;
    spec = *earlier;
    spec.update = policy;
    return fallback->cause.empty() ? nullptr : fallback;
  }
  return {};
}

bool ShareAnEntrance(const ServiceSpec& a, const ServiceSpec& b) {
  const std::vector<HttpRoute> theirs = AllRoutes(b.http, b.more_routes);
  if (std::ranges::any_of(AllRoutes(a.http, a.more_routes),
                          [&](const HttpRoute& route) { return std::ranges::count(theirs, route) > 0; }))
    return true;
  return std::ranges::any_of(a.ports, [&](const PublishedPort& port) {
    return !port.on_host &&
           std::ranges::any_of(b.ports, [&](const PublishedPort& other) { return Collide(port, other); });
  });
}

bool MayRunBeside(const ServiceSpec& spec) {
  return spec.singleton == Singleton::kNone && !WritesAlone(spec) &&
         std::ranges::none_of(spec.ports, &PublishedPort::on_host) && !WritesOnItsBox(spec);
}

// Those that earlier revisions have and the newest has not, as the newest of these describes them.
std::map<std::string_view, const ServiceSpec*> Departed(const Stack& stack) {
  std::map<std::string_view, const ServiceSpec*> departed;
  if (stack.revisions.size() < 2) return departed;
  std::set<std::string_view> here;
  for (const ServiceSpec& spec : stack.revisions.front().spec().services) here.insert(spec.name);
  for (const Revision& revision : stack.revisions) {
    for (const ServiceSpec& spec : revision.spec().services) {
      if (!here.contains(spec.name)) departed.try_emplace(spec.name, &spec);
    }
  }
  return departed;
}

// Whether replicas from before it had numbers may serve until the numbers do.
bool WasUnnumbered(const Stack& stack, const std::string& set) {
  for (const Revision& revision : stack.revisions) {
    const ServiceSpec* before = FindSpec(revision.spec().services, set);
    if (before != nullptr && !IsNumbered(*before)) return MayRunBeside(*before);
  }
  return false;
}

// The numbers that a service had in earlier revisions. They may serve until it does without them.
std::set<std::string> FormerNumbersOf(const Documents& documents, const Stack& stack,
                                      const std::string& name) {
  std::set<std::string> numbers;
  for (const Revision& revision : stack.revisions) {
    const ServiceSpec* before = FindSpec(revision.spec().services, name);
    if (before == nullptr || !IsNumbered(*before)) continue;
    for (const ServiceSpec& number : WithNumbers(documents, {stack.name, {*before}})) {
      if (!MayRunBeside(number)) return numbers;
      numbers.insert(number.name);
    }
  }
  return numbers;
}

std::string RouteName(const HttpRoute& route) { return (route.host.empty() ? "*" : route.host) + route.path; }

// The same for the spellings that every door takes for one route: /café, /caf%C3%A9 and /café/.
std::string RouteClaim(const HttpRoute& route) {
  std::string claim = "route/";
  for (const char letter : route.host)
    claim += letter >= 'A' && letter <= 'Z' ? static_cast<char>(letter + 32) : letter;
  const std::string_view path = route.path;
  for (std::size_t at = 0; at < path.size(); ++at) {
    std::uint8_t byte = 0;
    const char* const digits = path.data() + at + 1;
    const bool escaped = path[at] == '%' && at + 2 < path.size() &&
                         std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2 && byte >= 0x80;
    claim += escaped ? static_cast<char>(byte) : path[at];
    at += escaped ? 2 : 0;
  }
  while (claim.ends_with('/')) claim.pop_back();
  return claim;
}

// What may be claimed once in the cluster, with who claims it.
class Claims {
 public:
  // The complaint, or empty.
  std::string Add(const std::string& stack, const ServiceSpec& service) {
    const std::string who = "service '" + service.name + "' of stack '" + stack + "'";
    std::string complaints = Take("service/" + service.name, "the name is taken by", who);
    if (IsNumberOfSet(service)) return complaints;  // its set has the ports and routes
    for (const auto& port : service.ports) {
      auto& same = ports_[{port.port, port.udp}];
      const auto other = std::ranges::find_if(same, [&](const auto& taken) {
        return Collide(taken.first, port) || taken == std::pair(port, who);
      });
      if (other != same.end()) {
        complaints +=
            "\n" + who + ": port " + std::to_string(port.port) + " is published by " + other->second;
      }
      same.emplace_back(port, who);
    }
    std::set<std::string> own;  // a service may have one route in two spellings
    for (const HttpRoute& route : AllRoutes(service.http, service.more_routes)) {
      if (own.insert(RouteClaim(route)).second)
        complaints += Take(RouteClaim(route), "route " + RouteName(route) + " belongs to", who);
    }
    return complaints;
  }

 private:
  std::string Take(const std::string& what, const std::string& words, const std::string& who) {
    const auto [it, fresh] = taken_.try_emplace(what, who);
    return fresh ? "" : "\n" + who + ": " + words + " " + it->second;
  }
  std::map<std::string, std::string> taken_;
  std::map<std::pair<std::uint16_t, bool>, std::vector<std::pair<PublishedPort, std::string>>> ports_;
};

// `specs`: takes up what runs beside what the revisions describe.
std::vector<DesiredService> ServicesOf(std::vector<Stack> stacks, const Documents& documents,
                                       std::map<SpecHash, ServiceSpec>* specs = nullptr) {
  std::ranges::sort(stacks, [](const Stack& a, const Stack& b) {
    return std::tie(a.first, a.name) < std::tie(b.first, b.name);
  });
  std::map<std::string, DesiredService> by_name;
  for (const Stack& stack : stacks) {
    if (stack.revisions.empty()) continue;
    const Revision& newest = stack.revisions.front();
    const auto departed = Departed(stack);
    const bool had_numbers = std::ranges::any_of(stack.revisions, [](const Revision& revision) {
      return std::ranges::any_of(revision.spec().services, IsNumbered);
    });
    const auto overruled = OverruleNote(newest.id()).In(documents);
    std::map<std::string, const FallbackDoc*> fallen;
    const auto fall_back = [&](ServiceSpec& spec) {
      if (const FallbackDoc* fallback = FallBack(documents, stack, spec)) fallen.emplace(spec.name, fallback);
    };
    for (const ServiceSpec& spec : VersionsOf(documents, newest, fall_back)) {
      const auto [entry, fresh] = by_name.try_emplace(spec.name);
      if (!fresh) continue;
      const ScaleOverride* scale = OverrideOf(documents, spec);
      entry->second = {spec,
                       HashOf(spec),
                       stack.name,
                       newest.document->stamp,
                       scale == nullptr ? spec.replicas : scale->replicas,
                       scale != nullptr || !spec.scale};
      if (specs != nullptr) specs->try_emplace(entry->second.hash, spec);
      entry->second.number = newest.number;
      if (overruled) entry->second.overrule = overruled->Of(StoredNameOf(spec));
      entry->second.pull = PullNote(stack.name, spec.name).In(documents);
      entry->second.use = UseNote(stack.name, spec.name).In(documents).value_or(UseHistory{});
      const auto tried = MaySleep(spec) ? TriedNote(stack.name, spec.name).In(documents) : std::nullopt;
      if (tried && tried->version == entry->second.hash) entry->second.tried_on = tried->box;
      if (spec.global) KeepOffAllBoxesIfStopped(documents, entry->second);
      // Under a new name it takes over from what it was called before. Not where both would write the same data or
      // need the same port of a box.
      for (const auto& [name, before] : departed) {
        if (MayRunBeside(*before) && ShareAnEntrance(*before, spec))
          entry->second.succeeds.emplace_back(name);
      }
      if (IsNumberOfSet(spec) && WasUnnumbered(stack, spec.set.name))
        entry->second.succeeds.push_back(spec.set.name);
      if (had_numbers)
        std::ranges::copy(FormerNumbersOf(documents, stack, spec.name),
                          std::back_inserter(entry->second.succeeds));
      if (const auto found = fallen.find(spec.name); found != fallen.end()) {
        entry->second.fallback = found->second->cause;
        entry->second.fallback_replica = found->second->replica;
      }
      if (spec.update.on_failure == UpdateFailure::kRollback)
        entry->second.before = VersionBefore(documents, stack, spec.name, entry->second.hash);
      if (spec.cron) entry->second.scheduled_ms = ScheduledUntil(documents, stack, spec);
      if (!IsDone(documents, entry->second)) {
        const auto note =
            spec.cron ? FailedRunNote(stack.name, spec.name) : MigrationNote(newest.id(), spec.name);
        const auto failed = note.In(documents);
        const bool is_paused = spec.cron && entry->second.replicas == 0;
        if (failed && failed->version == entry->second.hash && !is_paused)
          entry->second.failed_run = failed->cause;
        continue;
      }
      entry->second.done = entry->second.fixed = true;
      entry->second.replicas = 0;
    }
  }
  std::vector<DesiredService> services;
  for (auto& [name, service] : by_name) services.push_back(std::move(service));
  BindServices(documents, services);
  return services;
}

}  // namespace

Asked WhatIsAsked(const Documents& documents) {
  Asked asked;
  std::vector<Stack> stacks = StacksOf(documents);
  for (const Stack& stack : stacks) {
    for (const Revision& revision : stack.revisions) {
      for (const ServiceSpec& spec : VersionsOf(documents, revision))
        asked.specs.try_emplace(HashOf(spec), spec);
    }
  }
  asked.services = ServicesOf(std::move(stacks), documents, &asked.specs);
  // So that the layers of images which were pushed stay.
  for (const PushedImage& image : TypedNote<PushedImage>::All(documents)) {
    ServiceSpec spec;
    spec.container.emplace().layers = {{image.architecture, image.layers}};
    asked.specs.try_emplace(HashOf(spec), spec);
  }
  return asked;
}

std::vector<DesiredService> DesiredServices(const Documents& documents) {
  return ServicesOf(StacksOf(documents), documents);
}

std::map<std::string, std::vector<Revision>> RevisionsOf(const Documents& documents) {
  std::map<std::string, std::vector<Revision>> revisions;
  for (Stack& stack : StacksOf(documents)) {
    if (!stack.revisions.empty()) revisions.emplace(stack.name, std::move(stack.revisions));
  }
  return revisions;
}

std::uint64_t NextRevisionOf(const Documents& documents, std::string_view stack) {
  const std::vector<Stack> stacks = StacksOf(documents);
  const auto known = std::ranges::find(stacks, stack, &Stack::name);
  return known == stacks.end() ? 1 : known->number_max + 1;
}

Writes RemoveNotesWrites(const Documents& documents, std::string_view prefix) {
  Writes writes;
  for (const auto& [key, document] : DocumentsUnder(documents, prefix)) {
    if (!document.IsTombstone()) writes.emplace_back(key, std::monostate{});
  }
  return writes;
}

Writes DeployWrites(const Documents& documents, const StackSpec& stack, std::int64_t revisions_kept,
                    const std::set<SpecHash>& running) {
  Writes writes;
  std::set<SpecHash> described;
  const auto describes_more = [&](const Revision& revision) {
    bool more = false;
    for (const ServiceSpec& spec : VersionsOf(documents, revision)) {
      const SpecHash hash = HashOf(spec);
      more = (described.insert(hash).second && running.contains(hash)) || more;
    }
    return more;
  };
  const Document next{.body = stack};
  Revision newer{NextRevisionOf(documents, stack.name), &next};
  const std::string key = StackKey(stack.name, newer.number);
  describes_more(newer);
  std::int64_t all = 1, counted = 1;  // the new one
  auto stacks = RevisionsOf(documents);
  if (stacks[stack.name]
          .empty()) {  // The controller may have stored a measurement while the stack was removed.
    writes = RemoveNotesWrites(documents, NotesOf(stack.name));
    std::erase_if(writes, [](const auto& write) { return !IsUseNoteKey(write.first); });
  }
  // A service that is removed and added back starts anew.
  for (const auto& [note, document] : DocumentsUnder(documents, MaintenanceNote(stack.name, "").Key())) {
    if (!document.IsTombstone() &&
        FindSpec(stack.services, std::string(ServiceInMaintenance(note))) == nullptr)
      writes.emplace_back(note, std::monostate{});
  }
  for (const Revision& revision : stacks[stack.name]) {
    const bool needed = describes_more(revision);
    const bool restarted = revision.spec() != newer.spec() && AreTheSame(documents, revision, newer);
    const bool counts = !restarted && !FailureOf(documents, revision.id());
    newer = revision;
    ++all;
    counted += counts ? 1 : 0;
    if (needed || (counts ? counted : all) <= revisions_kept) continue;
    writes.emplace_back(revision.document->key, std::monostate{});
    std::ranges::move(RemoveNotesWrites(documents, NotesOf(revision.id())), std::back_inserter(writes));
  }
  // Last: a write is answered with its greatest stamp, which is then that of the revision.
  writes.emplace_back(key, stack);
  return writes;
}

Writes RemoveStackWrites(const Documents& documents, std::string_view stack) {
  Writes writes;
  std::set<std::string> mine;
  std::set<std::string> others;
  for (const Stack& known : StacksOf(documents)) {
    const bool target = known.name == stack;
    for (const Revision& revision : known.revisions) {
      if (target) writes.emplace_back(revision.document->key, std::monostate{});
      for (const ServiceSpec& spec : revision.spec().services) (target ? mine : others).insert(spec.name);
      for (const ServiceSpec& spec : WithNumbers(documents, revision.spec()))
        (target ? mine : others).insert(spec.name);
    }
  }
  if (!writes.empty())
    std::ranges::move(RemoveNotesWrites(documents, NotesOf(stack)), std::back_inserter(writes));
  for (const HoldOrder& hold : TypedNote<HoldOrder>::All(documents)) {
    if (!writes.empty() && hold.stack == stack) writes.push_back(HoldNote(hold).Remove());
  }
  for (const std::string& service : mine) {
    for (const std::string& key :
         {ScaleKey(service), DoneKey(service), FallbackKey(service), RunKey(service)}) {
      const auto found = documents.find(key);
      if (others.contains(service) || found == documents.end() || found->second.IsTombstone()) continue;
      writes.emplace_back(found->first, std::monostate{});
    }
  }
  return writes;
}

Result<void> CheckDeploy(const Documents& documents, const StackSpec& stack) {
  std::string complaints;
  if (!IsValidName(stack.name)) complaints += "\nstack name '" + stack.name + "' is not valid";
  if (stack.services.empty()) complaints += "\nstack '" + stack.name + "' has no services";
  Claims claims;
  for (const Stack& known : StacksOf(documents)) {
    if (known.name == stack.name || known.revisions.empty()) continue;
    // What is deployed is not on trial: its complaints about itself are dropped.
    for (const ServiceSpec& spec : known.revisions.front().spec().services)
      (void)claims.Add(known.name, spec);
    for (const ServiceSpec& spec : WithNumbers(documents, known.revisions.front().spec()))
      if (IsNumberOfSet(spec)) (void)claims.Add(known.name, spec);
  }
  for (const ServiceSpec& spec : stack.services) {
    if (!IsValidName(spec.name)) complaints += "\nservice name '" + spec.name + "' is not valid";
    if (spec.command.empty()) complaints += "\nservice '" + spec.name + "' has no command";
    complaints += claims.Add(stack.name, spec);
    if (const std::string why = WhyNotNumbered(spec); !why.empty()) return BadInput(spec.name + ": " + why);
    const ServiceSpec* owner = FindSpec(stack.services, NetworkOwnerOf(spec));
    if (owner != nullptr && IsNumbered(*owner))
      complaints += "\nservice '" + spec.name + "' cannot share the network of '" + owner->name +
                    "', which has numbered replicas";
  }
  for (const ServiceSpec& spec : WithNumbers(documents, stack))
    if (IsNumberOfSet(spec)) complaints += claims.Add(stack.name, spec);
  if (complaints.empty()) return {};
  return BadInput(complaints.substr(1));
}

}  // namespace hs
