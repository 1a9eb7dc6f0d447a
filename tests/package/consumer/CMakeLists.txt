# A project of somebody else's. It takes BlitzDB in as a subdirectory (BLITZDB_SOURCE_DIR) or fetches it
# (BLITZDB_REPOSITORY); otherwise BlitzDB is installed.
cmake_minimum_required(VERSION 3.21)
project(consumer LANGUAGES C)

set(BLITZDB_WANTED 0.1 CACHE STRING "Version to find")
if(BLITZDB_SOURCE_DIR)
    add_subdirectory("${BLITZDB_SOURCE_DIR}" blitzdb)
elseif(BLITZDB_REPOSITORY)
    include(FetchContent)
    FetchContent_Declare(
        blitzdb
        GIT_REPOSITORY "${BLITZDB_REPOSITORY}"
        GIT_TAG main)
    FetchContent_MakeAvailable(blitzdb)
else()
    find_package(blitzdb ${BLITZDB_WANTED} REQUIRED OPTIONAL_COMPONENTS serve)
endif()

foreach(library IN ITEMS blitzdb blitzdb_static)
    add_executable(consumer_${library} consumer.c)
    target_link_libraries(consumer_${library} PRIVATE blitzdb::${library})
    install(TARGETS consumer_${library})
endforeach()

if(blitzdb_serve_FOUND)
    add_executable(serve ../../../examples/serve.c)
    target_link_libraries(serve PRIVATE blitzdb::serve)
endif()

# Taken in like this, BlitzDB is a library and nothing else.
if(TARGET blitzdb-server OR TARGET blitzdb_test_support)
    message(FATAL_ERROR "the server or the tests are built without having been asked for")
endif()
