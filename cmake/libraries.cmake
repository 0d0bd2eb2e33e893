# The libraries that the programs link. Without sanitizers they are linked statically, so that the programs need only the
# C library of a box. Where a distribution has no static library the shared one serves, and tools/package refuses the build.
if(NOT HS_SANITIZE)
  add_link_options($<$<LINK_LANGUAGE:CXX>:-static-libstdc++> -static-libgcc)
endif()
find_package(Threads REQUIRED)

# hs_import(TARGET NAME [DEPENDENCY...]): TARGET is libNAME.
function(hs_import target name)
  if(HS_SANITIZE)
    find_library(HS_LIBRARY_${name} NAMES ${name} REQUIRED)
  else()
    find_library(HS_LIBRARY_${name} NAMES lib${name}.a ${name} REQUIRED)
  endif()
  add_library(${target} UNKNOWN IMPORTED)
  set_target_properties(${target} PROPERTIES IMPORTED_LOCATION ${HS_LIBRARY_${name}} INTERFACE_LINK_LIBRARIES "${ARGN}")
endfunction()

# hs_import_either(TARGET NAME [DEPENDENCY...]): as hs_import, but a program with the property HS_SYSTEM_LIBRARIES gets the shared
# library. The Debian package has such programs, so that a box's security updates reach them.
function(hs_import_either target name)
  hs_import(own_${name} ${name} ${ARGN})
  find_library(HS_SHARED_${name} NAMES lib${name}.so REQUIRED)
  add_library(${target} INTERFACE IMPORTED)
  target_link_libraries(${target} INTERFACE "$<IF:$<BOOL:$<TARGET_PROPERTY:HS_SYSTEM_LIBRARIES>>,${HS_SHARED_${name}},own_${name}>")
endfunction()

foreach(name acl bz2 expat lzma xxhash z zstd)
  hs_import(${name} ${name})
endforeach()
# The linker drops the formats that nothing calls, which would need nettle and libxml2.
hs_import_either(LibArchive::LibArchive archive acl bz2 lzma z zstd)
target_link_libraries(LibArchive::LibArchive INTERFACE acl bz2 lzma z zstd -Wl,--gc-sections)
hs_import(SQLite::SQLite3 sqlite3 m Threads::Threads ${CMAKE_DL_LIBS})
hs_import_either(OpenSSL::Crypto crypto z zstd Threads::Threads ${CMAKE_DL_LIBS})  # Debian 13's compresses certificates
hs_import_either(OpenSSL::SSL ssl OpenSSL::Crypto)
target_link_libraries(OpenSSL::SSL INTERFACE OpenSSL::Crypto)

# Debian has no static fmt, so fmt.cc makes one of the headers of versions 9 and 10.
find_path(HS_FMT_HEADERS fmt/core.h REQUIRED)
file(STRINGS ${HS_FMT_HEADERS}/fmt/core.h known_fmt REGEX "^#define FMT_VERSION (9|10)[0-9][0-9][0-9][0-9]$")
if(known_fmt AND NOT HS_SANITIZE)
  add_library(fmt STATIC ${CMAKE_CURRENT_LIST_DIR}/fmt.cc)
  target_compile_definitions(fmt PUBLIC FMT_SHARED)  # as fmt's package defines it; on Linux it only sets visibility
  add_library(fmt::fmt ALIAS fmt)
else()
  find_package(fmt REQUIRED)
endif()
