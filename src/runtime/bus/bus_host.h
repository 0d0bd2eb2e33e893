// The bus on the agent's loop: gives the driver (nats_driver.h) its settings, and lets replicas in once a server accepts them.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "core/box/box.h"
#include "runtime/bus/bus_reporter.h"
#include "runtime/bus/nats_driver.h"

namespace hs {

// A new secret of the bus, as text. That of an older stack sorts first.
SecretDoc DrawBusSecret(const std::string& name, WallMs now);
// Adds the secrets that are missing for the revisions among `writes`.
void AddBusSecrets(const Node& node, Now now, Writes& writes);

class BusHost {
 public:
  // `data_dir` is absolute.
  BusHost(const std::string& data_dir, NodeId self);

  std::unique_ptr<EngineDriver> MakeDriver() const;
  void Serve(Now now, const Node& node, ServeBus serve);

  // Whether a replica may start. kRetryLater: not yet, and the caller asks again within a second. Success comes when a
  // server has accepted the service's login, or after a wait where a bus that was open does not answer.
  Result<void> Admits(Time now, const Box& box, const ServiceSpec& spec);
  // NATS_URL, NATS_USER and NATS_PASSWORD, and for a listener the same with NATS_EVENTS_; nothing for a service without the bus.
  std::map<std::string, std::string> VariablesOf(const ServiceSpec& spec) const;
  // Blocks until the container with this network namespace reaches the bus. May be copied to any thread.
  std::function<Result<void>(const std::filesystem::path& netns)> FrontOpener() const;

  std::vector<ServiceLoad> TakeLoads() { return reporting_.TakeLoads(); }

 private:
  struct Admission {
    Time since = kNever;  // it has been asked for without a pause
    Time asked{};
    Time next_try{};
    Time good_until{};
    BusLogin login;
    std::string why;
    SideCall<Result<void>> call;
  };

  // `listener`: its login for the events, if it has that right.
  std::optional<BusLogin> LoginOf(const std::string& service, bool listener = false) const;
  bool Prove(Time now, const std::string& service, Admission& admission);

  const std::string data_dir_;
  const NodeId self_;
  const std::shared_ptr<BusShared> shared_;
  BusSettings settings_;
  BusReporting reporting_;
  std::map<std::string, Admission> admissions_;  // by service
};

}  // namespace hs
