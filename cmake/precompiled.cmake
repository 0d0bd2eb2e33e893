# hs_compile_as(TARGET KIND): sets how far the target is optimized, and with HS_PRECOMPILED which headers it reads precompiled.
# A precompiled header serves one level of optimization. The kinds:
#
#   decisions  base, core, sim and the codec, at HS_DECISIONS_LEVEL: the simulator spends its time there
#   edge       api, runtime and app, which mostly wait
#   tests      unit tests
#
# With CMake's own precompiled headers, ccache could not share objects between checkouts.
set(level_of_decisions ${HS_DECISIONS_LEVEL})
set(level_of_tests -DGTEST_HAS_PTHREAD=1)  # as GoogleTest's package defines it

function(hs_compile_as target kind)
  target_compile_options(${target} PRIVATE ${level_of_${kind}} ${use_of_${kind}})
  if(HS_PRECOMPILED)
    add_dependencies(${target} hs_headers_of_${kind})
    set_property(GLOBAL APPEND PROPERTY hs_readers_of_${kind} ${target})
  endif()
endfunction()

if(NOT HS_PRECOMPILED)
  return()
endif()

set(headers_of_decisions algorithm array charconv chrono cmath deque expected functional map memory optional ranges set span
    string variant vector fmt/format.h fmt/ranges.h)
# Without the model, the build without batches finds an include of ours that is missing.
if(HS_BATCHES)
  list(APPEND headers_of_decisions core/contract.h)
endif()
set(headers_of_edge ${headers_of_decisions} filesystem fstream future sstream thread boost/json.hpp boost/asio.hpp)
set(headers_of_tests ${headers_of_edge} gtest/gtest.h gmock/gmock.h)
set(kinds decisions edge)
if(HS_TESTS)
  list(APPEND kinds tests)
endif()

string(TOUPPER "${CMAKE_BUILD_TYPE}" type)
separate_arguments(common UNIX_COMMAND "${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${type}} -std=c++23")
foreach(kind ${kinds})
  list(TRANSFORM headers_of_${kind} REPLACE ".+" "#include <\\0>\n" OUTPUT_VARIABLE lines)
  string(JOIN "" text ${lines})
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/${kind}.h CONTENT "${text}")
  set(compile ${CMAKE_CXX_COMPILER} ${common} ${code_flags} ${level_of_${kind}} -I${CMAKE_SOURCE_DIR}/src -w
      -x c++-header ${kind}.h)
  if(with_clang)
    set(made ${kind}.pch)
    list(APPEND compile -fpch-instantiate-templates -Xclang -fno-pch-timestamp)
    set(use_of_${kind} "SHELL:-include-pch ${made}")
  else()
    set(made ${kind}.h.gch)
    set(use_of_${kind} "SHELL:-include ${kind}.h" -Winvalid-pch -fpch-preprocess)
  endif()
  # The precompiled bytes differ between checkouts. ccache hashes the file with .sum instead, which has the headers' text.
  add_custom_command(OUTPUT ${CMAKE_BINARY_DIR}/${made}
    COMMAND ${compile} -E -P -dD -o ${made}.sum
    COMMAND ${compile} -MD -MF ${kind}.d -o ${made}
    DEPENDS ${CMAKE_BINARY_DIR}/${kind}.h
    DEPFILE ${CMAKE_BINARY_DIR}/${kind}.d
    COMMENT "Precompiling the headers for ${kind}"
    VERBATIM)
  add_custom_target(hs_headers_of_${kind} DEPENDS ${CMAKE_BINARY_DIR}/${made})
  set(precompiled_${kind} ${CMAKE_BINARY_DIR}/${made})
endforeach()

# The dependencies that g++ writes for an object leave out the headers that it read precompiled.
function(hs_depend_on_precompiled)
  foreach(kind ${kinds})
    get_property(targets GLOBAL PROPERTY hs_readers_of_${kind})
    foreach(target ${targets})
      get_target_property(sources ${target} SOURCES)
      get_target_property(folder ${target} SOURCE_DIR)
      foreach(source ${sources})
        cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${folder})
        set_property(SOURCE ${source} TARGET_DIRECTORY ${target} APPEND PROPERTY OBJECT_DEPENDS ${precompiled_${kind}})
      endforeach()
    endforeach()
  endforeach()
endfunction()
cmake_language(DEFER CALL hs_depend_on_precompiled)
