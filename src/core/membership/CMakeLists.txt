hs_library(hs_membership DEPS hs_model SHARDS 4 SIMULATES)
