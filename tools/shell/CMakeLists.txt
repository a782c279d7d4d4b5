# The shell, `troupe cli`: a library, so that its parts are tested without the executable.
pkg_check_modules(libedit REQUIRED IMPORTED_TARGET libedit)
find_package(nlohmann_json REQUIRED)
troupe_add_folder(troupe_cli STATIC tools/shell HEADERS pure COLD)
target_compile_definitions(troupe_cli PRIVATE TROUPE_VERSION="${PROJECT_VERSION}")
target_link_libraries(troupe_cli PUBLIC troupe_schema nlohmann_json::nlohmann_json troupe_zkclient PRIVATE troupe_tree PkgConfig::libedit OpenSSL::Crypto)
