add_subdirectory(parser)
find_package(OpenSSL REQUIRED)
find_package(Threads REQUIRED)
hs_library(hs_http DEPS hs_api hs_audit hs_transport hs_crypto hs_wire hs_data_talk hs_jobs_wire OpenSSL::SSL Threads::Threads)
# Coroutines over TLS streams take twice as long to compile with -O2, and wait for the network all the same.
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  target_compile_options(hs_http PRIVATE -O1)
endif()
