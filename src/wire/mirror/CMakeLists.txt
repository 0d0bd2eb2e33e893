# Without protobuf: homeostat-mirror stays small.
hs_library(hs_mirror_wire DEPS hs_model)
