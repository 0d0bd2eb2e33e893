// A blocking client of the cluster's etcd. It needs no agent: it finds the members in a file of the data directory.
//
// Every call is linearizable, and is carried out only by the generation that the answer names. A new generation begins without
// keys. So "absent" from another generation than a key was written in means that the key was lost.
// A call asks the member that answered last, and further members while it has no answer. An object is for one thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/time.h"

namespace hs {

enum class EtcdOutcome : std::uint8_t {
  kFound,    // Get: the key has `value`
  kAbsent,   // Get: this generation has no such key
  kWon,      // the key has the value that was to be written, or is deleted
  kLost,     // the condition does not hold; `value` and `revision` are the key's present ones
  kUnknown,  // no answer in time. A write may have happened, or may still happen while its condition holds
  kNoEtcd,  // nothing was sent: this box knows no open generation, or only another than the one that was asked for
};

struct EtcdAnswer {
  EtcdOutcome outcome = EtcdOutcome::kUnknown;
  std::uint64_t generation = 0;  // that answered; with kUnknown and kNoEtcd the one that this box knows, or 0
  std::string value;
  std::int64_t revision = 0;  // of the key's last change; 0: there is no such key
  std::string why;            // with kUnknown and kNoEtcd
};

class EtcdClient {
 public:
  // After `ask_again` without an answer, the next member is asked too.
  explicit EtcdClient(std::string data_directory, Duration ask_again = 150ms)
      : data_directory_(std::move(data_directory)), ask_again_(ask_again) {}

  // A generation below `generation_min` is not asked, nor one below any that has answered this object.
  EtcdAnswer Get(std::string_view key, Duration timeout, std::uint64_t generation_min = 0);

  // Writes `value` if the key is still as `read` found it: in the same generation, at the same revision or absent.
  // `read` is an earlier answer with kFound, kAbsent, kWon or kLost. The request may reach several members, so a key that
  // already has exactly `value` counts as kWon: let a value name its writer. A write that another has replaced may be kLost.
  EtcdAnswer Swap(std::string_view key, const EtcdAnswer& read, std::string_view value, Duration timeout);
  // The same, if the key has the value `expected` in this generation. Empty: if it is absent.
  EtcdAnswer SwapValue(std::string_view key, std::uint64_t generation, std::string_view expected,
                       std::string_view value, Duration timeout);
  // Deletes the key if it is still as `read` found it. A key that is already absent counts as kWon.
  EtcdAnswer Delete(std::string_view key, const EtcdAnswer& read, Duration timeout);

 private:
  struct Request;
  EtcdAnswer Call(const Request& request, Duration timeout);

  std::string data_directory_;
  Duration ask_again_;
  std::uint64_t generation_seen_ = 0;
  std::string answered_last_;  // the member's socket
};

}  // namespace hs
