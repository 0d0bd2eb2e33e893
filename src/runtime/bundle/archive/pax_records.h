// The records of a pax extended header, "LENGTH KEY=VALUE\n": times, extended attributes, ACLs, and what does not fit
// into a tar header. Keys and values are taken as the bytes that they are.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "runtime/bundle/archive/file_entry.h"

namespace hs::bundle {

std::string PaxRecord(std::string_view key, std::string_view value);
// Those for the time and the attributes of `entry`, as GNU tar writes them.
std::string PaxRecordsOf(const FileEntry& entry);

class PaxRecords {
 public:
  // False: they are not valid.
  bool Add(std::string_view text, bool by_libarchive);

  // The last value of `key`; null: there is none.
  const std::string* Find(std::string_view key) const;
  // The entry's name; null: its header has it.
  const std::string* Name() const;
  const std::vector<std::pair<std::string, std::string>>& all() const { return records_; }

  // Sets the time, the attributes, and the bits of the mode that an ACL decides. An error lacks its subject, the entry.
  Result<void> ApplyTo(FileEntry& entry) const;

 private:
  std::vector<std::pair<std::string, std::string>> records_;
  bool by_libarchive_ = false;  // bsdtar, and Homeostat up to 0.3
};

}  // namespace hs::bundle
