hs_library(hs_bus_rules DEPS hs_engines)
