hs_library(hs_pool_rules DEPS hs_model fmt)
