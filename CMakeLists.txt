if(CMAKE_VERSION VERSION_LESS 4.4)
  message(FATAL_ERROR "Troupe needs CMake 4.4 or later, but this is CMake ${CMAKE_VERSION}. The script packaging/install-toolchain in "
                      "Troupe's sources installs it. `docker compose up --build` builds Troupe in a container instead.")
endif()
cmake_minimum_required(VERSION 4.4)
project(troupe VERSION 0.12.0 LANGUAGES CXX)
include(cmake/required_compiler.cmake)

# The installed headers stay within C++20, because the programs and plug-ins of users may be compiled with it.
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # Troupe has no modules, and the scan would turn off unity builds.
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

include(cmake/sanitizers.cmake)
include(cmake/ccache.cmake)
include(cmake/warnings_as_errors.cmake)

find_package(PkgConfig REQUIRED)
include(cmake/capnp.cmake)
find_package(OpenSSL REQUIRED)
find_package(Threads REQUIRED)

add_library(troupe_warnings INTERFACE)
target_compile_options(troupe_warnings INTERFACE -Wall -Wextra $<$<BOOL:${TROUPE_WERROR}>:-Werror>)
# Compiled together, as the presets do it, the sources of a target are one file to the compiler, but not the main one: it takes what
# is in their unnamed namespaces for a header's.
if(CMAKE_UNITY_BUILD)
  target_compile_options(troupe_warnings INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
endif()

include(cmake/folders.cmake)
include(cmake/plugin.cmake)
include(cmake/caf.cmake)
if(PROJECT_IS_TOP_LEVEL)
  enable_testing()  # here, so that ctest works from the root of a build
  find_package(spdlog REQUIRED)
  find_package(CLI11 REQUIRED)
  include(cmake/install_components.cmake)
  include(cmake/runtime.cmake)
  foreach(folder base base/net schema cluster persistence client migration actors server tools simulator examples tests)
    add_subdirectory(${folder})
  endforeach()
  include(cmake/profile_guided.cmake)
  include(cmake/package.cmake)
  include(cmake/debian.cmake)
else()
  foreach(folder base base/net schema cluster client actors)
    add_subdirectory(${folder})
  endforeach()
  include(cmake/package.cmake)
endif()
