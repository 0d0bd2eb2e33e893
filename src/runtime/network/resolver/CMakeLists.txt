# A program of its own: it serves on while the agent is away, and takes few MB. So it has only those files of the libraries
# that the carrier needs.
find_package(fmt REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(Threads REQUIRED)
hs_library(hs_resolver DEPS hs_base hs_unix_socket Threads::Threads SKIP main.cc)
add_executable(homeostat-resolver main.cc ../carrier/carrier.cc ../carrier/box_socket.cc ../carrier/tun_device.cc
               ../carrier/udp_ports.cc ../netlink.cc ../../transport/gossip_seal.cc ../../crypto/primitives.cc)
target_link_libraries(homeostat-resolver PRIVATE hs_resolver hs_carrier hs_os fmt::fmt OpenSSL::Crypto)
