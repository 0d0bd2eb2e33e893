// Starts the HAProxy of a data directory and lets it read its configuration again. `config` must outlive each
// call.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"
#include "base/time.h"
#include "runtime/door/config.h"
#include "runtime/door/processes.h"

namespace hs {

// What its master says; none when it does not answer in time.
boost::asio::awaitable<std::optional<HaproxyProcesses>> AskProcesses(const DoorConfig& config,
                                                                     Duration timeout);

// The pid of the newest worker, as it tells itself. kRetryLater: no answer in time. kReconnect: none runs.
boost::asio::awaitable<Result<pid_t>> AskWhichWorker(const DoorConfig& config, Duration timeout);

// With the configuration at ConfigPath(). Returns when it has read that, or with its words.
// `sockets_at`: as HeldPorts::Offer() gives it.
boost::asio::awaitable<Result<void>> StartHaproxy(const DoorConfig& config, std::string sockets_at);

// Outside a CPU cgroup, Linux shares the processors equally among sessions, and each plain process is a session. With so
// small a share HAProxy cannot finish the TLS handshakes that follow a reload. This gives its session the weight of nine.
// It has no effect without CAP_SYS_NICE.
void RaiseCpuShare(pid_t master);

// `reloads_before`: as AskProcesses() told it.
boost::asio::awaitable<Result<void>> ReloadHaproxy(const DoorConfig& config, std::uint32_t reloads_before);

// Returns whether an update has replaced HAProxy's program or one of its libraries, and the new files accept the
// configuration. A reload then runs them.
boost::asio::awaitable<bool> CanRenewHaproxy(const DoorConfig& config, pid_t master);

}  // namespace hs
