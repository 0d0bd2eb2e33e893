hs_library(hs_intent DEPS hs_model)
target_link_libraries(hs_intent PRIVATE fmt)
