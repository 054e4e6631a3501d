# Within the tree it builds with everything else; by itself it shows how a project uses an installed libquorate:
#   cmake -S examples/counter -B build-counter -DCMAKE_PREFIX_PATH=PREFIX
cmake_minimum_required(VERSION 3.25)
project(counter LANGUAGES CXX)

if(NOT TARGET quorate::quorate)
  find_package(quorate REQUIRED)
endif()
add_executable(counter counter.cc)
target_link_libraries(counter PRIVATE quorate::quorate quorate::simulator)
