# find_package(troupe) for the client archive. The targets have the same names as in a full installation.
include("${CMAKE_CURRENT_LIST_DIR}/required_compiler.cmake")
include(CMakeFindDependencyMacro)
find_dependency(Threads)
find_dependency(OpenSSL 3)

if(NOT TARGET troupe::async)
  get_filename_component(troupe_prefix "${CMAKE_CURRENT_LIST_DIR}/../../.." ABSOLUTE)
  add_library(troupe::async STATIC IMPORTED)
  set_target_properties(troupe::async PROPERTIES
    IMPORTED_LOCATION "${troupe_prefix}/lib/libtroupe_portable.a"
    INTERFACE_INCLUDE_DIRECTORIES "${troupe_prefix}/include"
    INTERFACE_COMPILE_FEATURES cxx_std_20
    INTERFACE_LINK_LIBRARIES "OpenSSL::SSL;Threads::Threads")
  add_library(troupe::testing INTERFACE IMPORTED)
  target_link_libraries(troupe::testing INTERFACE troupe::async)
endif()
