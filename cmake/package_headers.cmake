# cmake -DSOURCE=... -DGENERATED=... -DTO=... -P package_headers.cmake: the headers that programs outside this tree see.
#
# In this tree headers name each other from its root: "schema/ids.hpp". A program may have such a file itself, so in the copies they
# stand below troupe/.
cmake_minimum_required(VERSION 4.4)
file(STRINGS ${SOURCE}/cmake/installed_headers.txt headers REGEX "^[^#]")
set(wanted)

function(troupe_package_header text to)
  string(REGEX REPLACE "(#include [<\"])(base|schema|cluster|client|actors)/" "\\1troupe/\\2/" text "${text}")
  set(before)
  if(EXISTS ${TO}/${to})
    file(READ ${TO}/${to} before)
  endif()
  if(NOT text STREQUAL before)  # or all that includes it would be compiled again
    file(WRITE ${TO}/${to} "${text}")
  endif()
  set(wanted ${wanted} ${to} PARENT_SCOPE)
endfunction()

foreach(header IN LISTS headers)
  if(EXISTS ${GENERATED}/${header})
    file(READ ${GENERATED}/${header} text)
  else()
    file(READ ${SOURCE}/${header} text)
  endif()
  string(REGEX MATCHALL "\n#include \"[a-z]+/[^\"]+" includes "${text}")
  list(TRANSFORM includes REPLACE ".*\"" "")
  list(REMOVE_ITEM includes ${headers})
  if(includes)
    message(FATAL_ERROR "The installed header ${header} includes ${includes}, which is not installed. "
                        "Remove that include, or add the file to cmake/installed_headers.txt.")
  endif()
  string(REGEX REPLACE "^include/troupe/" "" path ${header})
  troupe_package_header("${text}" troupe/${path})
endforeach()

# What was renamed or removed must not be found any more.
file(GLOB_RECURSE present RELATIVE ${TO} ${TO}/*)
foreach(file IN LISTS present)
  if(NOT file IN_LIST wanted)
    file(REMOVE ${TO}/${file})
  endif()
endforeach()
