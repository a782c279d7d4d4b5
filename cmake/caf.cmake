# The actor framework as the target caf::core: Debian has no CMake package for it. For this tree, and installed with it.
if(NOT TARGET caf::core)
  find_library(CAF_CORE_LIBRARY caf_core)
  find_path(CAF_INCLUDE_DIR caf/actor.hpp)
  mark_as_advanced(CAF_CORE_LIBRARY CAF_INCLUDE_DIR)
  if(NOT CAF_CORE_LIBRARY OR NOT CAF_INCLUDE_DIR)
    message(STATUS "CAF 0.17 (libcaf-dev) was not found. troupe::troupe and custom actors need it; troupe::async does not.")
    return()
  endif()
  file(STRINGS "${CAF_INCLUDE_DIR}/caf/config.hpp" troupe_caf_version REGEX "^#define CAF_VERSION 17[0-9][0-9]$")
  if(NOT troupe_caf_version)
    message(STATUS "The CAF in ${CAF_INCLUDE_DIR} is not version 0.17. troupe::troupe and custom actors need 0.17; troupe::async does not.")
    return()
  endif()
  add_library(caf::core UNKNOWN IMPORTED GLOBAL)
  set_target_properties(caf::core PROPERTIES IMPORTED_LOCATION "${CAF_CORE_LIBRARY}"
    INTERFACE_INCLUDE_DIRECTORIES "${CAF_INCLUDE_DIR}" INTERFACE_LINK_LIBRARIES Threads::Threads)
  # To spawn a function without arguments, CAF 0.17 dereferences a null pointer to an empty tuple. Since GCC 15, unoptimized code
  # has assertions by default, which abort there.
  target_compile_definitions(caf::core INTERFACE _GLIBCXX_NO_ASSERTIONS)
endif()

# Only troupe::named needs CAF's I/O module.
if(NOT TARGET caf::io)
  get_filename_component(troupe_caf_directory "${CAF_CORE_LIBRARY}" DIRECTORY)
  find_library(CAF_IO_LIBRARY caf_io HINTS "${troupe_caf_directory}")
  mark_as_advanced(CAF_IO_LIBRARY)
  if(NOT CAF_IO_LIBRARY)
    message(STATUS "CAF's I/O module (libcaf_io) was not found. Only troupe::named needs it.")
    return()
  endif()
  add_library(caf::io UNKNOWN IMPORTED GLOBAL)
  set_target_properties(caf::io PROPERTIES IMPORTED_LOCATION "${CAF_IO_LIBRARY}" INTERFACE_LINK_LIBRARIES caf::core)
endif()
