# For every program that adds offers and reaches.
hs_library(hs_tunnel_files DEPS hs_os)
