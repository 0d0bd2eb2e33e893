# The agent's side of homeostat-mirror.
add_library(hs_mirror_paths STATIC mirror_paths.cc)
hs_precompiled(hs_mirror_paths)
target_link_libraries(hs_mirror_paths PUBLIC hs_flags hs_os hs_mirror_wire)
hs_library(hs_mirror_program DEPS hs_helper hs_mirror_paths hs_data_talk SKIP mirror_paths.cc)
