pkg_check_modules(lmdb REQUIRED IMPORTED_TARGET GLOBAL lmdb)

# Everything under cluster/ is created only once it has sources, hence the check.
file(GLOB sources CONFIGURE_DEPENDS store/*.cpp lmdb/*.cpp log/*.cpp checkpoint/*.cpp directory/*.cpp repair/*.cpp)
add_library(troupe_persistence STATIC ${sources})
target_link_libraries(troupe_persistence PUBLIC troupe_schema PkgConfig::lmdb PRIVATE troupe_warnings)
troupe_use_headers(troupe_persistence)
if(TARGET troupe_tree)
  target_link_libraries(troupe_persistence PUBLIC troupe_tree troupe_members)
endif()

# Backups. Apart, because only the tools need zstd.
find_library(ZSTD zstd REQUIRED)
file(GLOB backup_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/backup/*.cpp)
add_library(troupe_backup STATIC ${backup_sources})
target_link_libraries(troupe_backup PUBLIC troupe_persistence PRIVATE ${ZSTD} OpenSSL::Crypto troupe_warnings)
troupe_use_headers(troupe_backup)

# ZooKeeper's files, read and written. Apart, because only the tools need zlib and snappy.
find_package(ZLIB REQUIRED)
find_library(SNAPPY snappy REQUIRED)
file(GLOB zookeeper_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/zookeeper/*.cpp)
add_library(troupe_zookeeper STATIC ${zookeeper_sources})
target_link_libraries(troupe_zookeeper PUBLIC troupe_persistence PRIVATE ZLIB::ZLIB ${SNAPPY} troupe_warnings)
troupe_use_headers(troupe_zookeeper)
