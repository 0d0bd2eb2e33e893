# The parts without I/O. The others are files of homeostat-resolver (../resolver).
hs_library(hs_carrier DEPS hs_base SKIP carrier.cc box_socket.cc tun_device.cc udp_ports.cc)
