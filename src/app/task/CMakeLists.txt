# Static: a small program forks faster, and starts no loader.
add_executable(homeostat-task main.c launch.c tree.c worker.c image.c)
target_include_directories(homeostat-task PRIVATE ${CMAKE_SOURCE_DIR}/src)
target_compile_options(homeostat-task PRIVATE -O2 -Wall -Wextra)
target_link_options(homeostat-task PRIVATE -static -Wl,--gc-sections)
