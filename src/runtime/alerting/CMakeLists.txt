hs_library(hs_notifier DEPS hs_os hs_alerting hs_api hs_released hs_door fmt)
# g++ 12 takes Asio's own operator new and delete of coroutines for a mismatched pair.
target_compile_options(hs_notifier PRIVATE -Wno-mismatched-new-delete)
