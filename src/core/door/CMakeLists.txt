hs_library(hs_door_rules DEPS hs_network_rules)
