#include "runtime/engines/etcd_driver.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <iterator>
#include <sstream>
#include <utility>

#include "runtime/agent/clock.h"
#include "runtime/etcd/gateway.h"
#include "runtime/os/fd.h"
#include "runtime/os/files.h"
#include "runtime/os/spawn.h"
#include "runtime/tunnel/files/tunnel_files.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

constexpr const char* kEtcdTunnels = "etcd.";
constexpr Duration kEtcdRestartPause = 500ms;  // the status shows its end meanwhile
constexpr Duration kEtcdStallAfter = 3s;       // longer than an election

// A lost leader is replaced in 0.5 to 1 s. With pre-vote, a member that was slow or cut off does not depose the leader.
// etcd's own check would refuse a learner while any member is away, which is when one is needed.
// The keys are few and small, and each is rewritten every few seconds.
constexpr const char* kEtcdFlags[] = {"--heartbeat-interval=100",
                                      "--election-timeout=500",
                                      "--pre-vote=true",
                                      "--strict-reconfig-check=false",
                                      "--auto-compaction-mode=revision",
                                      "--auto-compaction-retention=1000",
                                      "--quota-backend-bytes=268435456",
                                      "--snapshot-count=5000",
                                      "--max-snapshots=2",
                                      "--max-wals=2",
                                      "--logger=zap",
                                      "--log-level=warn"};

Result<std::string> FindEtcd() {
  if (const char* given = std::getenv("HOMEOSTAT_ETCD"); given != nullptr && *given != '\0') {
    if (*given == '/' && ::access(given, X_OK) == 0) return given;
    return BadInput(fmt::format("HOMEOSTAT_ETCD is {}, which is not the absolute path of a program", given));
  }
  std::string program = FindProgram("etcd");
  if (program.empty()) return BadInput("etcd is not installed: apt install etcd-server");
  return program;
}

Result<void> MakeEtcdFolder(const std::string& path) {
  if (::mkdir(path.c_str(), 0700) == 0 || errno == EEXIST) return {};
  return Fail(Reaction::kRetryLater, fmt::format("{} cannot be made: {}", path, std::strerror(errno)));
}

std::string EtcdPeers(const std::vector<EngineMember>& engine_members) {
  std::string peers;
  for (const EngineMember& member : engine_members)
    peers +=
        fmt::format("{}seat{}=unix://{}", peers.empty() ? "" : ",", member.number, EtcdPeerSocket(member));
  return peers;
}

std::string OwnBoxName(const EngineFacts& facts) {
  const EngineBox* box = BoxOf(facts, facts.self);
  return box != nullptr ? box->name : facts.self.Short();
}

}  // namespace

EtcdDriver::EtcdDriver(std::string data_directory)
    : data_directory_(std::move(data_directory)),
      folder_(etcd::FolderIn(data_directory_)),
      process_({.log = folder_ + "/log",
                .pid_lock = folder_ + "/lock",
                .pause = kEtcdRestartPause,
                .patience = kDiskHelperPatience,
                .renews = true}) {}

// A member that has lost its log has forgotten its votes, so the file `seat` alone does not count.
// A log that cannot be looked at is not known to be lost.
Result<HeldMember> EtcdDriver::Held() {
  const std::string path = folder_ + "/data/seat";
  const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file && errno == ENOENT) return HeldMember{};
  char text[64] = {};
  if (!file || ::read(file.get(), text, sizeof text - 1) < 0)
    return Fail(Reaction::kRetryLater, fmt::format("{} cannot be read: {}", path, std::strerror(errno)));
  HeldMember held;
  if (!(std::istringstream(text) >> held.generation >> held.number)) return HeldMember{};
  std::error_code error;
  return fs::exists(folder_ + "/data/member/wal", error) || error || process_.Pid() != 0 ? held
                                                                                         : HeldMember{};
}

Result<void> EtcdDriver::Erase() {
  if (!process_.Stop())
    return Fail(Reaction::kRetryLater, "the previous etcd process on the box could not be stopped");
  std::error_code error;
  fs::remove(folder_ + "/data/seat", error);
  if (!error) fs::remove_all(folder_ + "/data", error);
  if (error)
    return Fail(Reaction::kRetryLater,
                fmt::format("{}/data cannot be removed: {}", folder_, error.message()));
  return {};
}

void EtcdDriver::Leave() {
  (void)SetTunnels(data_directory_, kEtcdTunnels, {}, {});
  std::error_code ignored;
  if (!Erase()) return;
  // The tunnel removes its sockets meanwhile, and a file that vanishes would end the walk.
  const std::string former = folder_ + ".old";
  fs::remove_all(former, ignored);
  fs::rename(folder_, former, ignored);
  fs::remove_all(former, ignored);
}

// The name of an offer has the generation, so a box with an old member list reaches no member of a new one.
Result<void> EtcdDriver::KeepWays(const EngineFacts& facts, HeldMember held) {
  const MemberList* live = LiveMemberList(facts.member_lists);
  // The member lists here are older than the member, or lost.
  if (held.generation != 0 && (live == nullptr || live->generation < held.generation)) return {};
  if (auto made = MakeEtcdFolder(folder_); !made) return made;
  std::vector<TunnelOffer> offers;
  std::vector<TunnelReach> reaches;
  std::vector<EngineMember> engine_members = live != nullptr ? live->members : std::vector<EngineMember>{};
  const bool is_member = live != nullptr && MemberOn(*live, facts.self) != nullptr;
  const auto generation = live != nullptr ? live->generation : 0;
  for (const EngineMember& member : engine_members) {
    for (const bool peer : {false, true}) {
      const std::string name =
          fmt::format("{}{}.{}.{}", kEtcdTunnels, generation, member.number, peer ? "peer" : "client");
      const std::string socket = folder_ + "/" + (peer ? EtcdPeerSocket(member) : EtcdClientSocket(member));
      if (member.box == facts.self) {
        offers.push_back({name, socket, {}});
      } else if (is_member || !peer) {
        reaches.push_back({name, socket, member.box, name});
      }
    }
  }
  if (auto set = SetTunnels(data_directory_, kEtcdTunnels, offers, reaches); !set) return set;
  const std::string members = folder_ + "/" + etcd::kMembersFile;
  if (live != nullptr && live->phase == MemberListPhase::kOpen)
    return UpdateFile(members, etcd::MembersText({live->generation, EtcdClientSockets(*live, facts.self)}),
                      0600, Synced::kYes);
  ::unlink(members.c_str());
  return {};
}

Result<void> EtcdDriver::Start(const EngineFacts& facts, const MemberDuty& duty, const std::string& program) {
  const EngineMember own{duty.member.number, facts.self};
  std::vector<EngineMember> peers = {own};  // etcd reads them from its data, if it has any
  if (duty.kind == MemberDuty::Kind::kFound) peers = LiveMemberList(facts.member_lists)->members;
  if (duty.kind == MemberDuty::Kind::kJoin) {
    const auto list = ListEtcd(folder_, *LiveMemberList(facts.member_lists), facts.self);
    if (!list) return std::unexpected(list.error());
    peers = list->listing.members;
    if (std::ranges::count(peers, EngineMember{own.number, own.box, false}) == 0)
      return Fail(Reaction::kRetryLater,
                  "the etcd cluster does not list this box as a joining member (learner)");
  }
  if (duty.kind != MemberDuty::Kind::kRun) {
    auto made = Erase();
    if (made) made = MakeEtcdFolder(folder_ + "/data");
    if (made)
      made = UpdateFile(folder_ + "/data/seat", fmt::format("{} {}\n", duty.member.generation, own.number),
                        0600, Synced::kYes);
    if (!made) return made;
  }
  std::vector<std::string> argv = {
      program,
      "--data-dir=" + folder_ + "/data",
      fmt::format("--name=seat{}", own.number),
      "--listen-peer-urls=unix://" + EtcdPeerSocket(own),
      "--initial-advertise-peer-urls=unix://" + EtcdPeerSocket(own),
      "--listen-client-urls=unix://" + EtcdClientSocket(own),
      "--advertise-client-urls=unix://" + EtcdClientSocket(own),
      "--initial-cluster=" + EtcdPeers(peers),
      fmt::format("--initial-cluster-token={}", duty.member.generation),
      fmt::format("--initial-cluster-state={}", duty.kind == MemberDuty::Kind::kFound ? "new" : "existing")};
  argv.insert(argv.end(), std::begin(kEtcdFlags), std::end(kEtcdFlags));
  // etcd 3.4 starts on arm64 only with the second one.
  std::vector<std::string> environment = {"GOMAXPROCS=2"};
#if defined(__aarch64__)
  environment.emplace_back("ETCD_UNSUPPORTED_ARCH=arm64");
#endif
  // A member that was killed leaves this socket, and etcd does not start while it is there.
  ::unlink((folder_ + "/" + EtcdClientSocket(own)).c_str());
  return process_.StartUnderLock({std::move(argv), std::move(environment)});
}

void EtcdDriver::Probe(const EngineMember& member, EngineStatus& status) {
  const auto gate = ReadEtcdGate(folder_, EtcdClientSocket(member), status.generation);
  const Time now = ReadClocks().mono;
  // etcd answers no client until it has first joined a majority. An adopted process probably has.
  const bool hangs = !gate && (served_at_ != Time{} || process_.starts() == 0) &&
                     !IsEtcdAlive(folder_, EtcdClientSocket(member));
  process_.Look(gate ? HelperState::kServing : hangs ? HelperState::kSilent : HelperState::kRunning);
  if (gate) {
    served_at_ = now;
    failure_.clear();
  }
  if (served_at_ == Time{}) {
    status.state = EngineState::kStarting;
    status.why =
        failure_.empty() ? "its etcd member is starting, or waiting for the other members" : failure_;
  } else if (now < served_at_ + kEtcdStallAfter) {
    status.state = EngineState::kServing;
  } else {
    status.state = EngineState::kStalled;
    status.why = "its etcd member cannot reach a majority of the members";
  }
}

EngineStatus EtcdDriver::Keep(const EngineFacts& facts, const MemberDuty& duty,
                              std::vector<Decision>& decisions) {
  EngineStatus status{.generation = duty.member.generation, .member = duty.member.number};
  const auto say = [&](EngineState state, std::string why) {
    status.state = state;
    status.why = std::move(why);
    return status;
  };
  const Result<std::string> program = FindEtcd();
  if (process_.Pid() != 0 && duty.kind == MemberDuty::Kind::kRun) {
    Probe({duty.member.number, facts.self}, status);
    return status;
  }
  if (process_.Pid() != 0 && !process_.Stop())
    return say(EngineState::kUnable, "the previous etcd process on the box could not be stopped");
  if (duty.kind == MemberDuty::Kind::kNone || duty.kind == MemberDuty::Kind::kLost) {
    process_.Reset();
    failure_.clear();
    if (duty.kind == MemberDuty::Kind::kLost)
      return say(EngineState::kLost, "the data of its etcd member is gone");
    return program ? say(EngineState::kIdle, "") : say(EngineState::kUnable, program.error().message);
  }
  const HelperStep step = process_.Look(HelperState::kAbsent);
  if (step.ended) {
    const std::string words = process_.LastLine();
    if (failure_.empty())
      decisions.push_back(
          {"engine.exited", "etcd",
           fmt::format("the etcd member on {} has exited; its last log line: {}", OwnBoxName(facts), words)});
    failure_ = "its etcd member has exited; its last log line: " + words;
  }
  if (!program) return say(EngineState::kUnable, program.error().message);
  if (!step.start)
    return say(EngineState::kUnable, failure_.empty() ? "its etcd member is being restarted" : failure_);
  if (const auto started = Start(facts, duty, *program); !started)
    return say(EngineState::kUnable, "its etcd member does not start: " + started.error().message);
  served_at_ = Time{};
  return say(EngineState::kStarting,
             failure_.empty() ? "its etcd member is starting, or waiting for the other members" : failure_);
}

void EtcdDriver::Govern(const EngineFacts& facts, const std::optional<EngineChange>& change, Seen& seen) {
  const MemberList* open = OpenMemberList(facts.member_lists);
  const std::optional<EtcdList> before = std::exchange(list_, std::nullopt);
  if (!facts.decides || open == nullptr) return;
  std::string refusal;
  if (change && before && before->listing.generation == change->generation &&
      change->generation == open->generation) {
    const auto changed = ChangeEtcd(folder_, *before, *change);
    // etcd refuses a vote until the member has caught up.
    if (!changed && change->kind != EngineChange::Kind::kPromote)
      refusal = "an etcd membership change is being retried: " + changed.error().message;
  }
  if (auto list = ListEtcd(folder_, *open, facts.self)) {
    list_ = *std::move(list);
    seen.listed = list_->listing;
  } else if (list.error().reaction == Reaction::kFixInput) {
    refusal = list.error().message;
  }
  if (std::exchange(refusal_, refusal) != refusal && !refusal.empty())
    seen.decisions.push_back({"engine.refused", "etcd", refusal});
}

EngineDriver::Seen EtcdDriver::Follow(const EngineFacts& facts, const std::optional<EngineChange>& change) {
  Seen seen;
  const Result<HeldMember> found = Held();
  if (!found) {
    // It may have data of any generation, so it confirms no end.
    const auto oldest = std::ranges::find_if(facts.member_lists, [](const MemberList& member_list) {
      return member_list.phase != MemberListPhase::kOver;
    });
    seen.status = {.generation = oldest == facts.member_lists.end() ? 0 : oldest->generation,
                   .why = found.error().message};
    Govern(facts, change, seen);
    return seen;
  }
  HeldMember held = *found;
  MemberDuty duty = DutyOf(facts.self, facts.member_lists, held);
  Result<void> ready;
  if (duty.kind == MemberDuty::Kind::kErase && (ready = Erase())) {
    seen.decisions.push_back(
        {"engine.erased", "etcd",
         OwnBoxName(facts) +
             " is no longer an etcd member: its etcd process was stopped, and its etcd data was erased"});
    duty = DutyOf(facts.self, facts.member_lists, held = {});
  }
  if (ready && held.generation == 0 && !IsAtWork(facts)) {
    Leave();
    return seen;
  }
  if (ready) ready = KeepWays(facts, held);
  if (ready || duty.kind == MemberDuty::Kind::kRun) {
    seen.status = Keep(facts, duty, seen.decisions);
  } else {
    seen.status = {
        .generation = duty.member.generation, .why = ready.error().message, .member = duty.member.number};
  }
  Govern(facts, change, seen);
  return seen;
}

}  // namespace hs
