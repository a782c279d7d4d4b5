# Compiles Cap'n Proto schemas into `directory`, and adds their code to the target.
function(troupe_compile_schemas target directory)
  file(MAKE_DIRECTORY ${directory})
  target_include_directories(${target} SYSTEM PRIVATE ${directory})
  foreach(schema IN LISTS ARGN)
    get_filename_component(schema ${schema} ABSOLUTE)
    get_filename_component(folder ${schema} DIRECTORY)
    get_filename_component(file ${schema} NAME)
    add_custom_command(OUTPUT ${directory}/${file}.c++ ${directory}/${file}.h
      COMMAND capnp compile -oc++:${directory} --src-prefix=${folder} ${schema}
      DEPENDS ${schema}
      COMMENT "capnp ${file}")
    set_source_files_properties(${directory}/${file}.c++ PROPERTIES COMPILE_OPTIONS "-w" SKIP_LINTING ON)
    target_sources(${target} PRIVATE ${directory}/${file}.c++)
  endforeach()
endfunction()

# troupe_add_schemas(TARGET SCHEMAS...): for a program that makes typed calls. It includes "NAME.capnp.h".
function(troupe_add_schemas target)
  troupe_compile_schemas(${target} ${CMAKE_CURRENT_BINARY_DIR}/${target}_schemas ${ARGN})
endfunction()

# troupe_add_plugin(NAME SOURCES... [ACTORS]): a shared object for `plugins` in a node's configuration, of C++ sources and schemas
# (*.capnp). ACTORS: it has custom actors (<troupe/node_actor.hpp>), and links to CAF and the client library.
function(troupe_add_plugin name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "ACTORS" "" "")
  set(sources ${arg_UNPARSED_ARGUMENTS})
  set(schemas ${arg_UNPARSED_ARGUMENTS})
  list(FILTER sources EXCLUDE REGEX "\\.capnp$")
  list(FILTER schemas INCLUDE REGEX "\\.capnp$")
  add_library(${name} MODULE ${sources})
  troupe_compile_schemas(${name} ${CMAKE_CURRENT_BINARY_DIR} ${schemas})
  target_link_libraries(${name} PRIVATE troupe::plugin)
  if(arg_ACTORS)
    target_link_libraries(${name} PRIVATE troupe::troupe)
  endif()
endfunction()
