// Runs homeostat-data for the agent: tells it the cluster, and writes what it reports into documents and events.
#pragma once

#include "runtime/agent/data_program.h"
#include "runtime/agent/options.h"
#include "runtime/agent/state_writer.h"
#include "runtime/agent/transport.h"

namespace hs {

class DataHost {
 public:
  using WriteDocuments = std::function<void(Writes, std::string author, std::function<void(Result<Stamp>)>)>;

  // The node and the transport must have started. `formed`: this start has formed the cluster.
  DataHost(BoxDriver& box, const AgentOptions& options, const std::string& data_dir, const Identity& identity,
           Endpoint advertised, bool formed, StateWriter& state, Transport& transport, WriteDocuments write);

  DataWorld LookAtWorld();
  DataProgram& program() { return *data_; }

  std::function<void()> on_audit = [] {};  // the program has written to the audit log

 private:
  void ReadWorldDocuments(const Now& now);

  BoxDriver& box_;
  const Node* node_;
  const Identity& identity_;
  const Endpoint advertised_;
  const bool formed_;
  StateWriter& state_;
  Transport& transport_;
  WriteDocuments write_;
  DataWorld world_;  // as it was told last
  std::uint64_t world_digest_ = 0;
  Time world_read_{};
  std::unique_ptr<DataProgram> data_;
};

}  // namespace hs
