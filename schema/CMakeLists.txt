# One .capnp file per conversation; the C++ code is generated into the build tree, so that includes read "schema/x.capnp.h".
configure_file(version.hpp.in ${PROJECT_BINARY_DIR}/generated/schema/version.hpp)
set(capnp_files backup client election link orders records request_types status zab)
set(generated)
foreach(name IN LISTS capnp_files)
  set(out ${PROJECT_BINARY_DIR}/generated/schema/${name}.capnp)
  add_custom_command(
    OUTPUT ${out}.c++ ${out}.h
    COMMAND ${CMAKE_COMMAND} -E make_directory ${PROJECT_BINARY_DIR}/generated/schema
    COMMAND capnp compile -oc++:${PROJECT_BINARY_DIR}/generated --src-prefix=${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/${name}.capnp
    DEPENDS ${name}.capnp
    COMMENT "capnp ${name}")
  list(APPEND generated ${out}.c++)
endforeach()
set_source_files_properties(${generated} PROPERTIES COMPILE_OPTIONS "-w" SKIP_LINTING ON)
add_custom_target(troupe_schema_sources DEPENDS ${generated})
troupe_add_folder(troupe_schema STATIC schema PIC)
target_sources(troupe_schema PRIVATE ${generated})
add_dependencies(troupe_schema troupe_schema_sources)
target_compile_features(troupe_schema PUBLIC cxx_std_20)
target_include_directories(troupe_schema PUBLIC $<${TROUPE_TREE_INTERFACE}:${PROJECT_SOURCE_DIR}>)
target_include_directories(troupe_schema SYSTEM PUBLIC $<${TROUPE_TREE_INTERFACE}:${PROJECT_BINARY_DIR}/generated>)
target_link_libraries(troupe_schema PUBLIC troupe_base PkgConfig::capnp)
