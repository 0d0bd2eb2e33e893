find_package(OpenSSL REQUIRED)
hs_library(hs_crypto DEPS hs_model hs_os OpenSSL::Crypto)
target_compile_definitions(hs_crypto PRIVATE HS_VERSION="${PROJECT_VERSION}")
