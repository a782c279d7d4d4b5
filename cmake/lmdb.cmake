# Finds LMDB 0.9. LMDB 1.0 has another file format, and reports the intact files of a node as invalid.
pkg_check_modules(lmdb REQUIRED IMPORTED_TARGET GLOBAL lmdb)
if(NOT lmdb_VERSION MATCHES "^0\\.9(\\.|$)")
  unset(lmdb_FOUND CACHE)  # The next run searches again.
  message(FATAL_ERROR "Troupe needs LMDB 0.9, but pkg-config found LMDB ${lmdb_VERSION}, which has another file format. "
                      "Install LMDB 0.9, or name the directory of its lmdb.pc in PKG_CONFIG_PATH.")
endif()
