hs_library(hs_acme DEPS hs_os hs_engines hs_haproxy hs_crypto)
