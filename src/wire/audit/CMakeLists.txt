hs_library(hs_audit_wire DEPS hs_audit_rules)
