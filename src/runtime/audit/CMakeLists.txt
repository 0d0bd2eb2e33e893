# For the agent and homeostat-data.
hs_library(hs_audit DEPS hs_audit_wire hs_crypto hs_os hs_transport)
