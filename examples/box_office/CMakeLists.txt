troupe_add_plugin(tickets tickets.cpp)
add_executable(box_office box_office.cpp)
target_link_libraries(box_office PRIVATE troupe::named troupe::testing)
