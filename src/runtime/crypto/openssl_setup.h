// The programs carry their own OpenSSL. The box's openssl.cnf is written for the box's version, and may name providers and
// algorithms that ours cannot load.
#pragma once

#include <openssl/crypto.h>

namespace hs {

// Must precede every other use of OpenSSL.
inline void IgnoreOpensslConfiguration() { OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr); }

}  // namespace hs
