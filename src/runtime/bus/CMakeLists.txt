hs_library(hs_bus DEPS hs_api hs_http hs_box hs_engine_host hs_tunnel hs_door hs_crypto fmt)
