hs_library(hs_certificates DEPS hs_os hs_certificate_rules hs_door hs_crypto)
# g++ 12 takes Asio's own operator new and delete of coroutines for a mismatched pair.
target_compile_options(hs_certificates PRIVATE -Wno-mismatched-new-delete)
