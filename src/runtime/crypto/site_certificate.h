// Certificates that browsers see, as people or a certificate authority give them: PEM text with the certificate, those
// above it, and the private key, in any order.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "base/time.h"

namespace hs {

struct CertificateSpan {
  WallMs from_ms = 0;
  WallMs until_ms = 0;
};

// Errors name what is wrong with it: no certificate or key, a key that does not fit, another host's, one that has ended.
Result<CertificateSpan> CheckSiteCertificate(std::string_view pem, const std::string& host, WallMs now_ms);

// RFC 7638: what a certificate authority knows an account's key by. `key_pem`: P-256.
Result<std::string> ThumbprintOf(std::string_view key_pem);

// The same key as EC PRIVATE KEY (RFC 5915), for programs that do not read PKCS #8.
Result<std::string> TraditionalKeyOf(std::string_view key_pem);

}  // namespace hs
