hs_library(hs_network_rules DEPS hs_model)
