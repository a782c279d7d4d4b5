# Troupe for programs outside this tree, by find_package(troupe), FetchContent or add_subdirectory. troupe::async and troupe::testing
# need no CAF, troupe::troupe has all clients, troupe::named adds named actors and CAF's I/O module, and troupe::plugin is for
# plug-ins (plugin.cmake), whose unit tests link to troupe::plugin_testing.
#
#   include/troupe/*.hpp                       the public headers: <troupe/client.hpp>
#   include/troupe/*/                        the headers that these include
#   lib/libtroupe_*.a, lib/cmake/troupe, lib/pkgconfig
set(package_include ${PROJECT_BINARY_DIR}/package/include)
set(header_list ${PROJECT_SOURCE_DIR}/cmake/installed_headers.txt)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${header_list})
file(STRINGS ${header_list} package_headers REGEX "^[^#]")
list(TRANSFORM package_headers PREPEND ${PROJECT_BINARY_DIR}/generated/ REGEX "[.]capnp[.]h$|^schema/version[.]hpp$")
list(TRANSFORM package_headers PREPEND ${PROJECT_SOURCE_DIR}/ REGEX "^[^/]")
add_custom_command(OUTPUT ${PROJECT_BINARY_DIR}/package/headers
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DGENERATED=${PROJECT_BINARY_DIR}/generated -DTO=${package_include}
          -P ${PROJECT_SOURCE_DIR}/cmake/package_headers.cmake
  COMMAND ${CMAKE_COMMAND} -E touch ${PROJECT_BINARY_DIR}/package/headers
  DEPENDS ${header_list} ${package_headers} ${PROJECT_SOURCE_DIR}/cmake/package_headers.cmake
  COMMENT "Headers of the package")
add_custom_target(troupe_package_headers DEPENDS ${PROJECT_BINARY_DIR}/package/headers)
add_dependencies(troupe_package_headers troupe_schema_sources)

add_library(troupe_library INTERFACE)
set_target_properties(troupe_library PROPERTIES EXPORT_NAME troupe)
target_link_libraries(troupe_library INTERFACE troupe_client troupe_tree troupe_recipes troupe_async caf::core)
add_library(troupe::troupe ALIAS troupe_library)
if(TARGET troupe_named)
  target_link_libraries(troupe_named INTERFACE troupe_library)
endif()
add_library(troupe::async ALIAS troupe_async)
add_library(troupe::testing ALIAS troupe_testing)

if(NOT PROJECT_IS_TOP_LEVEL)
  foreach(target troupe_async troupe_plugin)
    target_include_directories(${target} SYSTEM INTERFACE ${package_include})
    add_dependencies(${target} troupe_package_headers)
  endforeach()
  return()
endif()

# In link order.
set(actor_libraries troupe_plugin_testing troupe_recipes troupe_client troupe_io)
set(async_libraries troupe_testing troupe_async troupe_recipe_logic troupe_client_core troupe_sockets troupe_tree troupe_schema troupe_base)
set(package_libraries troupe_named ${actor_libraries} ${async_libraries})
set(package_targets troupe_library troupe_plugin troupe_warnings ${package_libraries})
foreach(target IN LISTS package_targets)
  string(REGEX REPLACE "^troupe_(library$)?" "" name ${target})
  if(name)
    set_target_properties(${target} PROPERTIES EXPORT_NAME ${name})
  endif()
endforeach()

# cmake --build DIRECTORY --target installed: just what `cmake --install` copies.
add_custom_target(installed)
add_dependencies(installed troupe troupe-simulate troupe_package_headers ${package_libraries})

include(CMakePackageConfigHelpers)
set(package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/troupe)
install(TARGETS ${package_targets} EXPORT troupeTargets ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT dev
        INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
install(EXPORT troupeTargets NAMESPACE troupe:: DESTINATION ${package_dir} COMPONENT dev)
configure_package_config_file(${PROJECT_SOURCE_DIR}/cmake/troupeConfig.cmake.in ${PROJECT_BINARY_DIR}/troupeConfig.cmake
                              INSTALL_DESTINATION ${package_dir})
write_basic_package_version_file(${PROJECT_BINARY_DIR}/troupeConfigVersion.cmake COMPATIBILITY SameMajorVersion)
install(FILES ${PROJECT_BINARY_DIR}/troupeConfig.cmake ${PROJECT_BINARY_DIR}/troupeConfigVersion.cmake
              ${PROJECT_SOURCE_DIR}/cmake/caf.cmake ${PROJECT_SOURCE_DIR}/cmake/capnp.cmake ${PROJECT_SOURCE_DIR}/cmake/plugin.cmake
              ${PROJECT_SOURCE_DIR}/cmake/required_compiler.cmake
        DESTINATION ${package_dir} COMPONENT dev)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/cmake/capnp-0.9 DESTINATION ${package_dir} COMPONENT dev)
install(DIRECTORY ${package_include}/ DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT dev)

# The paths in a pkg-config file are relative to the file, so that `cmake --install --prefix` works.
function(troupe_pkg_config pc_name pc_description pc_requires)
  list(TRANSFORM ARGN PREPEND -l)
  list(JOIN ARGN " " pc_libraries)
  cmake_path(RELATIVE_PATH CMAKE_INSTALL_PREFIX BASE_DIRECTORY ${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig OUTPUT_VARIABLE pc_prefix)
  file(RELATIVE_PATH pc_includedir ${CMAKE_INSTALL_PREFIX} ${CMAKE_INSTALL_FULL_INCLUDEDIR})
  set(pc_cflags "-I\${includedir}")
  if(capnp_capnp_VERSION VERSION_LESS 1.0)
    string(APPEND pc_cflags " -I\${libdir}/cmake/troupe/capnp-0.9")
  endif()
  if(-lcaf_core IN_LIST ARGN)
    string(APPEND pc_cflags " -D_GLIBCXX_NO_ASSERTIONS")  # caf.cmake has the reason
  endif()
  configure_file(${PROJECT_SOURCE_DIR}/cmake/troupe.pc.in ${pc_name}.pc @ONLY)
  install(FILES ${PROJECT_BINARY_DIR}/${pc_name}.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT dev)
endfunction()
troupe_pkg_config(troupe-async "Troupe's asynchronous client and test ensemble, without CAF" "capnp-json capnp openssl" ${async_libraries})
troupe_pkg_config(troupe "All clients of Troupe, with CAF 0.17" troupe-async ${actor_libraries} caf_core)
troupe_pkg_config(troupe-named "Named actors of Troupe, with the I/O module of CAF 0.17" troupe troupe_named caf_io)
