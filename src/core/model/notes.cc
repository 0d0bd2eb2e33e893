// The names and texts of notes. Released versions read them, so none may change: notes_test.cc has the bytes.
#include "core/model/notes.h"

#include <algorithm>

#include "base/hash.h"
#include "core/model/format.h"
#include "core/model/places.h"
#include "core/model/pool.h"
#include "core/model/recovery.h"
#include "core/model/text_form.h"

namespace hs {
namespace {

// A note while it is printed or parsed.
struct Envelope {
  TextForm subject;  // what follows the prefix of its kind in its name
  TextForm text;
  Digest mark;  // a document with a mark is not sealed when it is written
};

constexpr std::string_view kStackNotes = ".stack-", kMirrorNotes = ".mirror-", kMirrorEnded = "ended ";
constexpr std::string_view kRetired = "retired-", kMaintenance = "maintenance-",
                           kProviderNotes = ".provider-";

// The table: for each kind the prefix of its names, and how its fields are laid out.
template <typename Value>
constexpr std::string_view kNotePrefix = kStackNotes;
// True where it would be dangerous to take a damaged note for none. The fields that cannot be read are then empty.
template <typename Value>
constexpr bool kCountsIfDamaged = false;

void LayOut(Envelope& note, FailedRevision& failed) { note.text("{*}", failed.cause); }

void LayOut(Envelope& note, RevisionAuthor& author) { note.text("{}\n{*}", author.person, author.action); }

void LayOut(Envelope& note, RevisionCommit& commit) {
  note.text.Keyed("commit", commit.id);
  note.text.Keyed("tree", commit.tree);
}

void LayOut(Envelope& note, EntrypointLengths& lengths) {
  std::vector<std::pair<std::uint64_t, std::uint32_t>> lines(lengths.words.begin(), lengths.words.end());
  note.text.Each(lines, [&](auto& line) { note.text("{} {}\n", line.first, line.second); });
  lengths.words = {lines.begin(), lines.end()};
}

void LayOut(Envelope& note, OverruledServices& overruled) {
  note.text.Keyed("forced", overruled.forced);
  note.text.Keyed("back", overruled.rolled_back);
}

template <>
constexpr std::string_view kNotePrefix<HoldOrder> = ".hold-";
void LayOut(Envelope& note, HoldOrder& hold) {
  note.text("{}\n{}\n{}\n{}", hold.until_ms, hold.stack, hold.service, hold.person);
  note.text.Need(hold.until_ms >= 0 && hold.until_ms < WallMs{1} << 43);
}

template <>
constexpr std::string_view kNotePrefix<Silence> = ".silence-";
void LayOut(Envelope& note, Silence& silence) {
  note.text("{}\n{}\n{}\n{}", silence.until_ms, silence.subject, silence.type, silence.person);
  note.text.Need(silence.until_ms >= 0 && silence.until_ms < WallMs{1} << 43);
}

template <>
constexpr std::string_view kNotePrefix<AlertFilter> = ".severity-";
void LayOut(Envelope& note, AlertFilter& filter) {
  std::string name = ToString(filter.severity_min);
  note.text("{}\n{}", name, filter.address);
  note.text.Need(SeverityNamed(name).has_value());
  filter.severity_min = SeverityNamed(name).value_or(Severity::kWarning);
}

void LayOut(Envelope& note, RetiredRevision& retired) {
  std::vector<std::string> images;
  for (const auto& [service, image] : retired.images) images.push_back(service + " " + image);
  note.text("{} {}\n{}\n{}\n{}\n", retired.number, retired.deployed_ms, retired.author.person,
            retired.author.action, retired.cause);
  note.text.Keyed("image", images);
  note.text.Keyed("bundle", retired.bundles);
  LayOut(note, retired.commit);
  retired.images.clear();
  for (const std::string& line : images) {
    const std::size_t space = line.find(' ');
    if (space != std::string::npos)
      retired.images.emplace_back(line.substr(0, space), line.substr(space + 1));
  }
}

template <>
constexpr bool kCountsIfDamaged<Origin> = true;
void LayOut(Envelope& note, Origin& origin) {
  note.text("{}\n{}\n{}\n{}", origin.directory, origin.root_commit, origin.remote, origin.path);
}

template <>
constexpr bool kCountsIfDamaged<HasOwnAddresses> = true;
void LayOut(Envelope& note, HasOwnAddresses& /*value*/) { note.text("own"); }

template <>
constexpr bool kCountsIfDamaged<StoppedService> = true;
void LayOut(Envelope& note, StoppedService& stopped) {
  std::uint32_t level = stopped.level.value_or(0);
  if (!note.text.If(stopped.level.has_value(), "{}", level)) return note.text("auto");
  stopped.level = level;
}

template <>
constexpr bool kCountsIfDamaged<Maintenance> = true;
void LayOut(Envelope& note, Maintenance& maintenance) {
  note.text("{}\n", maintenance.person);
  note.text.Keyed("allow", maintenance.allowed);
}

void LayOut(Envelope& note, PulledImages& images) { note.text("{*}", images.json); }

void LayOut(Envelope& note, KnownKinds& kinds) { note.text("{*}", kinds.text); }

void LayOut(Envelope& note, Pull& pull) {
  note.text("{} {} {} {} {}\n{*}", pull.toward, pull.box, pull.most, pull.bytes_s, pull.percent, pull.zone);
}

void LayOut(Envelope& note, UseHistory& use) {
  note.text("{} {} {} {} {} {} {}", use.day, use.peak.cpu_millicores, use.peak.memory_bytes,
            use.earlier.cpu_millicores, use.earlier.memory_bytes, use.usual_bytes, use.version.value);
  note.text.Need(use.day >= 0 && std::max({use.peak.memory_bytes, use.earlier.memory_bytes,
                                           use.usual_bytes}) <= kMemoryBytesMax);
}

void LayOut(Envelope& note, FailedMigration& failed) {
  note.text("{}\n{*}", failed.version.value, failed.cause);
}

void LayOut(Envelope& note, TriedVersion& tried) { note.text("{} {}", tried.version.value, tried.box); }

void LayOut(Envelope& note, WatchedVersion& watched) {
  note.text("{} {} {} {} {} {} {} {} {} {}", watched.version.value, watched.before.value, watched.since_ms,
            watched.requests, watched.failed, watched.slow, watched.slow_class, watched.served_per_minute,
            watched.cleared, watched.went_back);
  const bool has_more = watched.rejected > 0 || watched.restarted || watched.unproven ||
                        watched.first_failures > 0 || watched.old_failed || watched.starts_slowly ||
                        watched.callers_requests > 0 || !watched.callers.empty();
  // A part that is cut off must change no field.
  if (WatchedVersion more = watched;
      note.text.If(has_more, " {} {} {} {} {} {} {} {}", more.rejected, more.restarted, more.unproven,
                   more.first_failures, more.old_failed, more.starts_slowly, more.callers_requests,
                   more.callers_failed))
    watched = std::move(more);
  for (std::size_t i = 0;; ++i) {
    SpecHash caller = i < watched.callers.size() ? watched.callers[i] : SpecHash{};
    if (!note.text.If(i < watched.callers.size(), " c{}", caller.value)) break;
    if (i == watched.callers.size()) watched.callers.push_back(caller);
  }
  watched.only_reported = note.text.If(watched.only_reported, " stays");
  note.text("\n{*}", watched.worse);
  note.text.Need(watched.rejected <= watched.requests && watched.callers_failed <= watched.callers_requests);
  note.text.Need(std::max(watched.failed, watched.slow) <= watched.requests && watched.since_ms >= 0 &&
                 watched.since_ms < WallMs{1} << 43);
}

template <>
constexpr std::string_view kNotePrefix<NotedIdentity> = ".identity-";
void LayOut(Envelope& note, NotedIdentity& noted) {
  note.text("{} {} {} {} {}\n", noted.stack, noted.service, noted.identity.hostname, noted.identity.address,
            noted.has_other_data);
  note.text.Keyed("volume", noted.volumes);
}

template <>
constexpr std::string_view kNotePrefix<GivenLabels> = ".labels-";
template <>
constexpr bool kCountsIfDamaged<GivenLabels> = true;
void LayOut(Envelope& note, GivenLabels& given) {
  std::vector<std::pair<std::string, std::string>> lines(given.labels.begin(), given.labels.end());
  note.text("{}", given.box_name);
  note.text.Each(lines, [&](auto& line) { note.text("\n{}={}", line.first, line.second); });
  given.labels = Labels(lines.begin(), lines.end());
}

template <>
constexpr std::string_view kNotePrefix<StartNote> = ".start-";
void LayOut(Envelope& note, StartNote& start) {
  note.text("{} {} {}", start.serial, start.writer.value, start.address);
}

template <>
constexpr std::string_view kNotePrefix<HoldingsNote> = ".objects-";
template <>
constexpr bool kCountsIfDamaged<HoldingsNote> = true;
void LayOut(Envelope& note, HoldingsNote& holdings) {
  note.subject("{}", holdings.box);
  note.text("{}\n{*}", holdings.address, holdings.text);
}

template <>
constexpr std::string_view kNotePrefix<MemberList> = ".engine-";
void LayOut(Envelope& note, MemberList& member_list) {
  constexpr std::size_t kEngineMembersMax = 16;
  note.text("{} {} {} {} {}", member_list.engine, member_list.generation, member_list.phase,
            member_list.number_last, member_list.rested);
  note.text.Each(member_list.members, [&](EngineMember& member) {
    note.text(" {} {} {}", member.number, member.box, member.votes);
    note.text.Need(member.number <= member_list.number_last);
  });
  note.text.Need(member_list.engine <= Engine::kBus && member_list.phase <= MemberListPhase::kOver &&
                 member_list.generation > 0 && member_list.generation <= std::uint64_t{1} << 62 &&
                 member_list.number_last <= 1U << 31 && member_list.members.size() <= kEngineMembersMax);
  note.subject((member_list.engine == Engine::kEtcd ? "etcd." : "bus.") +
               std::to_string(member_list.generation));
  note.subject.Need(note.subject.AtEnd());
}

template <>
constexpr std::string_view kNotePrefix<PathRecord> = ".path-";
void LayOut(Envelope& note, PathRecord& record) {
  std::string kind = record.binds ? "only" : "each";
  note.text("{} {} {} {}", kind, record.box, record.service, record.path);
  note.text.Need(IsPathName(record.path));
  record.binds = kind == "only";
}

// The id and the volumes become parts of paths, and the id a part of DRBD's names.
template <>
constexpr std::string_view kNotePrefix<MirrorOrder> = kMirrorNotes;
void LayOut(Envelope& note, MirrorOrder& order) {
  note.subject("{*}", order.id);
  note.subject.Need(order.id.size() == 16 &&
                    order.id.find_first_not_of("0123456789abcdef") == std::string::npos);
  note.text.Keyed("origin", order.origin);
  note.text.Keyed("volume", order.volumes);
  note.text.Keyed("box", order.boxes);
  note.text.Keyed("writer", order.writer);
  note.text.Keyed("epoch", order.writer_epoch);
  note.text.Keyed("forced", order.forced);
  note.text.Keyed("ends", order.ends);
  note.text.Keyed("made", order.made);
  std::ranges::sort(order.volumes);
  std::ranges::sort(order.boxes);
  note.text.Need(order.origin && !order.boxes.empty() && order.boxes.size() <= 2 && order.boxes.front());
  for (const std::string& volume : order.volumes)
    note.text.Need(!volume.empty() && !volume.starts_with('.') && !volume.contains('/'));
}

template <>
constexpr std::string_view kNotePrefix<WantedWriter> = kMirrorNotes;
void LayOut(Envelope& note, WantedWriter& wanted) { note.text("{}", wanted.box); }

template <>
constexpr std::string_view kNotePrefix<EndedMirror> = kMirrorNotes;
void LayOut(Envelope& note, EndedMirror& end) {
  std::uint64_t lineage = end.lineage.value_or(0);
  if (note.subject.If(end.lineage.has_value(), "{}.end-{}", end.id, lineage)) {
    end.lineage = lineage;
  } else {
    note.subject("{}", end.id);
  }
  note.text(kMirrorEnded);
  note.text("{}\n", end.box);
  note.text.Keyed("volume", end.volumes);
}

template <>
constexpr std::string_view kNotePrefix<PushedImage> = ".image-";
void LayOut(Envelope& note, PushedImage& image) {
  std::string layers;
  for (const Digest& layer : image.layers) layers.append(layer.bytes.begin(), layer.bytes.end());
  for (std::string* field : {&image.name, &image.architecture, &layers, &image.config})
    note.text.Counted(*field);
  note.text.Need(layers.size() % Digest::kBytes == 0);
  image.layers.resize(layers.size() / Digest::kBytes);
  for (std::size_t i = 0; i < image.layers.size(); ++i)
    std::copy_n(&layers[i * Digest::kBytes], Digest::kBytes, image.layers[i].bytes.begin());
  std::swap(note.mark, image.digest);  // the mark is the digest, in either direction
}

template <>
constexpr std::string_view kNotePrefix<AddedAddress> = ".address-";
void LayOut(Envelope& note, AddedAddress& address) {
  note.text("{}/{}", address.ip, address.bits);
  address.has_command = note.text.If(address.has_command, " by");
  note.text.Need(note.text.AtEnd());
  note.subject(HexOf(address.ip.bytes.data(), address.ip.bytes.size()));
  note.subject.Need(note.subject.AtEnd());
}

template <>
constexpr std::string_view kNotePrefix<TokenName> = ".token-";
void LayOut(Envelope& note, TokenName& token) {
  note.subject("{*}", token.id);
  note.text("{*}", token.name);
}

template <>
constexpr std::string_view kNotePrefix<TokenStacks> = ".confined-";
void LayOut(Envelope& note, TokenStacks& token) { note.text.Keyed("stack", token.stacks); }

template <>
constexpr std::string_view kNotePrefix<BackupRetention> = ".retention-";
void LayOut(Envelope& note, BackupRetention& kept) {
  note.text("{} {}", kept.keep, kept.every_ms);
  KeptPeriods& periods = kept.periods;
  note.text.If(periods != KeptPeriods{}, " {} {} {} {} {}", periods.hourly, periods.daily, periods.weekly,
               periods.monthly, periods.yearly);
}

template <>
constexpr std::string_view kNotePrefix<BackingEnds> = ".backing-ends";
template <>
constexpr bool kCountsIfDamaged<BackingEnds> = true;
void LayOut(Envelope& note, BackingEnds& /*value*/) {
  note.text("yes");
  note.mark = Digest{{1}};
}

template <>
constexpr std::string_view kNotePrefix<BackingUnread> = ".backing-unread";
template <>
constexpr bool kCountsIfDamaged<BackingUnread> = true;
void LayOut(Envelope& note, BackingUnread& /*value*/) {
  note.text("yes");
  note.mark = Digest{{1}};
}

template <>
constexpr std::string_view kNotePrefix<AlertingList> = ".";
void LayOut(Envelope& note, AlertingList& list) {
  note.text("{*}", list.json);
  std::uint64_t print = Hash64(list.json) | 1;
  for (std::uint8_t& byte : note.mark.bytes)
    byte = static_cast<std::uint8_t>(std::exchange(print, Mix64(print)));
}

template <>
constexpr std::string_view kNotePrefix<AlertTarget> = ".notify-";
void LayOut(Envelope& note, AlertTarget& target) {
  note.subject("{}.{}", target.kind, target.name);
  note.text("{*}", target.url);
  note.mark = {};
}

void LayOutLabels(TextForm& text, Labels& labels) {
  std::vector<std::string> lines;
  for (const auto& [key, value] : labels) lines.push_back(key + "=" + value);
  text.Keyed("label", lines);
  for (std::string_view line : lines) {
    const std::string key(TakeUpTo(line, '='));
    labels[key] = line;
  }
}

template <>
constexpr std::string_view kNotePrefix<PoolSpec> = ".pool-";
void LayOut(Envelope& note, PoolSpec& spec) {
  note.subject("{*}", spec.name);
  note.text("{} {} {} {} {} {}\n", spec.max, spec.min, spec.spare, spec.idle_s, spec.join_within_s,
            spec.orders_per_hour);
  LayOutLabels(note.text, spec.labels);
  note.text.Keyed("data", spec.keeps_data);
  note.text.Keyed("removing", spec.removing);
  note.text.Keyed("forced", spec.forced);
  note.text.Need(CheckPoolSpec(spec).has_value());
}

bool AreTimes(std::initializer_list<WallMs> times) {
  return std::min(times) >= 0 && std::max(times) < WallMs{1} << 52;
}

void LayOutMachine(TextForm& line, PoolMachine& machine) {
  line("{} {} {} {} {} {} {} {} {}\t{}\t{}\t{}\t", machine.name, machine.state, machine.box,
       machine.ordered_ms, machine.since_ms, machine.unsure_until_ms, machine.was_listed, machine.keeps_data,
       machine.address, machine.ordered_for, machine.cause, machine.waits);
  line.Need(machine.state <= MachineState::kGone &&
            AreTimes({machine.ordered_ms, machine.since_ms, machine.unsure_until_ms}));
}

template <>
constexpr std::string_view kNotePrefix<PoolLedger> = ".ledger-";
void LayOut(Envelope& note, PoolLedger& ledger) {
  note.subject("{*}", ledger.pool);
  note.text("{} {} {} {} {} {} {} {} {} {}\n", ledger.actor, ledger.wanted, ledger.orders, ledger.failures,
            ledger.paused_until_ms, ledger.used_ms, ledger.lead_ms, ledger.spec_ms,
            ledger.capacity.cpu_millicores, ledger.capacity.memory_bytes);
  note.text.Need(AreTimes({ledger.paused_until_ms, ledger.used_ms, ledger.lead_ms}));
  note.text.Keyed("for", ledger.wanted_for);
  note.text.Keyed("limit", ledger.limit);
  note.text.Keyed("trouble", ledger.trouble);
  note.text.Keyed("failure", ledger.failure);
  note.text.Keyed("order", ledger.orders_ms);
  LayOutLabels(note.text, ledger.labels);
  std::vector<std::string> lines;
  for (PoolMachine& machine : std::exchange(ledger.machines, {})) {
    TextForm line;
    LayOutMachine(line, machine);
    lines.push_back(line.printed());
  }
  note.text.Keyed("machine", lines);
  for (const std::string& text : lines) {
    TextForm line(text);
    LayOutMachine(line, ledger.machines.emplace_back());
    note.text.Need(line.good() && MachineNumber(ledger.pool, ledger.machines.back().name) != 0);
  }
}

template <>
constexpr std::string_view kNotePrefix<JobQueues> = ".queues-";
void LayOut(Envelope& note, JobQueues& queues) {
  note.subject("{}", queues.box);
  std::vector<std::string> lines;
  for (const JobQueue& queue : std::exchange(queues.jobs, {})) lines.push_back(ToText(queue));
  note.text.Keyed("job", lines);
  for (const std::string& line : lines) {
    if (auto queue = ParseJobQueue(line)) queues.jobs.push_back(*std::move(queue));
  }
}

template <>
constexpr std::string_view kNotePrefix<ClusterBackupOrder> = ".cluster-backup-order";
void LayOut(Envelope& note, ClusterBackupOrder& order) {
  note.text("{} {} {}", order.box, order.keys, order.repository);
}

template <>
constexpr std::string_view kNotePrefix<ClusterBackupState> = ".cluster-backup-state";
void LayOut(Envelope& note, ClusterBackupState& state) {
  note.text("{} {} {} {} {}\n", state.content, state.saved_ms, state.tidied_ms, state.failing_since_ms,
            state.failed_order);
  note.text.Need(AreTimes({state.saved_ms, state.tidied_ms, state.failing_since_ms}));
  for (std::string* field : {&state.repository, &state.snapshot, &state.error, &state.tidy_error})
    note.text.Counted(*field);
}

template <>
constexpr std::string_view kNotePrefix<FormerVolume> = ".former-";
void LayOut(Envelope& note, FormerVolume& volume) {
  note.text("{} {} {} {} {}", volume.name, volume.cluster, volume.source, volume.life_since_ms,
            volume.life_source_ms);
  note.text.Need(volume.source <= FormerVolume::Source::kDeployedFiles);
}

template <>
constexpr std::string_view kNotePrefix<RecoveryRecord> = ".recovery";
void LayOut(Envelope& note, RecoveryRecord& record) {
  note.text("{} {} {} {} {} {}\n", record.repository, record.cluster, record.snapshot, record.saved_ms,
            record.started_ms, record.finished);
  note.text.Need(AreTimes({record.saved_ms, record.started_ms}));
  note.text.Keyed("stack", record.stacks);
  note.text.Keyed("without", record.left_out);
  note.text.Keyed("door", record.door_ports);
}

template <>
constexpr std::string_view kNotePrefix<DrillMark> = ".drill";
template <>
constexpr bool kCountsIfDamaged<DrillMark> = true;
void LayOut(Envelope& note, DrillMark& /*value*/) { note.text("yes"); }

template <typename Value>
TypedNote<Value> NoteWithSubject(std::string_view subject) {
  return {std::string(kNotePrefix<Value>).append(subject)};
}

// For a kind whose LayOut has its subject.
template <typename Value>
TypedNote<Value> NoteFor(Value value) {
  Envelope note;
  LayOut(note, value);
  return NoteWithSubject<Value>(note.subject.printed());
}

std::string KeyOfNote(std::string_view name) { return "quota/" + LaterSubject("secret", name); }

std::string HashInHex(std::string_view text) {
  const std::uint64_t print = Hash64(text);
  std::uint8_t bytes[8];
  for (int i = 0; i < 8; ++i) bytes[i] = static_cast<std::uint8_t>(print >> (56 - 8 * i));
  return HexOf(bytes, sizeof bytes);
}

// Short, since only the first 46 characters of a long subject stand in its key.
std::string NameBelow(std::string_view stack) { return std::string(kStackNotes) + HashInHex(stack) + "."; }
std::string NameBelow(const RevisionId& revision) {
  return NameBelow(revision.stack) + std::to_string(revision.number) + ".";
}

}  // namespace

std::ranges::subrange<Documents::const_iterator> DocumentsUnder(const Documents& documents,
                                                                std::string_view prefix) {
  const auto begin = documents.lower_bound(std::string(prefix));
  auto end = begin;
  while (end != documents.end() && end->first.starts_with(prefix)) ++end;
  return {begin, end};
}

template <typename Value>
std::string TypedNote<Value>::Key() const {
  return KeyOfNote(name);
}

template <typename Value>
SecretDoc TypedNote<Value>::Body(Value value) const {
  Envelope note;
  note.mark.bytes.fill(1);
  LayOut(note, value);
  return {name, note.text.printed(), note.mark};
}

template <typename Value>
std::optional<Value> TypedNote<Value>::In(const Documents& documents) const {
  const auto found = documents.find(Key());
  return Read(found == documents.end() ? nullptr : &found->second);
}

template <typename Value>
std::optional<Value> TypedNote<Value>::Read(const Document* document) {
  const auto* body = document == nullptr ? nullptr : std::get_if<SecretDoc>(&document->body);
  if (body == nullptr || !body->name.starts_with(kNotePrefix<Value>)) return std::nullopt;
  Envelope note{TextForm(std::string_view(body->name).substr(kNotePrefix<Value>.size())),
                TextForm(body->sealed), body->mark};
  Value value{};
  LayOut(note, value);
  if (!note.subject.good() || !(note.text.good() || kCountsIfDamaged<Value>)) return std::nullopt;
  return value;
}

template <typename Value>
std::string TypedNote<Value>::Keys() {
  return KeyOfNote(kNotePrefix<Value>);
}

template <typename Value>
std::vector<Value> TypedNote<Value>::All(const Documents& documents) {
  std::vector<Value> values;
  for (const auto& [key, document] : DocumentsUnder(documents, Keys())) {
    if (auto value = Read(&document)) values.push_back(*std::move(value));
  }
  return values;
}

template <typename Value>
std::optional<Value> TypedNote<Value>::About(std::string_view key) {
  const std::string keys = Keys();
  if (!key.starts_with(keys)) return std::nullopt;
  Envelope note{TextForm(key.substr(keys.size())), TextForm(""), {}};
  Value value{};
  LayOut(note, value);
  return note.subject.good() ? std::optional(std::move(value)) : std::nullopt;
}

template struct TypedNote<FailedRevision>;
template struct TypedNote<RevisionAuthor>;
template struct TypedNote<RetiredRevision>;
template struct TypedNote<OverruledServices>;
template struct TypedNote<HoldOrder>;
template struct TypedNote<Silence>;
template struct TypedNote<AlertFilter>;
template struct TypedNote<Origin>;
template struct TypedNote<HasOwnAddresses>;
template struct TypedNote<NotedIdentity>;
template struct TypedNote<StoppedService>;
template struct TypedNote<Maintenance>;
template struct TypedNote<Pull>;
template struct TypedNote<UseHistory>;
template struct TypedNote<PulledImages>;
template struct TypedNote<KnownKinds>;
template struct TypedNote<WatchedVersion>;
template struct TypedNote<FailedMigration>;
template struct TypedNote<TriedVersion>;
template struct TypedNote<GivenLabels>;
template struct TypedNote<StartNote>;
template struct TypedNote<HoldingsNote>;
template struct TypedNote<MemberList>;
template struct TypedNote<PathRecord>;
template struct TypedNote<MirrorOrder>;
template struct TypedNote<WantedWriter>;
template struct TypedNote<EndedMirror>;
template struct TypedNote<PushedImage>;
template struct TypedNote<AddedAddress>;
template struct TypedNote<PoolSpec>;
template struct TypedNote<PoolLedger>;
template struct TypedNote<JobQueues>;
template struct TypedNote<TokenName>;
template struct TypedNote<TokenStacks>;
template struct TypedNote<RevisionCommit>;
template struct TypedNote<EntrypointLengths>;
template struct TypedNote<BackupRetention>;
template struct TypedNote<BackingEnds>;
template struct TypedNote<BackingUnread>;
template struct TypedNote<AlertingList>;
template struct TypedNote<AlertTarget>;
template struct TypedNote<ClusterBackupOrder>;
template struct TypedNote<ClusterBackupState>;
template struct TypedNote<FormerVolume>;
template struct TypedNote<RecoveryRecord>;
template struct TypedNote<DrillMark>;

std::string NotesOfStacks() { return KeyOfNote(kStackNotes); }
std::string NotesOf(std::string_view stack) { return KeyOfNote(NameBelow(stack)); }
std::string NotesOf(const RevisionId& revision) { return KeyOfNote(NameBelow(revision)); }

TypedNote<FailedRevision> FailureNote(const RevisionId& revision) { return {NameBelow(revision) + "failed"}; }
TypedNote<RevisionAuthor> AuthorNote(const RevisionId& revision) { return {NameBelow(revision) + "author"}; }
TypedNote<RevisionCommit> CommitNote(const RevisionId& revision) { return {NameBelow(revision) + "commit"}; }
TypedNote<EntrypointLengths> EntrypointsNote(std::string_view stack) {
  return {NameBelow(stack) + "entrypoints"};
}
TypedNote<RetiredRevision> RetiredNote(const RevisionId& revision) {
  return {NameBelow(revision.stack).append(kRetired) + std::to_string(revision.number)};
}
std::vector<RetiredRevision> RetiredRevisions(const Documents& documents, std::string_view stack) {
  const std::size_t kind_at = NotesOf(stack).size();
  std::vector<RetiredRevision> all;
  for (const auto& [key, document] :
       DocumentsUnder(documents, stack.empty() ? NotesOfStacks() : NotesOf(stack))) {
    if (key.size() < kind_at || !std::string_view(key).substr(kind_at).starts_with(kRetired)) continue;
    if (auto retired = TypedNote<RetiredRevision>::Read(&document)) all.push_back(*std::move(retired));
  }
  std::ranges::stable_sort(all, std::greater{}, &RetiredRevision::number);
  return all;
}
TypedNote<PulledImages> PulledImagesNote(std::string_view stack) { return {NameBelow(stack) + "images"}; }
TypedNote<OverruledServices> OverruleNote(const RevisionId& revision) {
  return {NameBelow(revision) + "overrule"};
}
Overrule OverruledServices::Of(const std::string& service) const {
  if (std::ranges::count(rolled_back, service) > 0) return Overrule::kRollback;
  return std::ranges::count(forced, service) > 0 ? Overrule::kForce : Overrule::kNone;
}
TypedNote<HoldOrder> HoldNote(const HoldOrder& hold) {
  return NoteWithSubject<HoldOrder>(HashInHex(hold.stack + "/" + hold.service));
}
TypedNote<Silence> SilenceNote(const Silence& silence) {
  return NoteWithSubject<Silence>(HashInHex(silence.subject + "/" + silence.type));
}
TypedNote<AlertFilter> AlertFilterNote(std::string_view address) {
  return NoteWithSubject<AlertFilter>(HashInHex(std::string(address)));
}
TypedNote<Origin> OriginNote(std::string_view stack) { return {NameBelow(stack) + "origin"}; }
TypedNote<HasOwnAddresses> OwnAddressesNote(std::string_view stack) {
  return {NameBelow(stack) + "addresses"};
}
TypedNote<NotedIdentity> IdentityNote(std::string_view stack, std::string_view service) {
  return NoteWithSubject<NotedIdentity>(HashInHex(std::string(stack).append("/").append(service)));
}
TypedNote<StoppedService> StopNote(std::string_view stack, std::string_view service) {
  return {NameBelow(stack) + "stop-" + std::string(service)};
}
TypedNote<Maintenance> MaintenanceNote(std::string_view stack, std::string_view service) {
  return {NameBelow(stack).append(kMaintenance).append(service)};
}
std::string_view ServiceInMaintenance(std::string_view note) {
  if (note.starts_with(NotesOfStacks())) note.remove_prefix(NotesOfStacks().size() - kStackNotes.size());
  if (!note.starts_with(kStackNotes)) return {};
  note.remove_prefix(note.find('.', 1) + 1);
  return note.starts_with(kMaintenance) ? note.substr(kMaintenance.size()) : std::string_view();
}
TypedNote<Pull> PullNote(std::string_view stack, std::string_view service) {
  return {NameBelow(stack) + "pull-" + std::string(service)};
}
TypedNote<UseHistory> UseNote(std::string_view stack, std::string_view service) {
  return {NameBelow(stack) + "use-" + std::string(service)};
}
// No service's name begins with a hyphen.
TypedNote<KnownKinds> KindsNote(std::string_view stack, std::string_view service) {
  return {NameBelow(stack) + "use--" + std::string(service)};
}
bool IsUseNoteKey(std::string_view key) {
  const std::size_t of_stack = NotesOf(std::string_view()).size();
  return key.size() > of_stack && key.starts_with(NotesOfStacks()) &&
         key.substr(of_stack).starts_with("use-");
}
TypedNote<FailedMigration> MigrationNote(const RevisionId& revision, std::string_view service) {
  return {NameBelow(revision) + "rests-" + std::string(service)};
}
TypedNote<FailedMigration> FailedRunNote(std::string_view stack, std::string_view service) {
  return {NameBelow(stack) + "run-" + std::string(service)};
}
TypedNote<TriedVersion> TriedNote(std::string_view stack, std::string_view service) {
  return {NameBelow(stack) + "tried-" + std::string(service)};
}
TypedNote<WatchedVersion> WatchNote(std::string_view stack, std::string_view service) {
  return {NameBelow(stack) + "watch-" + std::string(service)};
}

TypedNote<GivenLabels> LabelNote(NodeId box) { return NoteWithSubject<GivenLabels>(box.Hex()); }
TypedNote<StartNote> StartNoteOf(NodeId box) { return NoteWithSubject<StartNote>(box.Hex()); }
TypedNote<HoldingsNote> HoldingsNoteOf(NodeId box) { return NoteWithSubject<HoldingsNote>(box.Hex()); }
TypedNote<MemberList> MemberListNote(Engine engine, std::uint64_t generation) {
  return NoteFor(MemberList{.engine = engine, .generation = generation});
}
TypedNote<PathRecord> PathNote(const PathRecord& record) {
  const std::string subject = record.service + " " + (record.binds ? "" : record.box.Hex()) + record.path;
  return NoteWithSubject<PathRecord>(std::to_string(Hash64(subject)));
}

TypedNote<MirrorOrder> MirrorOrderNote(const std::string& id) { return NoteWithSubject<MirrorOrder>(id); }
TypedNote<WantedWriter> MirrorMoveNote(std::string_view id) {
  return NoteWithSubject<WantedWriter>(std::string(id) + ".to");
}
TypedNote<EndedMirror> MirrorEndNote(const EndedMirror& end) { return NoteFor(end); }
bool IsAboutLiveMirror(const SecretDoc& note) {
  return note.name.starts_with(kMirrorNotes) && !note.sealed.starts_with(kMirrorEnded);
}

TypedNote<PoolSpec> PoolNote(std::string_view pool) { return NoteWithSubject<PoolSpec>(pool); }
TypedNote<PoolLedger> LedgerNote(std::string_view pool) { return NoteWithSubject<PoolLedger>(pool); }
TypedNote<JobQueues> JobQueuesNote(NodeId box) { return NoteWithSubject<JobQueues>(box.Hex()); }
bool IsPoolSpec(const SecretDoc& note) { return note.name.starts_with(kNotePrefix<PoolSpec>); }
std::string PoolProgramName(std::string_view pool) {
  return std::string(kProviderNotes).append(pool) + ".by";
}
std::string PoolLoginName(std::string_view pool) {
  return std::string(kProviderNotes).append(pool) + ".login";
}
std::vector<std::pair<std::string, DocumentBody>> ForgetPoolWrites(std::string_view pool) {
  return {PoolNote(pool).Remove(),
          LedgerNote(pool).Remove(),
          {KeyOfNote(PoolProgramName(pool)), std::monostate{}},
          {KeyOfNote(PoolLoginName(pool)), std::monostate{}}};
}

TypedNote<PushedImage> ImageNote(std::string_view image) {
  return NoteWithSubject<PushedImage>(HashInHex(image));
}
TypedNote<AddedAddress> AddressNote(const IpAddress& ip) { return NoteFor(AddedAddress{.ip = ip}); }
TypedNote<TokenName> TokenNameNote(std::string_view id) { return NoteWithSubject<TokenName>(id); }
TypedNote<TokenStacks> TokenStacksNote(std::string_view id) { return NoteWithSubject<TokenStacks>(id); }
std::string TokenInWords(const TokenName& token) {
  return "token " + token.id + (token.name.empty() ? "" : " '" + token.name + "'");
}
TypedNote<BackupRetention> RetentionNote(std::string_view volume) {
  return NoteWithSubject<BackupRetention>(std::to_string(Hash64(volume)));
}
TypedNote<BackingEnds> BackingEndsNote() { return NoteWithSubject<BackingEnds>(""); }
TypedNote<BackingUnread> BackingUnreadNote() { return NoteWithSubject<BackingUnread>(""); }
TypedNote<AlertingList> SentAlertsNote() { return NoteWithSubject<AlertingList>("told"); }
TypedNote<AlertingList> FailingAddressesNote() { return NoteWithSubject<AlertingList>("untold"); }
TypedNote<AlertTarget> AlertTargetNote(const AlertTarget& target) { return NoteFor(target); }

TypedNote<ClusterBackupOrder> ClusterBackupOrderNote() { return NoteWithSubject<ClusterBackupOrder>(""); }
TypedNote<ClusterBackupState> ClusterBackupStateNote() { return NoteWithSubject<ClusterBackupState>(""); }
TypedNote<FormerVolume> FormerVolumeNote(std::string_view volume) {
  return NoteWithSubject<FormerVolume>(HashInHex(volume));
}
TypedNote<RecoveryRecord> RecoveryNote() { return NoteWithSubject<RecoveryRecord>(""); }
TypedNote<DrillMark> DrillNote() { return NoteWithSubject<DrillMark>(""); }

Recovered RecoveryOfSecret(std::string_view name) {
  const auto is_among = [name](std::initializer_list<std::string_view> prefixes) {
    return std::ranges::any_of(prefixes,
                               [name](std::string_view prefix) { return name.starts_with(prefix); });
  };
  if (!IsNote(name) || is_among({kStackNotes, kNotePrefix<NotedIdentity>, kNotePrefix<PushedImage>}))
    return Recovered::kAlways;
  return is_among({kNotePrefix<AlertTarget>, kNotePrefix<AlertFilter>, kNotePrefix<AddedAddress>,
                   kNotePrefix<PoolSpec>, kProviderNotes})
             ? Recovered::kUnlessDrill
             : Recovered::kNever;
}
bool IsSealedName(std::string_view name) {
  return !IsNote(NameOfText(name)) || name.starts_with(kNotePrefix<AlertTarget>) ||
         name.starts_with(kProviderNotes) ||
         (name.starts_with(kNotePrefix<AddedAddress>) && name.ends_with(".by"));
}

std::string BusSecretOf(std::string_view stack) { return NameBelow(stack) + "bus"; }
std::string AddressCommandName(const IpAddress& ip) { return AddressNote(ip).name + ".by"; }
std::string KeptSecretName(const RevisionId& revision, std::string_view secret) {
  return NameBelow(revision) + "secret." + std::string(secret);
}
std::string BroughtSecretName(const RevisionId& revision, std::string_view secret) {
  return NameBelow(revision) + "own.secret." + std::string(secret);
}

}  // namespace hs
