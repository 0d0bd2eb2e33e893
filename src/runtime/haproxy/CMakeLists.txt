hs_library(hs_haproxy DEPS hs_os hs_model hs_control hs_engines hs_observation hs_net hs_runtime_process fmt pthread)
# g++ 12 sees overlapping copies in string concatenation that are none (GCC bug 105651).
target_compile_options(hs_haproxy PRIVATE -Wno-restrict)
