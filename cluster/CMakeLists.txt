# Each folder is a library of its own, pure logic over the schema.
function(troupe_pure_library name folder)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/*.cpp)
  if(NOT sources)
    return()
  endif()
  add_library(${name} STATIC ${sources})
  target_link_libraries(${name} PUBLIC troupe_schema ${ARGN} PRIVATE troupe_warnings)
  if(name STREQUAL troupe_tree)  # programs get it: cmake/package.cmake
    troupe_position_independent(${name})
    target_precompile_headers(${name} PRIVATE ${headers_of_pure_logic})
    target_compile_options(${name} PRIVATE ${precompiled_headers_are_no_system_headers})
  else()
    troupe_use_headers(${name})
  endif()
endfunction()

troupe_pure_library(troupe_tree tree OpenSSL::Crypto)
troupe_pure_library(troupe_session session)
troupe_pure_library(troupe_extension extension troupe_tree)
troupe_pure_library(troupe_members members troupe_zab)  # and the other way round: what a quorum is, zab says
troupe_pure_library(troupe_commit commit troupe_extension troupe_tree troupe_session troupe_members troupe_zab)
troupe_pure_library(troupe_watch watch troupe_tree)
troupe_pure_library(troupe_zab zab troupe_tree troupe_members)
