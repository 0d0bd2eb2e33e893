// Base64 with padding (RFC 4648 section 4), as S3 writes checksums.
#pragma once

#include <string>
#include <string_view>

namespace hs::s3 {

std::string Base64Of(std::string_view bytes);

}  // namespace hs::s3
