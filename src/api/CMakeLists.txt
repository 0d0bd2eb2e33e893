find_package(fmt REQUIRED)
hs_library(hs_api BATCH 32 DEPS hs_model hs_engine_facts hs_door_rules hs_certificate_rules hs_return_rule hs_address_rules hs_data_rules hs_backup_rules hs_jobs hs_alerting hs_intent hs_observation hs_control hs_health hs_placement hs_leadership hs_web fmt::fmt)
