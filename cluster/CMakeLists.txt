troupe_add_folder(troupe_tree STATIC cluster/tree PIC)  # programs get it: cmake/package.cmake
target_link_libraries(troupe_tree PUBLIC troupe_schema OpenSSL::Crypto)

if(PROJECT_IS_TOP_LEVEL)
  troupe_add_layer(cluster HEADERS pure COLD "^cluster/(backup|orders|status)/" EXCLUDE "^cluster/tree/" LINK troupe_tree troupe_checksum)
endif()
