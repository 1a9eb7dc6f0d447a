# The instructions of the short paths are counted. The kept seeds are replayed by the tests in crash/.
blitzdb_add_script(package 600 instructions sh ${CMAKE_CURRENT_SOURCE_DIR}/instructions.sh
                   ${PROJECT_BINARY_DIR}/amalgamation ${CMAKE_C_COMPILER})
set_tests_properties(package/instructions PROPERTIES FIXTURES_REQUIRED single_object)
