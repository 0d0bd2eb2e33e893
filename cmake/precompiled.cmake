# hs_precompiled(TARGET): with HS_PRECOMPILED, the target reads the libraries' headers precompiled, which halves its compile
# time. It also sets how far the target is optimized, since a precompiled header serves one level:
#
#   decisions  -O1  base, core, sim and wire: the simulator spends its time there
#   edge       -O0  api, runtime and app, which mostly wait
#   tests      -O0  unit tests
#
# CMake's own precompiled headers contain the path of the checkout, so ccache could not share objects between checkouts.
# These contain headers of the system only. The release is built without them, and so finds an include that is missing.
if(NOT HS_PRECOMPILED)
  function(hs_precompiled target)
  endfunction()
  return()
endif()

set(headers_of_decisions algorithm array charconv chrono cmath deque expected functional map memory optional ranges set span
    string variant vector)
set(headers_of_edge ${headers_of_decisions} filesystem fstream future sstream thread fmt/format.h fmt/ranges.h boost/json.hpp
    boost/asio.hpp)
set(headers_of_tests ${headers_of_edge} gtest/gtest.h gmock/gmock.h)
set(level_of_decisions -O1)
set(level_of_edge -O0)
set(level_of_tests -O0 -DGTEST_HAS_PTHREAD=1)  # as GoogleTest's package defines it
set(kinds decisions edge)
if(HS_TESTS)
  list(APPEND kinds tests)
endif()

separate_arguments(common UNIX_COMMAND "${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_DEBUG} -std=c++2b -pthread -DFMT_SHARED")
if(HS_SANITIZE)
  # Checks of each use of a pointer take a third of the compile time. The address sanitizer finds most of what they find.
  set(cheaper_sanitizers -fno-sanitize=pointer-overflow,alignment,null,object-size,vptr,function
      -fsanitize-address-outline-instrumentation -fsanitize-address-use-after-return=never)
  list(APPEND common -fsanitize=${HS_SANITIZE} ${cheaper_sanitizers})
endif()
foreach(kind ${kinds})
  list(TRANSFORM headers_of_${kind} REPLACE ".+" "#include <\\0>\n" OUTPUT_VARIABLE lines)
  string(JOIN "" text ${lines})
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/${kind}.h CONTENT "${text}")
  set(flags ${common} ${level_of_${kind}} -w -MD -MF ${kind}.d -x c++-header)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    find_file(HS_ANY_SYSTEM_HEADER stdc-predef.h REQUIRED)
    list(TRANSFORM headers_of_${kind} PREPEND "-include" OUTPUT_VARIABLE includes)
    set(made ${kind}.pch)
    set(commands COMMAND ${CMAKE_CXX_COMPILER_LAUNCHER} ${CMAKE_CXX_COMPILER} ${flags} ${includes} -fpch-instantiate-templates
                 -Xclang -fno-pch-timestamp -c ${HS_ANY_SYSTEM_HEADER} -o ${made})
    set(use_of_${kind} "SHELL:-include-pch ${made}")
  else()
    # g++ writes other bytes each time. ccache hashes the file with .sum instead, which has the headers' text.
    set(made ${kind}.h.gch)
    set(commands COMMAND ${CMAKE_CXX_COMPILER} ${flags} -E -P ${kind}.h -o ${made}.sum
                 COMMAND ${CMAKE_CXX_COMPILER} ${flags} ${kind}.h -o ${made})
    set(use_of_${kind} "SHELL:-include ${kind}.h" -Winvalid-pch -fpch-preprocess)
  endif()
  add_custom_command(OUTPUT ${CMAKE_BINARY_DIR}/${made} ${commands}
    DEPENDS ${CMAKE_BINARY_DIR}/${kind}.h
    DEPFILE ${CMAKE_BINARY_DIR}/${kind}.d
    COMMENT "Precompiling the headers for ${kind}"
    VERBATIM)
  add_custom_target(hs_headers_of_${kind} DEPENDS ${CMAKE_BINARY_DIR}/${made})
endforeach()

function(hs_precompiled target)
  if(target MATCHES "_test$")
    set(kind tests)
  elseif(CMAKE_CURRENT_SOURCE_DIR MATCHES "^${CMAKE_SOURCE_DIR}/src/(base|core|sim|wire$)")
    set(kind decisions)
    set_property(GLOBAL APPEND PROPERTY hs_optimized ${target})
  else()
    set(kind edge)
  endif()
  target_compile_options(${target} PRIVATE ${level_of_${kind}} -pthread -DFMT_SHARED ${use_of_${kind}})
  add_dependencies(${target} hs_headers_of_${kind})
endfunction()
