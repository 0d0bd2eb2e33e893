// The state of a HaproxyDoor. door.cc has its rounds, door_process.cc HAProxy's life, and door_commands.cc the changes at run time.
#pragma once

#include <algorithm>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/backoff.h"
#include "runtime/door/agent_socket.h"
#include "runtime/door/commands.h"
#include "runtime/door/control.h"
#include "runtime/door/door.h"
#include "runtime/door/door_files.h"
#include "runtime/door/drains.h"
#include "runtime/door/files.h"
#include "runtime/door/held_ports.h"
#include "runtime/door/limits.h"
#include "runtime/door/processes.h"
#include "runtime/door/refusals.h"
#include "runtime/door/renewals.h"
#include "runtime/door/wake_gate.h"

namespace hs {

namespace asio = boost::asio;

struct HaproxyDoor::Impl : std::enable_shared_from_this<Impl> {
  using WallTimer = std::chrono::steady_clock;

  static constexpr Duration kAskTimeout = 2s;
  static constexpr Duration kReloadTimeout = 10s;
  static constexpr Duration kStuck =
      5s;  // three questions to a worker; more would fill its master's own socket
  static constexpr Duration kPoll = 10ms;
  // The master starts itself afresh at a start and a reload, and forgets who was asking: ask again soon.
  static constexpr Duration kPollTimeout = 100ms;
  static constexpr Duration kRetry =
      1s;  // something HAProxy could not do now, such as deleting a busy server
  static constexpr Duration kRetryRefused = 5s;  // a refused configuration or a port in use
  static constexpr Duration kLook = 5s;          // whether it still answers, when nothing else is asked of it
  static constexpr Duration kLookAtAll = 60s;    // all its servers, when nothing has changed
  static constexpr Duration kBackoffFirst = 200ms;
  static constexpr Duration kBackoffMax = 10s;
  static constexpr std::size_t kOldWorkersMax =
      16;  // each has the connections between two reloads, and takes 14 MB

  Impl(asio::io_context& io_context, DoorConfig door_config, OnStatus callback)
      : io(io_context), config(std::move(door_config)), on_status(std::move(callback)), wake(io_context) {
    config.connections_max = ConnectionsWithinLimit(config.connections_max);
  }

  // One round's outcome.
  struct Round {
    std::vector<Condition> errors;
    std::optional<Duration> again;
    bool undecided = false;  // too early to say whether all is well
    void Retry(Duration after) { again = again ? std::min(*again, after) : after; }
    void Failed(Condition error, Duration after) {
      errors.push_back(std::move(error));
      Retry(after);
    }
    void Failed(const Error& error, Duration after) { Failed(Condition(error.message, {error.code}), after); }
    void Hangs(std::string error) { Failed(Condition(std::move(error), {ReasonCode::kDoorDown}), kRetry); }
  };

  asio::awaitable<void> Run();
  asio::awaitable<void> Converge(Round& round);
  asio::awaitable<void> Start(const DoorTable& table, const std::string& wanted, Round& round);
  asio::awaitable<bool> Reload(const DoorTable& table, const std::string& wanted,
                               const HaproxyProcesses& before, Round& round);
  asio::awaitable<void> Adjust(const DoorTable& table, const HaproxyProcesses& processes, bool reloads,
                               Round& round);
  asio::awaitable<bool> Tell(const std::vector<std::string>& commands, const Backends& before,
                             const HaproxyProcesses& processes, Round& round);
  asio::awaitable<void> AdjustMap(std::string path, std::optional<Routes>& known, Routes wanted,
                                  Round& round);
  asio::awaitable<Result<std::string>> AskWorker(const std::string& command);
  asio::awaitable<void> Watch(pid_t master);
  asio::awaitable<void> Sleep(Duration duration);
  asio::awaitable<void> End(std::function<void()> done);

  std::map<std::string, Routes> MapsOf(const DoorTable& table) const {
    return DoorMapsOf(table, sites, config, secure_open);
  }
  Result<void> WriteMaps(const DoorTable& table) const {
    return WriteDoorFiles(table, sites, config, secure_open);
  }
  asio::awaitable<bool> BlameServices(const DoorTable& table, Round& round);
  // HAProxy has just read them.
  void KnowMaps(std::map<std::string, Routes> read) {
    for (auto& [path, map] : read) maps[path] = std::move(map);
  }
  std::set<Endpoint> TakenPorts(const DoorTable& table, bool running, Round& round) const;
  void AwaitAnswer(Round& round);
  bool HoldsPortsInstead();
  asio::awaitable<bool> LookBriefly(Round& round);
  void Close();
  // Its pid file is not written yet.
  bool IsStarting() const {
    return WallTimer::now() < started_at + kReloadTimeout && !ProcessesOf(config).empty();
  }
  void Report(const Round& round);
  void Wake() { wake.expires_at(WallTimer::time_point::min()); }

  asio::io_context& io;
  DoorConfig config;
  DoorPorts ports;
  OnStatus on_status;
  asio::steady_timer wake;

  std::shared_ptr<LimitedServices> limited = std::make_shared<LimitedServices>();
  std::shared_ptr<Drains> drains = std::make_shared<Drains>();
  bool needed = false;  // once true, it stays so
  HeldPorts held{io, [this] {
                   needed = true;
                   drains->unused = false;
                   Wake();
                 }};
  AgentSocket agent_socket{io};
  WakeGate gate{io};
  DoorTable want;
  DoorSites want_sites;
  DoorSites sites;  // of this round, without those of refused services
  RefusedServices refused_services;
  Renewals renewals;
  bool secure_open = false;  // nobody else has the place for HTTPS
  std::uint64_t generation = 0;
  bool closed = false;   // the owner is gone
  bool started = false;  // Run() runs

  std::string loaded;  // the configuration HAProxy runs; empty: not known to run
  std::map<std::string, std::optional<Routes>> maps;  // by path, as HAProxy has them; none: to be asked
  std::string refused;                                // shape of the configuration that was refused last
  std::string refusal;                                // in HAProxy's words
  WallTimer::time_point refused_until{};
  Backoff backoff{kBackoffFirst, kBackoffMax};
  WallTimer::time_point start_not_before{};
  WallTimer::time_point started_at{};
  std::optional<WallTimer::time_point> silent_since;  // the master
  std::optional<WallTimer::time_point> stuck_since;   // the worker, though its master answers
  pid_t watched = 0;
  pid_t newest_worker = 0;
  bool first_round = true;
  // The last whole round, if it left nothing to do.
  struct Settled {
    std::uint64_t generation = 0;
    pid_t worker = 0;
    WallTimer::time_point until{};
  } settled;
  std::optional<DoorStatus> reported;
  std::set<std::string> served;  // backends it had when its status was told last
  std::uint64_t told_generation = 0;
  std::vector<std::function<void()>> awaiting_status;
};

}  // namespace hs
