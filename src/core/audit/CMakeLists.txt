hs_library(hs_audit_rules DEPS hs_model)
