// The node's door: keeps a real HAProxy at what the newest DoorTable asks for.
//
// Intuition: a thermostat. Each round asks HAProxy what it has, works out the difference and closes it:
// server changes by run-time commands, changes of services or ports by a hitless reload. A round that fails
// is simply followed by another, so losing a command, an agent or HAProxy itself needs no case of its own.
//
// Invariants:
//  1. HAProxy belongs to the box, not to the agent: it runs in its own session, outlives kill -9 of the
//     agent, and the next HaproxyDoor on the same directory takes it over without a reload.
//  2. A configuration that HAProxy refuses never replaces one that runs; server changes go on meanwhile.
//     Services that cause the refusal are closed and named in the status, and the rest is served (refusals.h).
//  3. A port held by some other program is left out, named in the status, and tried again; the rest is
//     served.
//  4. With the first service the ports listen. HAProxy starts when it is needed or at the first connection, and stays
//     from then on.
//
// Single-threaded: everything, callbacks included, on the io_context. Does not decide what is in the table.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/result.h"
#include "core/contract.h"
#include "core/model/door.h"
#include "runtime/door/config.h"
#include "runtime/door/sites.h"

namespace boost::asio {
class io_context;
}

namespace hs {

struct KindsTick;

class WakeGate;

class HaproxyDoor {
 public:
  // Called when the state changes; no error: HAProxy serves the newest table (or none is needed).
  using OnStatus = std::function<void(const DoorStatus& status)>;

  // Of a replica here that drains, by the server's name: it has had no request and no connection for kDrainQuiet;
  // or it still works on requests.
  using OnDrain = std::function<void(const std::string& server)>;

  HaproxyDoor(
      boost::asio::io_context& io, DoorConfig config, OnStatus on_status, OnDrain on_idle = {},
      OnDrain on_busy = [](const std::string&) {});
  ~HaproxyDoor();  // HAProxy stays
  HaproxyDoor(const HaproxyDoor&) = delete;
  HaproxyDoor& operator=(const HaproxyDoor&) = delete;

  // Makes the directory and chooses the inbound ports: the ones a running HAProxy has, else the ones of last
  // time, else the first two free ones from inbound_first on. To be called once, before Apply. Does not start
  // anything.
  Result<DoorPorts> Prepare();

  // The whole table each time; a newer one overtakes an older one that is still being carried out.
  // `needed`: as NeedsHaproxy() says (core/door/door_need.h).
  void Apply(DoorTable table, bool needed = true);

  // Certificates, and what goes with them; may be called at any time.
  void Secure(DoorSites sites);

  // Sets DoorConfig::confined_range; may be called at any time.
  void Confine(std::string range);

  // Whether requests of other boxes for this service are taken in here. Where HAProxy has trouble, which is
  // told elsewhere, nobody need wait for it: true.
  bool Serves(const std::string& service) const;

  // `done` is called once the status is that of the newest table; at once if it is already.
  void AwaitStatus(std::function<void()> done);

  // Call it before a replica is told to stop. One that drains may still get requests for its version's files (versions.h), and
  // HAProxy waits a second after a refused connection. `done` is called when HAProxy has answered, or after 200 ms without an answer.
  void Withdraw(ReplicaId replica, std::function<void()> done);

  // Requests come to replicas here (again): their limits are looked at now, not at the next pause's end.
  void LookAtLimits();

  // `take` gets the samples of this box's replicas, about three times a second while they have requests.
  void OnSamples(std::function<void(std::vector<ReplicaSample>)> take);

  // The two read and write what the cluster has learned about a service's requests (KindsNote).
  void KeepKinds(std::function<std::string(const std::string& service)> read,
                 std::function<void(const std::string& service, std::string text)> write);

  // `add` sets what HAProxy does not count of a service: KindsTick::cores and KindsTick::door.
  void AddMeasuresBy(std::function<void(const std::string& service, KindsTick& tick)> add);

  WakeGate& gate();

  // The process id of HAProxy's newest worker when it last answered, or 0.
  int worker() const;

  // Ends HAProxy for good (the node leaves). `done` is called when it is gone or 5 s have passed.
  void Shutdown(std::function<void()> done);

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace hs
