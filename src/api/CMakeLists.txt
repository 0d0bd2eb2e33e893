# The client of etcd reads JSON too, and links no API.
add_library(hs_boost_json STATIC boost_json.cc)
hs_compile_as(hs_boost_json edge)
target_link_libraries(hs_boost_json PUBLIC hs_flags)
hs_library(hs_api UNIT 32 SKIP boost_json.cc DEPS hs_boost_json hs_model hs_engine_facts hs_door_rules hs_certificate_rules hs_return_rule hs_saved_cluster hs_address_rules hs_data_rules hs_backup_rules hs_jobs hs_alerting hs_conditions hs_incidents hs_audit_rules hs_record_rules hs_intent hs_observation hs_control hs_health hs_placement hs_leadership hs_web fmt::fmt)
