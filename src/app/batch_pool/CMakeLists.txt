hs_library(hs_batch_pool DEPS hs_sim SIMULATES)
if(HS_TESTS)
  # Its threads spin while they wait for each other, which takes minutes beside other tests.
  set_tests_properties(hs_batch_pool.1 PROPERTIES RUN_SERIAL ON)
endif()
