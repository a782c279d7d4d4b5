troupe_compile_caf_folder()

# The client library needs only the sockets, and the names of certificates.
set(socket_sources "^base/net/(io/(socket|tls_)|tls/(certificate_id|distinguished_name))")
troupe_add_folder(troupe_sockets STATIC base/net INCLUDE ${socket_sources} PIC)
target_link_libraries(troupe_sockets PUBLIC troupe_base PRIVATE OpenSSL::SSL)

# The I/O thread of nodes and client actors.
if(TARGET caf::core)
  troupe_add_folder(troupe_io STATIC base/net/io EXCLUDE ${socket_sources} PIC HEADERS client)
  target_link_libraries(troupe_io PUBLIC troupe_sockets caf::core Threads::Threads)
elseif(PROJECT_IS_TOP_LEVEL)
  message(FATAL_ERROR "A node needs CAF 0.17, and no later version. Install Debian's libcaf-dev, or set CAF_INCLUDE_DIR and "
                      "CAF_CORE_LIBRARY to a build of 0.17.")
endif()

if(NOT PROJECT_IS_TOP_LEVEL)
  return()
endif()

troupe_add_folder(troupe_tls STATIC base/net/tls EXCLUDE ${socket_sources} HEADERS node)
target_link_libraries(troupe_tls PUBLIC troupe_io OpenSSL::SSL)

pkg_check_modules(kerberos REQUIRED IMPORTED_TARGET GLOBAL krb5-gssapi krb5)
pkg_check_modules(pcre2 REQUIRED IMPORTED_TARGET GLOBAL libpcre2-8)
troupe_add_folder(troupe_kerberos STATIC base/net/kerberos COLD)
target_link_libraries(troupe_kerberos PUBLIC troupe_base PRIVATE PkgConfig::kerberos PkgConfig::pcre2)
