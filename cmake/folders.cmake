# How a folder of sources becomes a target. CONTRIBUTING.md explains the choices.

# For libraries that may become a part of shared ones: of plug-ins, of extensions of Python. By options and not by CMake's property,
# which is another one for executables, so that these could not share a library's precompiled headers.
function(troupe_position_independent name)
  target_compile_options(${name} PRIVATE -fPIC -fno-semantic-interposition)
endfunction()

# Cold code serves no request of a client, and is optimized less in a release build, where it would take most of the time.
set(troupe_cold_options)
if(CMAKE_BUILD_TYPE STREQUAL Release)
  set(troupe_cold_options -Og $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)  # with so little analysis the warning is noise
elseif(TROUPE_SANITIZE MATCHES address AND NOT TROUPE_FUZZ)
  set(troupe_cold_options -O0)
endif()

# What the precompiled headers hold: only headers of the system, so that they stay valid after every edit and in every clone.
set(troupe_headers_pure
    <algorithm> <array> <atomic> <bit> <bitset> <charconv> <chrono> <condition_variable> <cstring> <deque> <filesystem> <functional>
    <map> <memory> <mutex> <optional> <set> <span> <sstream> <string> <string_view> <thread> <unordered_map> <unordered_set> <variant>
    <vector> <capnp/generated-header-support.h> <capnp/message.h> <capnp/serialize.h>)
set(troupe_headers_client
    ${troupe_headers_pure} <caf/actor_system.hpp> <caf/actor_system_config.hpp> <caf/event_based_actor.hpp> <caf/send.hpp>)
set(troupe_headers_node ${troupe_headers_client} <spdlog/spdlog.h>)

# A target that links to CAF without including it inherits the macro of caf.cmake. Precompiled headers without CAF would not fit it.
set(without_macro_of_caf $<$<IN_LIST:_GLIBCXX_NO_ASSERTIONS,$<TARGET_PROPERTY:COMPILE_DEFINITIONS>>:-U_GLIBCXX_NO_ASSERTIONS>)

# troupe_compile(TARGET [HEADERS pure|client|node] [COLD] [PIC]): the options of a target, and precompiled headers that were built with
# the same options. Targets with equal arguments share them.
function(troupe_compile name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "COLD;PIC" "HEADERS" "")
  set(headers troupe_headers_${arg_HEADERS})
  set(variant)
  target_link_libraries(${name} PRIVATE troupe_warnings)
  if(arg_PIC)
    troupe_position_independent(${name})
    list(APPEND variant PIC)
  endif()
  if(arg_COLD AND troupe_cold_options)
    target_compile_options(${name} PRIVATE ${troupe_cold_options})
    list(APPEND variant COLD)
  endif()
  if(NOT arg_HEADERS OR CMAKE_DISABLE_PRECOMPILE_HEADERS)
    return()
  endif()

  string(JOIN _ owner ${headers} ${variant})
  string(TOLOWER ${owner} owner)
  set(libraries PkgConfig::capnp)
  if(arg_HEADERS STREQUAL client)
    list(APPEND libraries caf::core)
  elseif(arg_HEADERS STREQUAL node)
    list(APPEND libraries caf::core spdlog::spdlog)
  else()
    target_compile_options(${name} PRIVATE ${without_macro_of_caf})
  endif()
  if(NOT TARGET ${owner})
    file(CONFIGURE OUTPUT ${owner}.cpp CONTENT "")
    add_library(${owner} OBJECT EXCLUDE_FROM_ALL ${CMAKE_CURRENT_BINARY_DIR}/${owner}.cpp)
    target_link_libraries(${owner} PRIVATE ${libraries})
    troupe_compile(${owner} ${variant})
    target_precompile_headers(${owner} PRIVATE ${${headers}})
  endif()
  target_link_libraries(${name} PRIVATE ${libraries})
  target_precompile_headers(${name} REUSE_FROM ${owner})
endfunction()

# By default, GCC first collects its garbage at 128 MiB, and spends a tenth of its time on that.
if(PROJECT_IS_TOP_LEVEL AND CMAKE_UNITY_BUILD)
  add_compile_options($<$<COMPILE_LANG_AND_ID:CXX,GNU>:--param=ggc-min-heapsize=1000000>)
endif()

# Each batch parses the same headers and instantiates the same templates again, so a whole build is quickest with few batches.
option(TROUPE_SMALL_BATCHES "In a unity build, compile each directory by itself, so that an edit compiles less" OFF)

# troupe_add_folder(TARGET STATIC|OBJECT FOLDER [INCLUDE REGEX] [EXCLUDE REGEX] [arguments of troupe_compile]): a library of all sources
# in and below the folder. In a unity build it is one batch.
function(troupe_add_folder name type folder)
  cmake_parse_arguments(PARSE_ARGV 3 arg "" "INCLUDE;EXCLUDE" "")
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/${folder}/*.cpp)
  if(arg_INCLUDE)
    list(FILTER sources INCLUDE REGEX ${arg_INCLUDE})
  endif()
  if(arg_EXCLUDE)
    list(FILTER sources EXCLUDE REGEX ${arg_EXCLUDE})
  endif()
  add_library(${name} ${type})
  troupe_add_batch(${name} ${sources})
  troupe_compile(${name} ${arg_UNPARSED_ARGUMENTS})
endfunction()

# troupe_add_batch(TARGET SOURCES...): the paths are relative to the root of the repository.
function(troupe_add_batch name)
  set_target_properties(${name} PROPERTIES UNITY_BUILD_MODE GROUP)
  foreach(source IN LISTS ARGN)
    set(batch ${name})
    if(TROUPE_SMALL_BATCHES)
      get_filename_component(directory ${source} DIRECTORY)
      string(MAKE_C_IDENTIFIER ${directory} batch)
    endif()
    target_sources(${name} PRIVATE ${PROJECT_SOURCE_DIR}/${source})
    set_source_files_properties(${PROJECT_SOURCE_DIR}/${source} PROPERTIES UNITY_GROUP ${batch})
  endforeach()
endfunction()

# troupe_add_layer(FOLDER HEADERS pure|node COLD REGEX [EXCLUDE REGEX] LINK LIBRARIES...): the archive troupe_FOLDER of a top folder.
# The sources that match COLD are the target troupe_FOLDER_cold, and the others are troupe_FOLDER_hot.
function(troupe_add_layer folder)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "HEADERS;COLD;EXCLUDE" "LINK")
  set(name troupe_${folder})
  string(JOIN | not_hot ${arg_COLD} ${arg_EXCLUDE})
  troupe_add_folder(${name}_hot OBJECT ${folder} EXCLUDE ${not_hot} HEADERS ${arg_HEADERS})
  troupe_add_folder(${name}_cold OBJECT ${folder} INCLUDE ${arg_COLD} HEADERS ${arg_HEADERS} COLD)
  add_library(${name} STATIC $<TARGET_OBJECTS:${name}_hot> $<TARGET_OBJECTS:${name}_cold>)
  foreach(target ${name} ${name}_hot ${name}_cold)
    target_link_libraries(${target} PUBLIC ${arg_LINK})
  endforeach()
endfunction()

# Applies to the targets that the current directory adds from here on. With sanitizers, clang takes twice the time to optimize CAF's
# templates, which is more than tests and fuzzers gain. The sanitizers also leave out CAF's own headers.
macro(troupe_compile_caf_folder)
  if(troupe_skip_library_headers)
    add_compile_options(-O0 ${troupe_skip_library_headers})
  endif()
endmacro()

# troupe_subfolders(OUT PATTERN): the folders that hold files of that pattern, such as */*.cpp, relative to the current directory.
function(troupe_subfolders out)
  file(GLOB folders CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} ${ARGN})
  list(TRANSFORM folders REPLACE "/[^/]*$" "")
  list(REMOVE_DUPLICATES folders)
  set(${out} ${folders} PARENT_SCOPE)
endfunction()
