# Without protobuf: the small programs use it too.
hs_library(hs_released DEPS hs_base)
