# A program of somebody else's: nothing here knows Troupe's tree.
cmake_minimum_required(VERSION 4.4)
project(outside LANGUAGES CXX)
set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
find_package(troupe REQUIRED)

add_executable(outside main.cpp)
target_link_libraries(outside PRIVATE troupe::troupe)
target_compile_options(outside PRIVATE -Wall -Wextra -Werror)

add_library(outside_plugin MODULE plugin.cpp)
target_link_libraries(outside_plugin PRIVATE troupe::plugin)

# A copy of examples/request_type, which package.py puts here: a type with schemas of its own.
add_subdirectory(request_type)
# A copy of examples/box_office: named actors.
add_subdirectory(box_office)
