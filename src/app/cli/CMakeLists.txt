find_package(CLI11 REQUIRED GLOBAL)
hs_library(hs_cli UNIT 40 DEPS hs_data_talk hs_data_wire hs_backup hs_backup_rules hs_jobs_wire hs_http hs_api hs_compose hs_units hs_elsewhere hs_bundle hs_image hs_runtime_container hs_runtime_process hs_crypto hs_wire hs_worker hs_doctor_io hs_certificates CLI11::CLI11)
