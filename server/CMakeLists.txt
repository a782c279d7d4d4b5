troupe_compile_caf_folder()

pkg_check_modules(systemd REQUIRED IMPORTED_TARGET GLOBAL libsystemd)
pkg_check_modules(microhttpd REQUIRED IMPORTED_TARGET GLOBAL libmicrohttpd)
troupe_add_folder(troupe_server STATIC server HEADERS node COLD)
target_link_libraries(troupe_server PUBLIC troupe_actors PkgConfig::microhttpd PkgConfig::systemd)

include(http/console_files.cmake)
target_sources(troupe_server PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/console_files.cpp)
