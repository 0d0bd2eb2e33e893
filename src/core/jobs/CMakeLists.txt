hs_library(hs_jobs DEPS hs_base hs_model)
