find_package(Threads REQUIRED)
# Alone, for a program that links little.
add_library(hs_unix_socket STATIC unix_socket.cc)
target_link_libraries(hs_unix_socket PUBLIC hs_flags)
hs_library(hs_os DEPS hs_base hs_unix_socket Threads::Threads SKIP unix_socket.cc)
