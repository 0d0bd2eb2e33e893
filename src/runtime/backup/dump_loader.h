// Makes a new volume out of a dump, for `backup restore`: takes the dump from the caller, and runs the program of a backup test on it.
//
// The old volume is not touched here. runtime/volumes stops its services before, and exchanges the two afterwards.
// One thread, that of the io_context; what blocks runs beside it.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "runtime/backup/backup_test_order.h"
#include "runtime/backup/side_work.h"
#include "runtime/http/backend.h"

namespace hs {

struct DumpLoad {
  BackupTestOrder order;  // without `network`
  std::shared_ptr<ContainerRunner> containers;
  AttachContainer attach;  // empty: the service gets no network
  std::function<void(ReplicaId)> detach;
};

class DumpLoader {
 public:
  explicit DumpLoader(boost::asio::io_context& loop) : beside_(loop) {}

  // Frames of api/exec/exec_frames.h: i and e come in, n goes out. Then x or f follows, when all processes of it have ended.
  // Ending the returned sink gives it up.
  std::shared_ptr<ByteSink> Start(DumpLoad load, std::shared_ptr<ByteSink> out);
  // Names of the loads that mount this volume beside their own.
  std::vector<std::string> UsersOf(const std::string& volume) const;

 private:
  class Session;
  std::vector<std::shared_ptr<Session>> sessions_;
  SideWork beside_;
};

}  // namespace hs
