hs_library(hs_certificate_rules DEPS hs_model)
