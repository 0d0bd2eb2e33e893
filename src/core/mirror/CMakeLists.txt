hs_library(hs_mirror_rules DEPS hs_model)
target_link_libraries(hs_mirror_rules PRIVATE fmt)
