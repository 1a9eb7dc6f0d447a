# The bindings: nothing is built here, but each is tested against the shared library of this build.
if(NOT BUILD_TESTING OR CMAKE_CROSSCOMPILING OR NOT TARGET blitzdb)
    return()
endif()

find_program(BLITZDB_PYTHON python3 PATHS /usr/bin NO_DEFAULT_PATH DOC "Python with the redis module")
find_program(BLITZDB_PYTHON python3)
find_program(BLITZDB_LUAJIT luajit DOC "LuaJIT, for the test of the Lua binding")
find_program(BLITZDB_NODE node DOC "Node, for the test of the Node binding")
find_program(BLITZDB_CXX NAMES c++ g++ clang++ DOC "C++ compiler for the tests of the package")

set(here ${CMAKE_CURRENT_SOURCE_DIR})
set(include_folders ${PROJECT_SOURCE_DIR}/include ${PROJECT_BINARY_DIR}/include)

# blitzdb_add_binding_test(<name> <seconds> <command> [argument...]): exit status 77 says that something is missing.
# Python leaves no compiled files in the tree; ThreadSanitizer's search for deadlocks follows 64 locks at most, and a
# batch may hold those of all 128 shards.
function(blitzdb_add_binding_test name seconds)
    add_test(NAME integration/binding_${name} COMMAND ${ARGN})
    set_tests_properties(
        integration/binding_${name}
        PROPERTIES LABELS integration TIMEOUT ${seconds} SKIP_RETURN_CODE 77 ENVIRONMENT
                   "BLITZDB_LIBRARY=$<TARGET_FILE:blitzdb>;PYTHONDONTWRITEBYTECODE=1;TSAN_OPTIONS=detect_deadlocks=0")
endfunction()

# C++ is compiled as the library is, a sanitizer included. The blank keeps CMake from dropping empty flags.
if(BLITZDB_CXX)
    blitzdb_add_binding_test(
        cpp 1800 sh ${here}/cpp/test_cpp.sh ${BLITZDB_CXX} $<TARGET_FILE:blitzdb> " ${CMAKE_C_FLAGS}"
        ${include_folders})
else()
    message(STATUS "BlitzDB: no C++ compiler found, the test of the C++ binding is off")
endif()

# The other languages run in programs that no sanitizer was built into, and into which its library cannot be loaded
# late; what they call is covered by the C and C++ tests there.
string(FIND "${CMAKE_C_FLAGS}" "-fsanitize=" sanitizer_at)
if(NOT sanitizer_at EQUAL -1)
    return()
endif()

if(BLITZDB_PYTHON)
    blitzdb_add_binding_test(python 300 ${BLITZDB_PYTHON} ${here}/python/test_blitzdb.py)
    blitzdb_add_binding_test(python_collections 300 ${BLITZDB_PYTHON} ${here}/python/test_collections.py)
    blitzdb_add_binding_test(python_queries 300 ${BLITZDB_PYTHON} ${here}/python/test_queries.py)
    blitzdb_add_binding_test(python_documents 300 ${BLITZDB_PYTHON} ${here}/python/test_documents.py)
    blitzdb_add_binding_test(python_operations 300 ${BLITZDB_PYTHON} ${here}/python/test_operations.py)
    blitzdb_add_binding_test(python_waits 300 ${BLITZDB_PYTHON} ${here}/python/test_waits.py)
    blitzdb_add_binding_test(python_interrupts 300 ${BLITZDB_PYTHON} ${here}/python/test_interrupts.py)
    blitzdb_add_binding_test(python_lifetimes 300 ${BLITZDB_PYTHON} ${here}/python/test_lifetimes.py)
    blitzdb_add_binding_test(python_read_view 300 ${BLITZDB_PYTHON} ${here}/python/test_read_view.py)
    blitzdb_add_binding_test(python_text 300 ${BLITZDB_PYTHON} ${here}/python/test_text.py)
    blitzdb_add_binding_test(
        declarations 300 ${BLITZDB_PYTHON} ${here}/check_declarations.py $<TARGET_FILE:blitzdb> ${CMAKE_C_COMPILER}
        ${include_folders})
endif()

# The examples in Python that are beside those in C.
if(BLITZDB_PYTHON)
    foreach(example IN ITEMS search_box retrieval)
        blitzdb_add_example_test(
            ${example}_python ${CMAKE_COMMAND} -E env BLITZDB_LIBRARY=$<TARGET_FILE:blitzdb> PYTHONPATH=${here}/python
            ${BLITZDB_PYTHON} -B ${here}/../${example}.py)
    endforeach()
    blitzdb_expect_output(search_box_python "^${search_box_output}finding doors\n  The Night Garden: A gardener <finds> a <door>")
    blitzdb_expect_output(retrieval_python "${retrieval_output}")
endif()

if(BLITZDB_PYTHON AND TARGET blitzdb::serve)
    blitzdb_add_binding_test(python_serve 300 ${BLITZDB_PYTHON} ${here}/python/test_serve.py)
endif()

# As packages, installed without a network.
set(install ${BLITZDB_PYTHON} ${here}/test_install.py)
if(BLITZDB_PYTHON)
    blitzdb_add_binding_test(python_install 300 ${install} python)
endif()
if(BLITZDB_PYTHON AND BLITZDB_LUAJIT)
    blitzdb_add_binding_test(lua_install 300 ${install} lua)
endif()
if(BLITZDB_PYTHON AND BLITZDB_NODE)
    blitzdb_add_binding_test(node_install 600 ${install} node ${CMAKE_CURRENT_BINARY_DIR}/node)
endif()

if(BLITZDB_LUAJIT)
    blitzdb_add_binding_test(lua 300 sh ${here}/lua/test_lua.sh ${BLITZDB_LUAJIT})
else()
    message(STATUS "BlitzDB: luajit not found, the test of the Lua binding is off")
endif()

if(BLITZDB_NODE AND BLITZDB_PYTHON)
    blitzdb_add_binding_test(
        node 600 ${BLITZDB_PYTHON} ${here}/node/test_node.py ${CMAKE_CURRENT_BINARY_DIR}/node)
else()
    message(STATUS "BlitzDB: node not found, the test of the Node binding is off")
endif()
