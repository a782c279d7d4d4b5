# The executable `troupe`. In the release preset it is build/troupe, elsewhere <build directory>/troupe.
pkg_check_modules(libcurl REQUIRED IMPORTED_TARGET GLOBAL libcurl)
add_subdirectory(operations)
add_subdirectory(shell)
add_subdirectory(migration)
add_subdirectory(deployment)

# main.cpp is compiled with the commands, so that the templates of CLI11 are compiled once.
troupe_add_folder(troupe_commands STATIC tools/commands ONE_BATCH HEADERS node COLD)
target_sources(troupe_commands PRIVATE main.cpp)
set_source_files_properties(main.cpp PROPERTIES UNITY_GROUP tools_commands)
target_compile_definitions(troupe_commands PRIVATE TROUPE_VERSION="${PROJECT_VERSION}")
target_link_libraries(troupe_commands PUBLIC troupe_server troupe_operations_data troupe_operations_status troupe_cli troupe_deployment troupe_migration troupe_zookeeper CLI11::CLI11 PRIVATE PkgConfig::libcurl)

set(TROUPE_EXECUTABLE_DIRECTORY ${CMAKE_BINARY_DIR} CACHE PATH "Where the executables troupe and troupe-simulate are put")
# Writes spend a sixth less CPU with jemalloc than with the C library's allocator. Sanitizers bring their own allocator.
if(NOT TROUPE_SANITIZE)
  pkg_check_modules(jemalloc REQUIRED IMPORTED_TARGET GLOBAL jemalloc)
endif()

# troupe_link_for_speed(NAME [HOT_TARGETS...])
function(troupe_link_for_speed name)
  target_link_libraries(${name} PRIVATE $<TARGET_NAME_IF_EXISTS:PkgConfig::jemalloc>)
  get_property(hot_targets GLOBAL PROPERTY TROUPE_HOT_TARGETS)
  # Of a template that several objects instantiate, the linker keeps the first copy. Hot code comes first, so that it does not call the
  # less optimized copies of cold code.
  foreach(target troupe_commit troupe_tree troupe_zab troupe_watch troupe_session troupe_extension ${hot_targets} troupe_io
          troupe_sockets troupe_zookeeper ${ARGN})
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
