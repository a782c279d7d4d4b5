# The decisions of `troupe apply` and `troupe deploy`: a library, so that they are tested without the executable.
find_package(nlohmann_json REQUIRED)
troupe_add_folder(troupe_deployment STATIC tools/deployment HEADERS node COLD)
target_link_libraries(troupe_deployment PUBLIC troupe_server PRIVATE nlohmann_json::nlohmann_json)
