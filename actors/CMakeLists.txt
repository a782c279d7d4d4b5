# The CAF shells.
include(${PROJECT_SOURCE_DIR}/cmake/caf.cmake)

# Optimized, what becomes of CAF's templates takes clang with sanitizers twice the time: more than fuzzers of these decoders win by
# it. Nor are CAF's own headers what sanitizers are to look into.
if(TROUPE_FUZZ)
  add_compile_options(-O0 -fsanitize-ignorelist=${PROJECT_SOURCE_DIR}/tests/fuzz/not_sanitized.txt)
endif()

# The I/O thread, for nodes and for clients.
file(GLOB io_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/io/*.cpp)
add_library(troupe_io STATIC ${io_sources})
troupe_position_independent(troupe_io)
target_include_directories(troupe_io PUBLIC $<${TROUPE_TREE_INTERFACE}:${PROJECT_SOURCE_DIR}>)
target_compile_features(troupe_io PUBLIC cxx_std_20)
target_link_libraries(troupe_io PUBLIC troupe_base caf::core Threads::Threads PRIVATE OpenSSL::SSL troupe_warnings)

# What a program needs to be a client.
file(GLOB client_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/client/*.cpp)
add_library(troupe_client STATIC ${client_sources})
troupe_position_independent(troupe_client)
target_include_directories(troupe_client PUBLIC $<${TROUPE_TREE_INTERFACE}:${PROJECT_SOURCE_DIR}/include>)
target_link_libraries(troupe_client PUBLIC troupe_io troupe_schema PRIVATE troupe_tree troupe_warnings)
target_precompile_headers(troupe_client PRIVATE <caf/actor_system.hpp> <caf/event_based_actor.hpp> <caf/send.hpp>)

# What is made of it.
file(GLOB recipe_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/recipes/*.cpp)
add_library(troupe_recipes STATIC ${recipe_sources})
troupe_position_independent(troupe_recipes)
target_link_libraries(troupe_recipes PUBLIC troupe_client PRIVATE troupe_warnings)
target_precompile_headers(troupe_recipes REUSE_FROM troupe_client)

# What plug-ins (actors/extension/plugin.hpp) are built against: headers, and Cap'n Proto. Of Troupe itself they link nothing:
# what they share with the node, they find in it.
add_library(troupe_plugin INTERFACE)
add_library(troupe::plugin ALIAS troupe_plugin)
target_compile_features(troupe_plugin INTERFACE cxx_std_20)
target_include_directories(troupe_plugin INTERFACE $<${TROUPE_TREE_INTERFACE}:${PROJECT_SOURCE_DIR}>
                           $<${TROUPE_TREE_INTERFACE}:${PROJECT_SOURCE_DIR}/include>)
target_include_directories(troupe_plugin SYSTEM INTERFACE $<${TROUPE_TREE_INTERFACE}:${PROJECT_BINARY_DIR}/generated>)
target_link_libraries(troupe_plugin INTERFACE PkgConfig::capnp)

if(NOT PROJECT_IS_TOP_LEVEL)
  return()
endif()

# The blocking ZooKeeper client of the tools and the console.
file(GLOB zkclient_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/zkclient/*.cpp)
add_library(troupe_zkclient STATIC ${zkclient_sources})
target_link_libraries(troupe_zkclient PUBLIC troupe_io troupe_schema PRIVATE troupe_warnings)

# A node.
find_package(spdlog REQUIRED)
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/*.cpp)
list(FILTER sources EXCLUDE REGEX "/actors/(io|client|recipes|zkclient)/")
pkg_check_modules(systemd REQUIRED IMPORTED_TARGET libsystemd)
pkg_check_modules(httplib REQUIRED IMPORTED_TARGET GLOBAL cpp-httplib)
include(http/console_files.cmake)
add_library(troupe_actors STATIC ${sources} ${CMAKE_CURRENT_BINARY_DIR}/console_files.cpp)
# httplib for all: its definitions are in the precompiled headers that others take.
target_link_libraries(troupe_actors PUBLIC troupe_io troupe_zkclient troupe_schema spdlog::spdlog PkgConfig::httplib ${CMAKE_DL_LIBS}
                      PRIVATE troupe_backup OpenSSL::SSL PkgConfig::systemd troupe_warnings)
foreach(lib troupe_extension troupe_commit troupe_watch troupe_zab troupe_session troupe_persistence)
  if(TARGET ${lib})
    target_link_libraries(troupe_actors PUBLIC ${lib})
  endif()
endforeach()
# CAF's headers cost 2 s a file, 13 s with sanitizers.
target_precompile_headers(troupe_actors PRIVATE <caf/actor_system.hpp> <caf/event_based_actor.hpp> <caf/send.hpp>
                          <spdlog/spdlog.h>)
if(TROUPE_FUZZ)  # its decoder spends all its time in templates for JSON
  set_source_files_properties(extension/audit_file.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON
                              COMPILE_OPTIONS -O1)
endif()
