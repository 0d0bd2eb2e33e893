# It shares no code with what it measures.
add_executable(storm_load connection.cc listeners.cc loop.cc main.cc options.cc tls.cc visitors.cc)
target_compile_options(storm_load PRIVATE -O1)
target_link_libraries(storm_load PRIVATE OpenSSL::Crypto)
