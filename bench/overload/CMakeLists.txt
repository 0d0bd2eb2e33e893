# Both stand alone: the app is copied into a bundle, and neither may share code with what it measures.
add_executable(overload_app app.cc)
add_executable(overload_load load.cc)
target_compile_options(overload_app PRIVATE -O2)
target_compile_options(overload_load PRIVATE -O2)
