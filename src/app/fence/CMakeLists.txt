# The fence-peer handler, which the kernel starts when DRBD has lost its peer.
add_executable(homeostat-fence main.cc)
hs_precompiled(homeostat-fence)
target_link_libraries(homeostat-fence PRIVATE hs_mirror_fence)
