cmake_minimum_required(VERSION 4.4)
project(callboard VERSION 0.9.0 LANGUAGES CXX)

include(CMakePackageConfigHelpers)
include(GNUInstallDirs)

find_package(Boost 1.74 CONFIG REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(Threads REQUIRED)
if(NOT TARGET nlohmann_json::nlohmann_json)
  find_package(nlohmann_json 3.11 REQUIRED)
endif()

add_library(callboard src/client.cpp src/transport.cpp)
add_library(callboard::callboard ALIAS callboard)
# Player drivers and Stage controllers are shared objects.
set_target_properties(callboard PROPERTIES POSITION_INDEPENDENT_CODE ON VISIBILITY_INLINES_HIDDEN ON)
target_compile_features(callboard PUBLIC cxx_std_23)
target_include_directories(callboard PUBLIC
  $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>
  $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
target_link_libraries(callboard
  PUBLIC nlohmann_json::nlohmann_json Threads::Threads
  PRIVATE $<BUILD_INTERFACE:Boost::headers> OpenSSL::SSL)

set(package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/callboard)
write_basic_package_version_file(callboard-config-version.cmake COMPATIBILITY SameMajorVersion)
install(TARGETS callboard EXPORT callboard-targets)
install(DIRECTORY include/ TYPE INCLUDE)
install(EXPORT callboard-targets NAMESPACE callboard:: DESTINATION ${package_dir})
install(FILES callboard-config.cmake ${CMAKE_CURRENT_BINARY_DIR}/callboard-config-version.cmake DESTINATION ${package_dir})
