# Debian packages, by `cpack` in the build directory (`./dev package`): troupe, the node as a service, and troupe-dev, the library.
# What only a package may install, since it lies outside the prefix or belongs to the system, is left out by `cmake --install`.
set(service_files COMPONENT service EXCLUDE_FROM_ALL)
install(FILES ${CMAKE_SOURCE_DIR}/packaging/node.conf DESTINATION share/troupe ${service_files})  # postinst copies it once.
install(DIRECTORY DESTINATION /etc/troupe ${service_files})
install(FILES ${CMAKE_SOURCE_DIR}/packaging/troupe.service DESTINATION lib/systemd/system ${service_files})
install(PROGRAMS ${CMAKE_SOURCE_DIR}/packaging/container/entrypoint ${CMAKE_SOURCE_DIR}/packaging/container/troupe-pod
        DESTINATION share/troupe/container ${service_files})
install(DIRECTORY ${CMAKE_SOURCE_DIR}/packaging/container/ DESTINATION share/troupe/container ${service_files}
        FILES_MATCHING PATTERN *.sh PATTERN *.tsv PATTERN compose EXCLUDE)
# The pages that messages name, and what they lead to.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/packaging/documents.txt)
file(STRINGS ${CMAKE_SOURCE_DIR}/packaging/documents.txt documents REGEX "^[^#]")
foreach(document IN LISTS documents)
  if(IS_DIRECTORY ${CMAKE_SOURCE_DIR}/${document})
    install(DIRECTORY ${CMAKE_SOURCE_DIR}/${document} DESTINATION share/doc/troupe ${service_files})
  else()
    install(FILES ${CMAKE_SOURCE_DIR}/${document} DESTINATION share/doc/troupe ${service_files})
  endif()
endforeach()
# The notices of the JavaScript libraries in the executable.
install(FILES ${CMAKE_BINARY_DIR}/server/console-licenses.txt DESTINATION share/doc/troupe COMPONENT troupe)

# Manual pages and completions, made by the executable of what its --help says.
install(CODE "
  set(share \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/share\")
  execute_process(COMMAND \"$<TARGET_FILE:troupe>\" \"--write-manual=\${share}\" COMMAND_ERROR_IS_FATAL ANY)
  file(GLOB pages \"\${share}/man/man[15]/troupe*.[15]\")
  execute_process(COMMAND gzip -9nf \${pages} COMMAND_ERROR_IS_FATAL ANY)
" COMPONENT troupe)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME troupe)
set(CPACK_PACKAGE_VENDOR Troupe)
set(CPACK_PACKAGE_CONTACT "Troupe <troupe@localhost>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "coordination service for ZooKeeper's clients")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_PACKAGE_DIRECTORY ${CMAKE_BINARY_DIR}/packages)
set(CPACK_STRIP_FILES ON)

set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_GROUPING ONE_PER_GROUP)
set(CPACK_COMPONENTS_ALL troupe service dev)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_RELEASE 1)
set(CPACK_DEBIAN_PACKAGE_PRIORITY optional)

set(CPACK_DEBIAN_SERVER_PACKAGE_NAME troupe)
set(CPACK_DEBIAN_SERVER_PACKAGE_SECTION net)
set(CPACK_DEBIAN_SERVER_PACKAGE_DEPENDS "adduser, ca-certificates")  # the certificates: for backups in S3
set(CPACK_COMPONENT_SERVER_DESCRIPTION "A node of a coordination service that ZooKeeper's clients use unchanged, as a service of systemd.")
set(CPACK_DEBIAN_SERVER_PACKAGE_CONTROL_EXTRA
    "${CMAKE_SOURCE_DIR}/packaging/debian/postinst;${CMAKE_SOURCE_DIR}/packaging/debian/prerm;${CMAKE_SOURCE_DIR}/packaging/debian/postrm")
set(CPACK_DEBIAN_SERVER_PACKAGE_CONTROL_STRICT_PERMISSION ON)

set(CPACK_DEBIAN_LIBRARY_PACKAGE_NAME troupe-dev)
set(CPACK_DEBIAN_LIBRARY_PACKAGE_SECTION libdevel)
# What its headers include, and its CMake package looks for.
set(CPACK_DEBIAN_LIBRARY_PACKAGE_DEPENDS "libcaf-dev, libcapnp-dev, libssl-dev, pkg-config")
set(CPACK_DEBIAN_LIBRARY_PACKAGE_RECOMMENDS "capnproto")
set(CPACK_COMPONENT_LIBRARY_DESCRIPTION "Client actors, recipes and plug-ins for Troupe: a static library, its headers, and a CMake package.")

include(CPack)
cpack_add_component_group(server)
cpack_add_component_group(library)
cpack_add_component(troupe GROUP server)
cpack_add_component(service GROUP server)
cpack_add_component(dev GROUP library)
