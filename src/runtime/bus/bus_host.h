// The bus on the agent's loop: follows which services use it, keeps their secrets, and lets their replicas in.
//
// It has no timer. The driver of the engine (nats_driver.h) works on another thread, with what this found.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "core/engines/life_cycle_status.h"
#include "core/intent/desired.h"
#include "runtime/bus/bus_reporter.h"
#include "runtime/bus/nats_driver.h"

namespace hs {

class BusHost {
 public:
  // Of the node.
  struct Hands {
    std::function<NodeView()> view;
    std::function<std::uint64_t()> digest;  // of its documents
    std::function<const std::vector<DesiredService>&()> services;
    std::function<EngineFacts()> facts;
    std::function<const Document*(const std::string& key)> find;
    std::function<Result<std::string>(const SecretDoc&)> open;
    std::function<WallMs()> wall;
    std::function<void(Writes)> write;
    std::function<void()> need_tunnel;  // files of the tunnel may be new
  };

  // `data_dir` is absolute.
  BusHost(const std::string& data_dir, NodeId self, Hands hands);

  std::unique_ptr<EngineDriver> MakeDriver() const;
  // Four times a second while in_use(), else once a second.
  void Look(Time now);
  bool in_use() const { return in_use_; }

  // Adds the secrets that are missing for the revisions among `writes`, as text.
  void AddSecrets(Writes& writes) const;

  // Whether a replica may start. kRetryLater: not yet, and the caller asks again within a second. Success comes when a
  // server has accepted the service's login, or after a wait where a bus that was open does not answer.
  Result<void> Admits(Time now, const ServiceSpec& spec);
  // NATS_URL, NATS_USER and NATS_PASSWORD, and for a listener the same with NATS_EVENTS_; nothing for a service without the bus.
  std::map<std::string, std::string> VariablesOf(const ServiceSpec& spec) const;
  // Blocks until the container with this network namespace reaches the bus. May be copied to any thread.
  std::function<Result<void>(const std::filesystem::path& netns)> FrontOpener() const;

  std::vector<ServiceLoad> TakeLoads() { return reporting_.TakeLoads(); }
  // As EngineFacts::need, also for replicas of earlier versions.
  std::string Need() const;
  // What a person has to do on this box; empty: nothing.
  const std::string& trouble() const { return trouble_; }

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

  const SecretDoc* FindNote(const std::string& name) const;
  void AddMissing(const std::string& stack, Writes& writes) const;
  void ReadSettings(Time now, const NodeView& view, bool decides);
  // `listener`: its login for the events, if it has that right.
  std::optional<BusLogin> LoginOf(const std::string& service, bool listener = false) const;
  bool Prove(Time now, const std::string& service, Admission& admission);

  const std::string data_dir_;
  const NodeId self_;
  const Hands hands_;
  const std::shared_ptr<BusShared> shared_;
  BusSettings settings_;
  BusReporting reporting_;
  std::map<std::string, Admission> admissions_;  // by service
  EngineHealth standing_;
  bool no_box_able_ = false;
  bool in_use_ = true;  // the first look finds out
  std::uint64_t digest_ = 0;
  Time next_read_{};
  Time lacking_since_ = kNever;  // a secret is missing
  std::string trouble_;
};

}  // namespace hs
