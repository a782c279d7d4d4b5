find_package(ZLIB REQUIRED)
find_library(SNAPPY snappy REQUIRED)
troupe_add_layer(migration HEADERS pure COLD "^migration/operations/" LINK troupe_persistence troupe_zkclient ZLIB::ZLIB ${SNAPPY})
