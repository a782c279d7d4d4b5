# cmake -DSOURCE=... -DGENERATED=... -DTO=... -P package_headers.cmake: the headers that programs outside this tree see.
#
# In this tree headers name each other from its root: "schema/ids.hpp". A program may have such a file itself, so in the copies they
# stand below troupe/.
cmake_minimum_required(VERSION 3.25)
set(folders base schema cluster/tree cluster/extension actors/client actors/recipes actors/extension actors/async actors/testing)
set(wanted)

function(troupe_package_header text to)
  string(REGEX REPLACE "(#include [<\"])(base|schema|cluster|actors)/" "\\1troupe/\\2/" text "${text}")
  set(before)
  if(EXISTS ${TO}/${to})
    file(READ ${TO}/${to} before)
  endif()
  if(NOT text STREQUAL before)  # or all that includes it would be compiled again
    file(WRITE ${TO}/${to} "${text}")
  endif()
endfunction()

function(troupe_package_folder root folder below)
  file(GLOB_RECURSE files RELATIVE ${root}/${folder} ${root}/${folder}/*.hpp ${root}/${folder}/*.h ${root}/${folder}/*.capnp)
  foreach(file IN LISTS files)
    file(READ ${root}/${folder}/${file} text)
    troupe_package_header("${text}" ${below}/${file})
    list(APPEND wanted ${below}/${file})
  endforeach()
  set(wanted ${wanted} PARENT_SCOPE)
endfunction()

troupe_package_folder(${SOURCE} include/troupe troupe)
foreach(folder IN LISTS folders)
  troupe_package_folder(${SOURCE} ${folder} troupe/${folder})
endforeach()
troupe_package_folder(${GENERATED} schema troupe/schema)

# These headers were released in the folder above their present one.
macro(troupe_forward_headers folder subfolder)
  foreach(name ${ARGN})
    troupe_package_header("#include \"${folder}/${subfolder}/${name}.hpp\"\n" troupe/${folder}/${name}.hpp)
    list(APPEND wanted troupe/${folder}/${name}.hpp)
  endforeach()
endmacro()
troupe_forward_headers(actors/client core
  codec framing machine node_choice outside request_queue ring sasl_user subscriptions tls_files values)
troupe_forward_headers(actors/recipes logic belonging contender counting exactly_once gathering mirror queueing surroundings)

# What was renamed or removed must not be found any more.
file(GLOB_RECURSE present RELATIVE ${TO} ${TO}/*)
foreach(file IN LISTS present)
  if(NOT file IN_LIST wanted)
    file(REMOVE ${TO}/${file})
  endif()
endforeach()
