# The executable `troupe`. In the release preset it is build/troupe, elsewhere <build directory>/troupe.
pkg_check_modules(libcurl REQUIRED IMPORTED_TARGET GLOBAL libcurl)
pkg_check_modules(libedit REQUIRED IMPORTED_TARGET GLOBAL libedit)
find_package(nlohmann_json REQUIRED GLOBAL)

# The logic of the commands that work on a running ensemble. The simulator runs it too.
troupe_add_folder(troupe_operations STATIC tools/operations HEADERS pure COLD)
target_link_libraries(troupe_operations PUBLIC troupe_zkclient troupe_cluster)

# The logic of the other commands is a library too, so that it is tested without the executable.
troupe_add_folder(troupe_tools STATIC tools INCLUDE "^tools/(common|deployment|migration|shell)/" HEADERS node COLD)
target_link_libraries(troupe_tools PUBLIC troupe_server troupe_operations nlohmann_json::nlohmann_json PRIVATE PkgConfig::libedit)

# main.cpp is compiled with the commands, so that the templates of CLI11 are compiled once.
troupe_add_folder(troupe_commands STATIC tools INCLUDE "^tools/(commands/|main[.]cpp)" HEADERS node COLD)
target_link_libraries(troupe_commands PUBLIC troupe_tools CLI11::CLI11 PRIVATE PkgConfig::libcurl)
set_property(TARGET troupe_tools troupe_commands APPEND PROPERTY COMPILE_DEFINITIONS TROUPE_VERSION="${PROJECT_VERSION}")

set(TROUPE_EXECUTABLE_DIRECTORY ${CMAKE_BINARY_DIR} CACHE PATH "Where the executables troupe and troupe-simulate are put")
# Writes spend a sixth less CPU with jemalloc than with the C library's allocator. Sanitizers bring their own allocator.
if(NOT TROUPE_SANITIZE)
  pkg_check_modules(jemalloc REQUIRED IMPORTED_TARGET GLOBAL jemalloc)
endif()

# troupe_link_for_speed(NAME [HOT_TARGETS...])
function(troupe_link_for_speed name)
  target_link_libraries(${name} PRIVATE $<TARGET_NAME_IF_EXISTS:PkgConfig::jemalloc>)
  # Of a template that several objects instantiate, the linker keeps the first copy. Hot code comes first, so that it does not call the
  # less optimized copies of cold code.
  foreach(target troupe_cluster_hot troupe_tree troupe_tls troupe_persistence_hot troupe_actors_hot troupe_io troupe_sockets
          troupe_migration_hot ${ARGN})
    target_sources(${name} PRIVATE $<TARGET_OBJECTS:${target}>)
  endforeach()
endfunction()

# troupe_executable(NAME LIBRARY [HOT_TARGETS...]): an installed program whose main function is in the library.
function(troupe_executable name library)
  add_executable(${name} ${PROJECT_SOURCE_DIR}/tools/allocator.cpp)
  target_link_libraries(${name} PRIVATE ${library} troupe_warnings)
  troupe_link_for_speed(${name} ${ARGN})
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${TROUPE_EXECUTABLE_DIRECTORY})
  # Otherwise CMake pads the RUNPATH for the installation with an empty entry, which makes the loader search the working directory.
  set_target_properties(${name} PROPERTIES BUILD_WITH_INSTALL_RPATH ON)
  troupe_use_private_libraries(${name})
  install(TARGETS ${name} RUNTIME COMPONENT troupe)
endfunction()

troupe_executable(troupe troupe_commands)
# Plug-ins (actors/extension/plugin.hpp) find in the executable what their types and exceptions share with it.
set_target_properties(troupe PROPERTIES ENABLE_EXPORTS ON)
# A plug-in may contain the client library of another release, whose classes have other layouts. It must keep calling its own copy.
file(CONFIGURE OUTPUT exports.map CONTENT "{ local: *6troupe6client*; *12client_actor*; };\n")
target_link_options(troupe PRIVATE LINKER:--version-script=${CMAKE_CURRENT_BINARY_DIR}/exports.map)
set_target_properties(troupe PROPERTIES LINK_DEPENDS ${CMAKE_CURRENT_BINARY_DIR}/exports.map)

install(FILES ${CMAKE_SOURCE_DIR}/monitoring/alerts.yml ${CMAKE_SOURCE_DIR}/monitoring/dashboard.json
        DESTINATION ${CMAKE_INSTALL_DATADIR}/troupe/monitoring COMPONENT troupe)
