# What homeostat-mirror shares with the handler that the kernel calls.
hs_library(hs_mirror_fence DEPS hs_mirror_rules hs_mirror_paths hs_etcd)
