hs_library(hs_data_rules DEPS hs_model)
