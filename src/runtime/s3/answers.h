// Reads the answers of S3 stores. Pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "runtime/data/talk/xml.h"

namespace hs {

struct BucketRow {
  std::string key;
  std::uint64_t size = 0;
};
struct BucketPage {
  std::vector<BucketRow> rows;
  bool more = false;  // behind the last one
  std::string token;  // continues the list; may be empty
};
// Reads an answer to ListObjectsV2. Anything but a whole list is an error, never an empty page.
Result<BucketPage> ReadPage(std::string_view answer);

// Without elements where the answer is not well-formed XML, so absence of an element proves nothing.
s3::Xml XmlOfAnswer(std::string_view answer);

// The error for a status that the request does not accept, with the store's own words.
//   kFixInput    the store says that the key or the upload does not exist
//   kReconnect   the same request may succeed in a moment
//   kRetryLater  everything else: a person has to change the keys, the address or the store
// `region`: the header x-amz-bucket-region.
Error StoreRefusal(int status, std::string_view answer, std::string_view region);

}  // namespace hs
