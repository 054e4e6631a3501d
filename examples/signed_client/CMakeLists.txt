cmake_minimum_required(VERSION 3.25)
project(signed_client LANGUAGES C CXX)

find_package(quorate REQUIRED COMPONENTS client)
add_executable(signed_client signed_client.cc)
target_link_libraries(signed_client PRIVATE quorate::client)
