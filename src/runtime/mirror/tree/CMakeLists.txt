hs_library(hs_mirror_tree DEPS hs_base hs_os fmt::fmt)
