add_subdirectory(files)
find_package(OpenSSL REQUIRED)
hs_library(hs_tunnel DEPS hs_tunnel_files hs_data_talk hs_transport OpenSSL::SSL)
