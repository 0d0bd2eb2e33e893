# Static and without sanitizers in every preset: there is one per replica, and it must outlive every library upgrade.
add_executable(homeostat-shim main.c binds.c check.c fence.c mount_points.c mounts.c)
target_compile_options(homeostat-shim PRIVATE -O2 -Wall -Wextra)
target_link_options(homeostat-shim PRIVATE -static -Wl,--gc-sections)
