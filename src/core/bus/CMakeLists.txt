hs_library(hs_bu_rules DEPS hs_engines)
