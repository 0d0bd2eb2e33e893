hs_library(hs_helper_rules DEPS hs_base)
