# Which files are compiled as one unit with HS_BATCHES. Most of the compile time goes into templates that every unit
# instantiates again, so a few large units are fastest. A batch has up to 20,000 lines, and needs up to 4 GB with g++.
# Names in unnamed namespaces must differ within a batch.
#
# The files in edited.txt of the build folder are compiled alone. tools/build writes that list.

# BATCH:PATTERN. A file is in the first batch whose pattern matches the beginning of its path below src.
set(batches_of_decisions
  "sim:sim/"
  "control:core/(controller|worker|placement|control|health|observation|leadership|regions|pool)/"
  "node:core/(node|box|membership|routing|address|certificates|door|network|engines|bus|fence)/"
  "model:(base|core)/"
  "wire:wire/")
set(batches_of_edge
  "cli:app/"
  "agent:runtime/(agent|address|pool|engines|bus|store|paste|logs|exec|volumes|backup|alerting|certificates)/"
  "http:runtime/(http/[^/]*$|process/|sense/)"
  "helpers:runtime/(os|crypto|etcd|tunnel|mirror|http|data/talk|network/(carrier/|resolver/|netlink)|bundle/archive/)"
  "door:runtime/(door|network|transport|doctor|helper)/"
  "work:runtime/"
  "api:api/"
  "formats:wire/")
set(batches_of_tests
  "runtime_test:runtime/"
  "control_test:core/(controller|worker|placement|control|health|observation|leadership|regions|pool)/"
  "core_test:(base|core)/"
  "api_test:.")
set(batches_of_simulations "simulations_test:.")

# hs_unit(TARGET NAME FILE...): adds the source NAME.cc, which includes the files. CMake's UNITY_BUILD would write absolute
# paths into it, and ccache could not share objects between checkouts.
function(hs_unit target name)
  set(text)
  foreach(file ${ARGN})
    file(RELATIVE_PATH file ${CMAKE_SOURCE_DIR}/src ${file})
    string(APPEND text "#include \"${file}\"\n")
  endforeach()
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/units/${name}.cc CONTENT "${text}")
  target_sources(${target} PRIVATE ${CMAKE_BINARY_DIR}/units/${name}.cc)
endfunction()

# hs_small_units(TARGET NAME SIZE FILE...): adds the files in units of SIZE, for a build without batches.
function(hs_small_units target name size)
  if(NOT HS_UNITY)
    target_sources(${target} PRIVATE ${ARGN})
    return()
  endif()
  math(EXPR last "${ARGC} - 4")
  foreach(first RANGE 0 ${last} ${size})
    list(SUBLIST ARGN ${first} ${size} files)
    hs_unit(${target} ${name}_${first} ${files})
  endforeach()
endfunction()

# Gives each target hs_KIND the files that hs_library() has collected in the global property of the same name.
function(hs_write_batches)
  set(list ${CMAKE_BINARY_DIR}/edited.txt)
  file(APPEND ${list} "")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${list})
  file(STRINGS ${list} edited)
  foreach(kind decisions edge tests simulations)
    get_property(waiting GLOBAL PROPERTY hs_${kind})
    list(SORT waiting)
    foreach(row ${batches_of_${kind}})
      string(REPLACE ":" ";" row ${row})
      list(POP_FRONT row batch pattern)
      set(files)
      foreach(file ${waiting})
        file(RELATIVE_PATH path ${CMAKE_SOURCE_DIR}/src ${file})
        if("src/${path}" IN_LIST edited)
          target_sources(hs_${kind} PRIVATE ${file})
        elseif(path MATCHES "^${pattern}")
          list(APPEND files ${file})
        else()
          continue()
        endif()
        list(REMOVE_ITEM waiting ${file})
      endforeach()
      if(files)
        hs_unit(hs_${kind} ${batch} ${files})
      endif()
    endforeach()
    if(waiting)
      message(FATAL_ERROR "These files are in no batch of cmake/batches.cmake: ${waiting}")
    endif()
  endforeach()
endfunction()
