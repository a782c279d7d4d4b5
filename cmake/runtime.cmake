# Debian's libstdc++ and libgcc_s are older than GCC 16, so Troupe's programs bring those of their compiler, in ../lib/troupe.
# The build directory has the same layout as an installation: bin/ and lib/troupe/.
block()
  foreach(name libstdc++.so.6 libgcc_s.so.1)
    find_file(original_${name} ${name} PATHS ${CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES} NO_DEFAULT_PATH NO_CACHE REQUIRED)
    set(copy ${PROJECT_BINARY_DIR}/lib/troupe/${name})
    # A compiler's libraries may search relative to its own layout. In ours, such a path would lead outside the installation.
    file(CONFIGURE OUTPUT remove_rpath_${name}.cmake CONTENT "file(RPATH_REMOVE FILE [[${copy}]])\n")
    add_custom_command(OUTPUT ${copy} DEPENDS ${original_${name}} COMMENT "Private copy of ${name}"
      COMMAND ${CMAKE_STRIP} --strip-unneeded -o ${copy} ${original_${name}}
      COMMAND ${CMAKE_COMMAND} -P remove_rpath_${name}.cmake)
    list(APPEND private_libraries ${copy})
  endforeach()
  add_custom_target(troupe_private_libraries DEPENDS ${private_libraries})

  execute_process(COMMAND ${CMAKE_CXX_COMPILER} --version OUTPUT_VARIABLE compiler COMMAND_ERROR_IS_FATAL ANY)
  string(REGEX MATCH "[^\n]*" compiler "${compiler}")
  configure_file(${PROJECT_SOURCE_DIR}/packaging/gcc-runtime-license.txt.in gcc-runtime-license.txt @ONLY)
  install(FILES ${private_libraries} DESTINATION lib/troupe COMPONENT troupe)
  install(FILES ${PROJECT_BINARY_DIR}/gcc-runtime-license.txt DESTINATION share/doc/troupe COMPONENT troupe)
endblock()

# Tests and examples stay on this machine, whose loader may not know the compiler's directories.
set(troupe_compiler_directories ${CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES})
list(FILTER troupe_compiler_directories EXCLUDE REGEX "^(/usr)?/lib")
list(APPEND CMAKE_BUILD_RPATH ${troupe_compiler_directories})

# troupe_use_private_libraries(TARGET): moves the program to bin/, and leaves a symbolic link in its RUNTIME_OUTPUT_DIRECTORY.
#
# A RUNPATH does not apply to CAF's library or to plug-ins. But the loader takes the program's direct dependencies first, and then
# gives the same two libraries to all others.
function(troupe_use_private_libraries name)
  get_target_property(link_directory ${name} RUNTIME_OUTPUT_DIRECTORY)
  file(RELATIVE_PATH program ${link_directory} ${PROJECT_BINARY_DIR}/bin/${name})
  file(MAKE_DIRECTORY ${link_directory})
  add_custom_target(${name}_link COMMAND ${CMAKE_COMMAND} -E create_symlink ${program} ${link_directory}/${name})
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin INSTALL_RPATH "$ORIGIN/../lib/troupe")
  if(TROUPE_SANITIZE)  # GCC's sanitizers are shared libraries too.
    set_property(TARGET ${name} APPEND PROPERTY INSTALL_RPATH ${troupe_compiler_directories})
  endif()
  # The older RPATH would take precedence over LD_LIBRARY_PATH, and over the --library-path of packaging/bundle/launcher.
  target_link_options(${name} PRIVATE LINKER:--enable-new-dtags)
  add_dependencies(${name} ${name}_link troupe_private_libraries)
endfunction()
