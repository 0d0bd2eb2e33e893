# hs_precompiled(TARGET): with clang, the target reads the libraries' headers precompiled, which halves its compile time.
# It also sets how far the target is optimized, since a precompiled header serves one level:
#
#   decisions  -O1  base, core, sim and wire: the simulator spends its time there
#   edge       -O0  api, runtime and app, which mostly wait
#   tests      -O0  unit tests
#
# CMake's own precompiled headers contain the path of the checkout, so ccache could not share objects between checkouts.
# These contain headers of the system only. g++ builds without them, and so finds an include that is missing.
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  function(hs_precompiled target)
  endfunction()
  return()
endif()

set(headers_of_decisions algorithm array charconv chrono cmath deque expected functional map memory optional ranges set span
    string variant vector)
set(headers_of_edge ${headers_of_decisions} filesystem fstream sstream thread fmt/format.h fmt/ranges.h boost/json.hpp
    boost/asio.hpp)
set(headers_of_tests ${headers_of_edge} gtest/gtest.h gmock/gmock.h)
set(level_of_decisions -O1)
set(level_of_edge -O0)
set(level_of_tests -O0 -DGTEST_HAS_PTHREAD=1)  # as GoogleTest's package defines it

separate_arguments(common UNIX_COMMAND "${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_DEBUG} -std=c++2b -pthread")
if(HS_SANITIZE)
  # Checks of each use of a pointer take a third of the compile time. The address sanitizer finds most of what they find.
  set(cheaper_sanitizers -fno-sanitize=pointer-overflow,alignment,null,object-size,vptr,function
      -fsanitize-address-outline-instrumentation -fsanitize-address-use-after-return=never)
  list(APPEND common -fsanitize=${HS_SANITIZE} ${cheaper_sanitizers})
endif()
find_file(HS_ANY_SYSTEM_HEADER stdc-predef.h REQUIRED)
foreach(kind decisions edge tests)
  list(TRANSFORM headers_of_${kind} PREPEND "-include" OUTPUT_VARIABLE includes)
  add_custom_command(OUTPUT ${CMAKE_BINARY_DIR}/${kind}.pch
    COMMAND ${CMAKE_CXX_COMPILER_LAUNCHER} ${CMAKE_CXX_COMPILER} ${common} ${level_of_${kind}} ${includes} -w
            -fpch-instantiate-templates -Xclang -fno-pch-timestamp -MD -MF ${kind}.d
            -x c++-header -c ${HS_ANY_SYSTEM_HEADER} -o ${kind}.pch
    DEPFILE ${CMAKE_BINARY_DIR}/${kind}.d
    COMMENT "Precompiling the headers for ${kind}"
    VERBATIM)
  add_custom_target(hs_headers_of_${kind} DEPENDS ${CMAKE_BINARY_DIR}/${kind}.pch)
endforeach()

function(hs_precompiled target)
  if(target MATCHES "_test$")
    set(kind tests)
  elseif(CMAKE_CURRENT_SOURCE_DIR MATCHES "^${CMAKE_SOURCE_DIR}/src/(base|core|sim|wire$)")
    set(kind decisions)
  else()
    set(kind edge)
  endif()
  target_compile_options(${target} PRIVATE ${level_of_${kind}} -pthread "SHELL:-include-pch ${kind}.pch")
  add_dependencies(${target} hs_headers_of_${kind})
endfunction()
