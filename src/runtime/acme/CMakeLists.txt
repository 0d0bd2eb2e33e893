hs_library(hs_acme DEPS hs_os hs_engines hs_haproxy hs_crypto)
# g++ 12 takes Asio's own operator new and delete of coroutines for a mismatched pair.
target_compile_options(hs_acme PRIVATE -Wno-mismatched-new-delete)
