# Streams of engines between boxes, apart from the agent: they last through its restart.
add_executable(homeostat-tunnel main.cc)
target_link_libraries(homeostat-tunnel PRIVATE hs_tunnel)
