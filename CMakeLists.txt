cmake_minimum_required(VERSION 3.25)
project(troupe VERSION 0.2.0 LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()
include(GNUInstallDirs)

# A program that has Troupe as a part of its own build (FetchContent, add_subdirectory) gets the library: nothing that only nodes or
# tests need is looked for, and only what it links to is built.
if(PROJECT_IS_TOP_LEVEL)
  set(TROUPE_TREE_INTERFACE BUILD_INTERFACE)
else()
  set(TROUPE_TREE_INTERFACE 0)  # its own sources may be called as ours are: it sees <troupe/...> only (cmake/package.cmake)
  include_directories(${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/include)
  include_directories(SYSTEM ${PROJECT_BINARY_DIR}/generated)
  set_property(DIRECTORY PROPERTY EXCLUDE_FROM_ALL ON)
  if(NOT DEFINED CMAKE_UNITY_BUILD)
    set(CMAKE_UNITY_BUILD ON)
  endif()
endif()

# For libraries that may become a part of shared ones: of plug-ins, of extensions of Python. By options and not by CMake's property,
# which is another one for executables, so that these could not share a library's precompiled headers.
function(troupe_position_independent name)
  target_compile_options(${name} PRIVATE -fPIC -fno-semantic-interposition)
endfunction()

# Sanitizers are for the whole tree, so that no part links to another that was built without.
set(TROUPE_SANITIZE "" CACHE STRING "For -fsanitize=: address,undefined or thread")
if(TROUPE_SANITIZE)
  # CAF's headers call members through null pointers in unevaluated ways, which -fsanitize=null takes for errors.
  add_compile_options(-fsanitize=${TROUPE_SANITIZE} -fno-sanitize=null -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_link_options(-fsanitize=${TROUPE_SANITIZE})
  # Instrumented, g++ 12 loses track of what std::variant and std::regex initialize (GCC bug 105562); other builds keep it.
  add_compile_options($<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
endif()

option(TROUPE_FUZZ "Build libFuzzer programs: preset fuzz" OFF)
if(TROUPE_FUZZ)
  add_compile_definitions(TROUPE_FUZZ)  # cluster/tree/path_index.hpp
endif()

# Where ccache is installed, g++ compiles nothing twice, not in another clone either. Unless it is told so, ccache passes over all that
# takes precompiled headers; ours hold only the system's. Those of clang name their folder, and so can't be shared.
find_program(CCACHE ccache)
if(CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CCACHE})
  if(PROJECT_IS_TOP_LEVEL AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_SLOPPINESS=pch_defines,time_macros)
    add_compile_options(-fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=)
  endif()
endif()

# By pkg-config: the CMake package of Debian 12 asks for a libatomic that Debian does not install for g++.
find_package(PkgConfig REQUIRED)
pkg_check_modules(capnp REQUIRED IMPORTED_TARGET GLOBAL capnp capnp-json)
find_package(OpenSSL REQUIRED)
find_package(Threads REQUIRED)

add_library(troupe_warnings INTERFACE)
# -Wrestrict: g++ 12 is wrong about "text" + std::to_string(n) (GCC bug 105651).
target_compile_options(troupe_warnings INTERFACE -Wall -Wextra $<$<BOOL:${PROJECT_IS_TOP_LEVEL}>:-Werror> $<$<CXX_COMPILER_ID:GNU>:-Wno-restrict>)
# Compiled together, as the presets do it, the sources of a target are one file to the compiler, but not the main one: it takes what
# is in their unnamed namespaces for a header's.
if(CMAKE_UNITY_BUILD)
  target_compile_options(troupe_warnings INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
endif()

# In a precompiled header the standard library is no system header any more, and g++ 12 is wrong about its strings and vectors.
set(precompiled_headers_are_no_system_headers
    $<$<CXX_COMPILER_ID:GNU>:-Wno-array-bounds -Wno-stringop-overflow -Wno-stringop-overread>)

include(cmake/plugin.cmake)
add_subdirectory(base)
add_subdirectory(schema)
add_subdirectory(cluster)
if(PROJECT_IS_TOP_LEVEL)
  enable_testing()  # here, so that ctest works from the root of a build
  include(cmake/install_components.cmake)
  foreach(folder persistence actors simulator tools examples tests)
    add_subdirectory(${folder})
  endforeach()
  include(cmake/package.cmake)
  include(cmake/debian.cmake)
  include(cmake/without_unit_tests.cmake)
else()
  add_subdirectory(actors)
  include(cmake/package.cmake)
endif()
