add_subdirectory(agent)
add_subdirectory(fence)
add_subdirectory(tree)
hs_library(hs_mirror_host DEPS hs_mirror_tree hs_mirror_fence hs_tunnel_files hs_crypto hs_data_talk)
