# The API asks whether the cluster's backup is up to date, and links no Box.
hs_library(hs_saved_cluster FILES saved_cluster.cc DEPS hs_intent hs_backup_rules)
hs_library(hs_box UNIT 20 SKIP saved_cluster.cc DEPS hs_saved_cluster hs_alerting hs_node hs_address_rules hs_certificate_rules)
