hs_library(hs_fence_rules DEPS hs_engines)
