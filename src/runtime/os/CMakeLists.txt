find_package(Threads REQUIRED)
hs_library(hs_os DEPS hs_base Threads::Threads)
