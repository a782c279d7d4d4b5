include(${PROJECT_SOURCE_DIR}/cmake/lmdb.cmake)
find_library(ZSTD zstd REQUIRED)
find_package(CURL 7.88 REQUIRED)
find_package(EXPAT REQUIRED)

# Of the backups, only the repository works on each znode and transaction. The other folders decide, and wait for I/O. They share the
# templates for JSON with the manifest.
troupe_add_layer(persistence HEADERS pure COLD "^persistence/(directory/|repair/|backup/(operations/|ownership/|s3/|worker/|repository/manifest))"
                 LINK troupe_cluster PkgConfig::lmdb ${ZSTD} CURL::libcurl EXPAT::EXPAT)
