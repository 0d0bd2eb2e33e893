# hs_optimized_first(PROGRAM): links the optimized libraries (precompiled.cmake) before all else. The linker keeps the first copy of
# each template, and with the unoptimized copies the simulator takes more than twice as long.
function(hs_optimized_first program)
  get_property(libraries GLOBAL PROPERTY hs_optimized)
  if(libraries)
    list(TRANSFORM libraries REPLACE ".+" "$<TARGET_FILE:\\0>" OUTPUT_VARIABLE files)
    target_link_options(${program} PRIVATE -Wl,--whole-archive ${files} -Wl,--no-whole-archive)
    target_link_libraries(${program} PRIVATE ${libraries})
  endif()
endfunction()

# hs_library(NAME [DEPS target...] [SKIP file...] [SHARDS n] [SIMULATES]): a static library of every *.cc beside it and in its
# subfolders that have no CMakeLists.txt, and one test program NAME_test of every *_test.cc, registered with ctest. So no test
# can exist without being built. Tests that take minutes run as SHARDS parts, on several processors. Tests that are marked
# SIMULATES are optimized.
#
# Several files are compiled as one (HS_UNITY), since most of the time goes into the headers that they share: names in
# unnamed namespaces must differ within a library.
if(HS_TESTS)
  find_package(GTest REQUIRED)
endif()

add_library(hs_flags INTERFACE)
target_include_directories(hs_flags INTERFACE ${CMAKE_SOURCE_DIR}/src)
target_compile_options(hs_flags INTERFACE -Wall -Wextra -Wshadow -Wnon-virtual-dtor -Wno-missing-field-initializers
  # g++ 12 sees uninitialised members in moved-from variants that are not.
  -Wno-maybe-uninitialized
  # Some options are g++'s alone.
  $<$<CXX_COMPILER_ID:Clang>:-Wno-unknown-warning-option>
  # Failed checks name files as the repository does, and objects of one checkout serve another.
  -ffile-prefix-map=${CMAKE_SOURCE_DIR}/=)
if(HS_WERROR)
  target_compile_options(hs_flags INTERFACE -Werror)
endif()
if(HS_SANITIZE)
  target_compile_options(hs_flags INTERFACE -fsanitize=${HS_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
  target_link_options(hs_flags INTERFACE -fsanitize=${HS_SANITIZE})
  target_compile_options(hs_flags INTERFACE ${cheaper_sanitizers})
endif()

if(HS_FUZZ)
  # fuzz/coverage.c turns these callbacks into libFuzzer's counters.
  target_compile_options(hs_flags INTERFACE -fsanitize-coverage=trace-pc)
  target_link_libraries(hs_flags INTERFACE hs_coverage)
endif()

# Replaces the files in the variable `list` by files that each include up to `size` of them. CMake's UNITY_BUILD writes absolute
# paths into these, so that ccache could not share objects between checkouts.
function(hs_unity target list size)
  if(NOT HS_UNITY)
    return()
  endif()
  set(batches)
  list(LENGTH ${list} count)
  math(EXPR last "${count} - 1")
  foreach(first RANGE 0 ${last} ${size})
    list(SUBLIST ${list} ${first} ${size} files)
    set(text)
    foreach(file ${files})
      file(RELATIVE_PATH file ${CMAKE_SOURCE_DIR}/src ${file})
      string(APPEND text "#include \"${file}\"\n")
    endforeach()
    file(CONFIGURE OUTPUT ${target}_${first}.cc CONTENT "${text}")
    list(APPEND batches ${CMAKE_CURRENT_BINARY_DIR}/${target}_${first}.cc)
  endforeach()
  # A class of a .cc file may have members of types from its unnamed namespace.
  set_source_files_properties(${batches} PROPERTIES COMPILE_OPTIONS -Wno-subobject-linkage)
  set(${list} ${batches} PARENT_SCOPE)
endfunction()

function(hs_library name)
  cmake_parse_arguments(ARG "SIMULATES" "SHARDS;BATCH" "DEPS;SKIP" ${ARGN})
  if(NOT ARG_BATCH)
    set(ARG_BATCH 10)  # larger where the templates of libraries take most of a batch's time
  endif()
  file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
  file(GLOB below CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/*.cc)
  foreach(source ${below})
    get_filename_component(folder ${source} DIRECTORY)
    if(NOT EXISTS ${folder}/CMakeLists.txt)
      list(APPEND sources ${source})
    endif()
  endforeach()
  set(tests ${sources})
  list(FILTER tests INCLUDE REGEX "_test\\.cc$")
  list(FILTER sources EXCLUDE REGEX "_test\\.cc$")
  foreach(skip ${ARG_SKIP})
    list(REMOVE_ITEM sources ${CMAKE_CURRENT_SOURCE_DIR}/${skip})
  endforeach()
  if(sources)
    hs_unity(${name} sources ${ARG_BATCH})
    add_library(${name} STATIC ${sources})
    hs_precompiled(${name})
    target_link_libraries(${name} PUBLIC hs_flags ${ARG_DEPS})
  else()
    add_library(${name} INTERFACE)
    target_link_libraries(${name} INTERFACE hs_flags ${ARG_DEPS})
  endif()
  if(tests AND HS_TESTS)
    hs_unity(${name}_test tests 10)
    add_executable(${name}_test ${tests})
    if(ARG_SIMULATES)
      target_compile_options(${name}_test PRIVATE -O1)
    else()
      hs_precompiled(${name}_test)
    endif()
    target_link_libraries(${name}_test PRIVATE ${name} GTest::gmock GTest::gtest_main)
    if(NOT ARG_SHARDS)
      set(ARG_SHARDS 1)
    endif()
    foreach(shard RANGE 1 ${ARG_SHARDS})
      math(EXPR index "${shard} - 1")
      add_test(NAME ${name}.${shard} COMMAND ${name}_test)
      set_tests_properties(${name}.${shard} PROPERTIES TIMEOUT 600
                           ENVIRONMENT "GTEST_TOTAL_SHARDS=${ARG_SHARDS};GTEST_SHARD_INDEX=${index}")
    endforeach()
  endif()
endfunction()
