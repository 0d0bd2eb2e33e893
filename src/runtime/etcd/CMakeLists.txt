find_package(fmt REQUIRED)
hs_library(hs_etcd DEPS hs_os fmt::fmt)
