# hs_flags: the options of all our C++. `code_flags` are those that a precompiled header must share with its users.
set(code_flags -pthread -DFMT_SHARED
  # The linker drops what a program does not use of a batch.
  -ffunction-sections -fdata-sections
  # A seed replays the same on every processor only if no compiler fuses a multiplication with an addition.
  -ffp-contract=off
  # Failed checks name files as the repository does, and objects of one checkout serve another.
  -ffile-prefix-map=${CMAKE_SOURCE_DIR}/=)
# tools/deps unpacks Boost there on a box that has an older one installed.
set(HS_BOOST_HEADERS ${CMAKE_SOURCE_DIR}/build/boost/usr/include CACHE PATH "Has the folder boost, to use instead of the system's")
if(EXISTS ${HS_BOOST_HEADERS}/boost)
  list(APPEND code_flags -isystem${HS_BOOST_HEADERS})
endif()

add_library(hs_flags INTERFACE)
if(HS_SANITIZE)
  list(APPEND code_flags -fsanitize=${HS_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
  target_link_options(hs_flags INTERFACE -fsanitize=${HS_SANITIZE})
endif()
if(HS_FUZZ)
  list(APPEND code_flags -fsanitize=fuzzer-no-link)
elseif(HS_SANITIZE MATCHES address)
  # Checks of each use of a pointer take a third of the compile time. The address sanitizer finds most of what they find.
  list(APPEND code_flags -fno-sanitize=pointer-overflow,alignment,null,object-size,vptr,function
       -fsanitize-address-outline-instrumentation -fsanitize-address-use-after-return=never)
endif()

target_include_directories(hs_flags INTERFACE ${CMAKE_SOURCE_DIR}/src)
target_compile_definitions(hs_flags INTERFACE HS_VERSION="${PROJECT_VERSION}")
target_compile_options(hs_flags INTERFACE ${code_flags} -Wall -Wextra -Wnon-virtual-dtor -Wno-missing-field-initializers)
if(with_clang)
  # Beast 1.81 uses std::aligned_storage, and clang warns of that in each of our uses.
  target_compile_options(hs_flags INTERFACE -Wshadow -Wno-deprecated-declarations)
else()
  # g++ is wrong about moved-from variants and Asio's coroutines. It also takes the files of a unit for headers, and warns
  # that a scoped enumerator shadows a global name.
  target_compile_options(hs_flags INTERFACE -Wshadow=local -Wno-maybe-uninitialized -Wno-mismatched-new-delete
                         -Wno-subobject-linkage)
endif()
if(HS_WERROR)
  target_compile_options(hs_flags INTERFACE -Werror)
endif()

target_link_options(hs_flags INTERFACE -Wl,--gc-sections)
include(CheckLinkerFlag)
check_linker_flag(CXX -fuse-ld=lld HS_HAS_LLD)
if(HS_HAS_LLD)
  target_link_options(hs_flags INTERFACE -fuse-ld=lld)
endif()
