// Connects the bus of this box (runtime/bus) to the node.
#include "runtime/agent/agent_impl.h"
#include "runtime/agent/log.h"
#include "runtime/agent/tunnel_program.h"
#include "runtime/bus/bus_host.h"
#include "runtime/crypto/secret_box.h"

namespace hs {

void Agent::MakeBus() {
  BusHost::Hands hands;
  hands.view = [this] { return View(); };
  hands.digest = [this] { return node_->IntentDigest(); };
  hands.services = [this]() -> const std::vector<DesiredService>& { return node_->Services(); };
  hands.facts = [this] { return node_->FactsOf(Engine::kBus); };
  hands.find = [this](const std::string& key) { return node_->FindDocument(key); };
  hands.open = [this](const SecretDoc& secret) { return OpenSecret(SecretsOf(identity_), secret); };
  hands.wall = [this] { return node_->MedianWall(ReadClocks()); };
  hands.write = [this](Writes writes) {
    boost::asio::post(loop_, [this, writes = std::move(writes)]() mutable {
      Write(std::move(writes), "", [](const Result<Stamp>& written) {
        if (!written) Log("a secret of the bus could not be stored: {}", written.error().message);
      });
    });
  };
  hands.need_tunnel = [this] {
    if (streams_) streams_->LookUnlessRunning();
  };
  bus_ = std::make_shared<BusHost>(std::filesystem::absolute(directory_.path()), identity_.node,
                                   std::move(hands));
}

// Arms itself again.
void Agent::LookAtBus() {
  bus_->Look(ReadClocks().mono);
  auto timer =
      std::make_shared<boost::asio::steady_timer>(loop_, bus_->in_use() ? Duration(250ms) : Duration(1s));
  timer->async_wait([this, timer](const boost::system::error_code& cancelled) {
    if (!cancelled) LookAtBus();
  });
}

}  // namespace hs
