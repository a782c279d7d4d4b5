# A program of somebody else's with folders and files named as Troupe's, and without a word on the version of C++. With
# TROUPE_REPOSITORY it takes Troupe from there, otherwise an installed one.
cmake_minimum_required(VERSION 4.4)
project(neighbour LANGUAGES CXX)

if(NOT TARGET troupe::troupe)  # a part of its own build (embedded.py)
  find_package(troupe 0.1 REQUIRED)  # the version that it was written for
endif()

add_library(neighbour_client SHARED client.cpp)
target_include_directories(neighbour_client PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(neighbour_client PRIVATE troupe::troupe)
target_compile_options(neighbour_client PRIVATE -Wall -Wextra -Wpedantic -Werror)

add_executable(neighbour main.cpp)
target_link_libraries(neighbour PRIVATE neighbour_client)
