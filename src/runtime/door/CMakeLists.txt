hs_library(hs_door DEPS hs_os hs_model hs_control hs_door_rules hs_observation hs_transport hs_runtime_process fmt pthread)
# g++ 12 sees overlapping copies in string concatenation that are none (GCC bug 105651).
target_compile_options(hs_door PRIVATE -Wno-restrict)
