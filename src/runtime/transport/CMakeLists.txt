find_package(OpenSSL REQUIRED)
hs_library(hs_transport DEPS hs_crypto hs_membership OpenSSL::SSL)
target_compile_definitions(hs_transport PRIVATE HS_VERSION="${PROJECT_VERSION}")
