hs_library(hs_sim_mirror DEPS hs_mirror_rules)
