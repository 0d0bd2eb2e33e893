hs_library(hs_helper DEPS hs_helper_rules hs_os)
