# Only the helper program links libarchive: linked into the agent it costs 2.9 MB resident before the first use.
add_subdirectory(archive)
find_package(OpenSSL REQUIRED)
hs_library(hs_bundle DEPS hs_os hs_model OpenSSL::Crypto)
if(TARGET hs_bundle_test)
  target_link_libraries(hs_bundle_test PRIVATE hs_bundle_archive)
  target_compile_definitions(hs_bundle_test PRIVATE HS_BUNDLE_HELPER="$<TARGET_FILE:homeostat-bundle>")
  add_dependencies(hs_bundle_test homeostat-bundle)
endif()
