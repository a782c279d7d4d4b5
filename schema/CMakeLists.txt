# One .capnp file per conversation; the C++ code is generated into the build tree, so that includes read "schema/x.capnp.h".
configure_file(version.hpp.in ${PROJECT_BINARY_DIR}/generated/schema/version.hpp)
set(capnp_files client election link records request_types zab)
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
add_library(troupe_schema STATIC ${generated})
add_dependencies(troupe_schema troupe_schema_sources)
target_compile_features(troupe_schema PUBLIC cxx_std_20)
troupe_position_independent(troupe_schema)
target_include_directories(troupe_schema PUBLIC $<${TROUPE_TREE_INTERFACE}:${PROJECT_SOURCE_DIR}>)
target_include_directories(troupe_schema SYSTEM PUBLIC $<${TROUPE_TREE_INTERFACE}:${PROJECT_BINARY_DIR}/generated>)
target_link_libraries(troupe_schema PUBLIC troupe_base PkgConfig::capnp PRIVATE troupe_warnings)

# What most sources of pure logic include, compiled once. With sources compiled together (CMAKE_UNITY_BUILD) this saves no time; it does
# where each is compiled alone. Sources lean on these headers: see what one lacks by -DCMAKE_DISABLE_PRECOMPILE_HEADERS=ON.
file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/headers.cpp "")
add_library(troupe_headers OBJECT EXCLUDE_FROM_ALL ${CMAKE_CURRENT_BINARY_DIR}/headers.cpp)
target_link_libraries(troupe_headers PRIVATE troupe_schema troupe_warnings)
set(headers_of_pure_logic <algorithm> <array> <chrono> <deque> <functional> <map> <memory> <optional> <set> <string> <string_view>
    <unordered_map> <variant> <vector> <capnp/message.h> <capnp/serialize.h>)
set(headers_of_pure_logic ${headers_of_pure_logic} PARENT_SCOPE)
target_precompile_headers(troupe_headers PRIVATE ${headers_of_pure_logic})
function(troupe_use_headers name)
  target_precompile_headers(${name} REUSE_FROM troupe_headers)
  target_compile_options(${name} PRIVATE ${precompiled_headers_are_no_system_headers})
endfunction()
