# A project that uses an installed libquorate:
#   cmake -S examples/pool -B build-shelves -DCMAKE_PREFIX_PATH=PREFIX
cmake_minimum_required(VERSION 3.25)
project(shelves LANGUAGES CXX)

find_package(quorate REQUIRED)
add_executable(shelves shelves.cc)
target_link_libraries(shelves PRIVATE quorate::quorate)
