# Without protobuf: homeostat-data stays small.
hs_library(hs_data_wire DEPS hs_data_rules hs_released)
