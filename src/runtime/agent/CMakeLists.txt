hs_library(hs_agent BATCH 40 DEPS hs_node hs_address hs_engine_host hs_wire hs_api hs_http hs_net hs_store hs_crypto hs_bundle hs_haproxy hs_acme hs_notify hs_paste hs_network hs_runtime_process hs_logs hs_exec hs_volume hs_sense hs_bus hs_tunnel_files hs_data_talk hs_data_wire hs_backup hs_mirror_program fmt)
target_compile_definitions(hs_agent PRIVATE HS_VERSION="${PROJECT_VERSION}")
