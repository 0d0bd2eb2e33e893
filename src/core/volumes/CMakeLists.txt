hs_library(hs_volume_rules DEPS hs_model)
