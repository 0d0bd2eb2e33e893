# Mirrored volumes, apart from the agent: they fail over while it restarts, and a held device never stops it.
add_executable(homeostat-mirror main.cc)
hs_precompiled(homeostat-mirror)
target_link_libraries(homeostat-mirror PRIVATE hs_mirror_host)
