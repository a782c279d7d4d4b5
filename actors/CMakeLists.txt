# The CAF shells.
include(${PROJECT_SOURCE_DIR}/cmake/caf.cmake)

# Optimized, what becomes of CAF's templates takes clang with sanitizers twice the time: more than tests and fuzzers win by it. Nor are
# CAF's own headers what sanitizers are to look into.
if(troupe_skip_library_headers)
  add_compile_options(-O0 ${troupe_skip_library_headers})
endif()

# The client library without CAF.
set(socket_sources "^actors/io/(socket|tls_)")
troupe_add_folder(troupe_sockets STATIC actors/io INCLUDE ${socket_sources} PIC)
target_link_libraries(troupe_sockets PUBLIC troupe_base PRIVATE OpenSSL::SSL)
troupe_add_folder(troupe_client_core STATIC actors/client/core PIC)
target_link_libraries(troupe_client_core PUBLIC troupe_schema PRIVATE troupe_sockets troupe_tree)
troupe_add_folder(troupe_recipe_logic STATIC actors/client/recipes/logic PIC)
target_link_libraries(troupe_recipe_logic PUBLIC troupe_schema)
troupe_add_folder(troupe_async STATIC actors/client/async PIC)
target_include_directories(troupe_async PUBLIC $<${TROUPE_TREE_INTERFACE}:${PROJECT_SOURCE_DIR}/include>)
target_link_libraries(troupe_async PUBLIC troupe_recipe_logic troupe_client_core Threads::Threads)
troupe_add_folder(troupe_testing STATIC actors/client/testing PIC COLD)
target_link_libraries(troupe_testing PUBLIC troupe_async PRIVATE troupe_sockets)

# The I/O thread of nodes and client actors; the client and the recipes as actors.
if(TARGET caf::core)
  troupe_add_folder(troupe_io STATIC actors/io EXCLUDE ${socket_sources} PIC HEADERS client)
  target_link_libraries(troupe_io PUBLIC troupe_sockets caf::core Threads::Threads)
  # A node needs the client actor for custom actors, but not the blocking client, which instantiates CAF's templates for every request.
  troupe_add_folder(troupe_client_actor OBJECT actors/client INCLUDE "^actors/client/[^/]*$" EXCLUDE /blocking PIC HEADERS client)
  target_link_libraries(troupe_client_actor PRIVATE troupe_io troupe_client_core)
  troupe_add_folder(troupe_client STATIC actors/client INCLUDE "^actors/client/blocking" PIC HEADERS client)
  target_sources(troupe_client PRIVATE $<TARGET_OBJECTS:troupe_client_actor>)
  target_include_directories(troupe_client PUBLIC $<${TROUPE_TREE_INTERFACE}:${PROJECT_SOURCE_DIR}/include>)
  target_link_libraries(troupe_client PUBLIC troupe_io troupe_client_core)
  troupe_add_folder(troupe_recipes STATIC actors/client/recipes EXCLUDE /logic/ PIC HEADERS client)
  target_link_libraries(troupe_recipes PUBLIC troupe_client troupe_recipe_logic)
  if(TARGET caf::io)
    set(named_without_tls)
    if(NOT CAF_OPENSSL_LIBRARY)
      set(named_without_tls EXCLUDE /tls_layer)
    endif()
    troupe_add_folder(troupe_named STATIC actors/client/named ${named_without_tls} PIC HEADERS client)
    target_link_libraries(troupe_named PUBLIC troupe_recipes caf::io caf::openssl)
    # As an object file of its own it is linked only into programs with TLS, so the others need no libcaf_openssl.
    set_source_files_properties(client/named/tls_layer.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
    add_library(troupe::named ALIAS troupe_named)
  elseif(PROJECT_IS_TOP_LEVEL)
    message(FATAL_ERROR "The package needs CAF's I/O module. Install Debian's libcaf-dev, or set CAF_IO_LIBRARY.")
  endif()
elseif(PROJECT_IS_TOP_LEVEL)
  message(FATAL_ERROR "A node needs CAF 0.17, and no later version. Install Debian's libcaf-dev, or set CAF_INCLUDE_DIR and "
                      "CAF_CORE_LIBRARY to a build of 0.17.")
endif()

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

add_subdirectory(operations/data)
add_subdirectory(operations/status)

pkg_check_modules(kerberos REQUIRED IMPORTED_TARGET GLOBAL krb5-gssapi krb5)
pkg_check_modules(pcre2 REQUIRED IMPORTED_TARGET GLOBAL libpcre2-8)
troupe_add_folder(troupe_kerberos STATIC actors/kerberos COLD)
target_link_libraries(troupe_kerberos PUBLIC troupe_base PRIVATE PkgConfig::kerberos PkgConfig::pcre2)

# The blocking ZooKeeper client of the tools and the console.
troupe_add_folder(troupe_zkclient STATIC actors/zkclient HEADERS pure COLD)
target_link_libraries(troupe_zkclient PUBLIC troupe_io troupe_schema troupe_kerberos PRIVATE troupe_tree)

# The protocol of the mirror of a running ZooKeeper, and of the cut-over.
find_package(ZLIB REQUIRED)
troupe_add_folder(troupe_mirror STATIC actors/mirror/protocol HEADERS pure)
target_link_libraries(troupe_mirror PUBLIC troupe_zookeeper troupe_zab PRIVATE ZLIB::ZLIB)
add_subdirectory(operations/migration)

# A node. Each other folder is a target, troupe_actors_<folder>. Some of them depend on each other
# (tests/structure/include_direction.py), so programs link to their archive, troupe_actors.
pkg_check_modules(systemd REQUIRED IMPORTED_TARGET libsystemd)
pkg_check_modules(microhttpd REQUIRED IMPORTED_TARGET GLOBAL libmicrohttpd)
set(libraries troupe_io troupe_zkclient troupe_commit troupe_watch troupe_zab troupe_status troupe_persistence troupe_backup
    troupe_mirror troupe_operations_migration spdlog::spdlog PkgConfig::microhttpd PkgConfig::systemd OpenSSL::SSL ${CMAKE_DL_LIBS})
set(cold_folders admin backup config http mirror node)
add_library(troupe_actors STATIC $<TARGET_OBJECTS:troupe_client_actor>)
target_link_libraries(troupe_actors PUBLIC ${libraries} PRIVATE troupe_client_core)
troupe_subfolders(folders */*.cpp)
list(REMOVE_ITEM folders io client kerberos zkclient)
foreach(folder IN LISTS folders)
  if(folder IN_LIST cold_folders)
    troupe_add_folder(troupe_actors_${folder} OBJECT actors/${folder} EXCLUDE ^actors/mirror/protocol/ HEADERS node COLD)
  else()
    troupe_add_folder(troupe_actors_${folder} OBJECT actors/${folder} HEADERS node)
    set_property(GLOBAL APPEND PROPERTY TROUPE_HOT_TARGETS troupe_actors_${folder})
  endif()
  target_link_libraries(troupe_actors_${folder} PRIVATE ${libraries})
  target_sources(troupe_actors PRIVATE $<TARGET_OBJECTS:troupe_actors_${folder}>)
endforeach()
include(http/console_files.cmake)
target_sources(troupe_actors_http PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/console_files.cpp)

if(TROUPE_FUZZ)  # its decoder spends all its time in templates for JSON
  set_source_files_properties(extension/audit_file.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON
                              COMPILE_OPTIONS -O1)
endif()
