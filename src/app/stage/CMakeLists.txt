hs_library(hs_stage DEPS hs_sim_stage hs_http hs_transport hs_crypto hs_paste)
