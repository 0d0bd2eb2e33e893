// Compares folders of this box with the files that they began from, for core/volumes/folder_watch.h.
//
// Contents are read only after a name, a size or a change time differs from the last comparison. What cannot be read counts
// as changed, and so does a folder with more than 10,000 entries. Called on the loop, and answers there.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "core/volumes/folder_watch.h"
#include "runtime/backup/side_work.h"

namespace hs {

class FolderComparer {
 public:
  FolderComparer(boost::asio::io_context& loop, std::filesystem::path data_dir)
      : data_dir_(std::move(data_dir)), beside_(loop) {}

  void Compare(const CompareFolder& folder, std::function<void(FolderCompared)> done);

 private:
  struct Last {
    CompareFolder folder;
    std::uint64_t print = 0;  // of the names, sizes and change times; 0: none
    FolderCompared result;
  };
  static Last CompareOnDisk(const std::filesystem::path& data_dir, const CompareFolder& folder,
                            const Last& last);

  const std::filesystem::path data_dir_;
  std::map<std::string, Last> last_;  // by volume
  SideWork beside_;
};

}  // namespace hs
