// Connections to the data programs of other boxes, kept open between two calls.
//
// Thread-safe. A call over a connection that was kept and turns out to be dead is made again on a new one, so what is
// called must bear being done twice.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include "runtime/data/talk/http.h"
#include "runtime/data/world_board.h"

namespace hs {

class Peers {
 public:
  // A connection for one request; goes back when it ends whole.
  class Line {
   public:
    Line(Peers& owner, NodeId to, std::unique_ptr<HttpConnection> http, bool kept)
        : owner_(&owner), to_(to), http_(std::move(http)), kept_(kept) {}
    Line(Line&&) noexcept = default;
    Line& operator=(Line&&) = delete;
    ~Line() {
      if (http_ && http_->reusable()) owner_->GiveBack(to_, std::move(http_));
    }
    HttpConnection& http() { return *http_; }
    // Where homeostat-data does not run, the agent answers and has none of these pages: that is no answer, and its
    // connection is not kept.
    Result<HttpHead> ReadResponse();
    bool kept() const { return kept_; }

   private:
    Peers* owner_;
    NodeId to_;
    std::unique_ptr<HttpConnection> http_;
    bool kept_;
  };

  Peers(const WorldBoard& world, TlsSettings tls) : world_(world), tls_(std::move(tls)) {}

  // kReconnect: the box is not reached. `fresh`: not one that was kept.
  Result<Line> Dial(NodeId to, bool fresh = false);
  // A small message and its answer. What the other side refuses arrives with its class and words.
  Result<std::string> Ask(NodeId to, std::string_view path, std::string_view body);
  // Closes the connections that were kept too long to be used again.
  void CloseIdle();

 private:
  void GiveBack(NodeId to, std::unique_ptr<HttpConnection> http);

  struct Kept {
    Endpoint address;
    std::unique_ptr<HttpConnection> http;
    std::chrono::steady_clock::time_point since;
  };
  const WorldBoard& world_;
  TlsSettings tls_;
  std::mutex mutex_;
  std::map<NodeId, std::vector<Kept>> kept_;
};

// How an Error travels as a status, and back.
int StatusOf(const Error& error);
Error ErrorOf(int status, std::string message);

}  // namespace hs
