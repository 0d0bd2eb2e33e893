// Sends one box's part of an answer about logs to a sink, as fast as the sink takes it.
#pragma once

#include <filesystem>
#include <memory>

#include "runtime/http/backend.h"

namespace boost::asio {
class io_context;
class thread_pool;
}  // namespace boost::asio

namespace hs {

// Files are listed, read and searched on `reading`, in short steps between which other requests have their turn. The sink is
// used on the loop alone. It gets an empty line each second, until the disk has not answered for a minute.
void SendLogPart(boost::asio::io_context& loop, boost::asio::thread_pool& reading,
                 const std::filesystem::path& data_dir, const ReadLogsCommand& command,
                 std::shared_ptr<ByteSink> sink);

}  // namespace hs
