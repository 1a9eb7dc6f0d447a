# The examples. Each is one idea; each is run as a test, where it matters in an empty folder that is made for it.
find_package(Threads REQUIRED)

foreach(example IN ITEMS hello tour counter notes batch transaction optimistic collections streams strings blocking
                         queries many_readers expiry packages replica read_view search_box retrieval)
    add_executable(${example} ${example}.c)
    target_link_libraries(${example} PRIVATE blitzdb::blitzdb blitzdb_warnings)
endforeach()
target_link_libraries(blocking PRIVATE Threads::Threads)
target_link_libraries(many_readers PRIVATE Threads::Threads)
if(TARGET blitzdb::serve)
    add_executable(serve serve.c)
    target_link_libraries(serve PRIVATE blitzdb::serve blitzdb_warnings)
endif()

# blitzdb_add_example_test(<name> <command> [argument...]): the exit status decides. ThreadSanitizer's search for
# deadlocks gives up on a thread that holds more than 64 locks, and the first moment of a snapshot takes 128.
function(blitzdb_add_example_test name)
    add_test(NAME example/${name} COMMAND ${ARGN})
    set_tests_properties(
        example/${name} PROPERTIES LABELS example TIMEOUT 300 ENVIRONMENT_MODIFICATION
                                                              "TSAN_OPTIONS=string_append: detect_deadlocks=0")
endfunction()

# blitzdb_expect_output(<name> <regular expression>): the output decides instead, unless a sanitizer complains.
function(blitzdb_expect_output name expression)
    set_tests_properties(
        example/${name} PROPERTIES PASS_REGULAR_EXPRESSION ${expression} FAIL_REGULAR_EXPRESSION
                                                                         "Sanitizer;runtime error")
endfunction()

# The case studies, larger.
add_subdirectory(studies)

if(NOT BUILD_TESTING)
    return()
endif()

# blitzdb_add_empty_folder(<name>): a test that removes the folder <name>, to run before those that need it gone.
function(blitzdb_add_empty_folder name)
    blitzdb_add_example_test(${name}_folder ${CMAKE_COMMAND} -E rm -rf ${CMAKE_CURRENT_BINARY_DIR}/${name}.db)
    set_tests_properties(example/${name}_folder PROPERTIES FIXTURES_SETUP ${name}_folder)
endfunction()

blitzdb_add_example_test(hello hello)
blitzdb_expect_output(hello "success: Hello, world!")
blitzdb_add_example_test(tour tour)
string(CONCAT tour_output "apple is red\ncherry: not found\npear is green\napple has 3 bytes\n"
              "first: OK, second: CONDITION_FAILED\n3 visits\norder:1 = 3 pears\n6 keys, 0 evicted\n")
blitzdb_expect_output(tour "${tour_output}")
blitzdb_add_example_test(batch batch)
blitzdb_add_example_test(transaction transaction)
blitzdb_expect_output(transaction "^OK\nCONDITION_FAILED\nOK\n$")
blitzdb_add_example_test(optimistic optimistic)
blitzdb_add_example_test(collections collections)
string(CONCAT collections_output "^ann played 3 games\njob: shuffle\njob: deal\nbest: bob 30 eve 20\n"
              "before: bob 30 eve 20\nnow: ann 35 bob 30\n$")
blitzdb_expect_output(collections "${collections_output}")
blitzdb_add_example_test(read_view read_view)
blitzdb_expect_output(read_view "^total: 100\nthen: 70\nnow: 50\n$")
blitzdb_add_example_test(streams streams)
blitzdb_expect_output(streams "^resize: cat.png\nresize: cat.png\nresize: cat.png\n0 pending\n$")
blitzdb_add_example_test(blocking blocking)
blitzdb_expect_output(blocking "^job: resize\nthe worker ends: CANCELED\n$")
blitzdb_add_example_test(queries queries)
blitzdb_expect_output(queries "^order:3 700\norder:2 150\nnorth 1750\nsouth 400\norder:2 150\n$")
blitzdb_add_example_test(search_box search_box)
string(CONCAT search_box_output "gard\n  The Night <Garden>: A <gardener> finds a door in the hedge.\n"
              "  Winter Soups: Forty recipes from a kitchen <garden>.\n"
              "nigt winter\n  <Night> Trains: Across Europe in <winter>.\n")
blitzdb_expect_output(search_box "^${search_box_output}$")
blitzdb_add_example_test(retrieval retrieval)
set(retrieval_output "^0.02 Parcels arrive within three days.\n0.29 Shipping is free above 50 euros.\n$")
blitzdb_expect_output(retrieval "${retrieval_output}")
blitzdb_add_example_test(many_readers many_readers)
blitzdb_add_example_test(expiry expiry)
blitzdb_add_example_test(strings strings)
if(TARGET serve)
    blitzdb_add_example_test(serve sh -c "echo one | $<TARGET_FILE:serve>")
endif()

# The counter is started twice on the same folder and must go on where it was.
blitzdb_add_empty_folder(counter)
blitzdb_add_example_test(counter_first counter ${CMAKE_CURRENT_BINARY_DIR}/counter.db)
blitzdb_add_example_test(counter_second counter ${CMAKE_CURRENT_BINARY_DIR}/counter.db)
set_tests_properties(example/counter_first PROPERTIES FIXTURES_REQUIRED counter_folder FIXTURES_SETUP counter_ran)
set_tests_properties(example/counter_second PROPERTIES FIXTURES_REQUIRED "counter_folder;counter_ran")
blitzdb_expect_output(counter_first "run number 1\n")
blitzdb_expect_output(counter_second "run number 2\n")

# What the first run kept is there in the second.
blitzdb_add_empty_folder(notes)
foreach(run IN ITEMS first second)
    blitzdb_add_example_test(notes_${run} sh -c "printf 'one\\ntwo\\n' | $<TARGET_FILE:notes> notes.db")
endforeach()
set_tests_properties(example/notes_first PROPERTIES FIXTURES_REQUIRED notes_folder FIXTURES_SETUP notes_ran)
set_tests_properties(example/notes_second PROPERTIES FIXTURES_REQUIRED "notes_folder;notes_ran")
blitzdb_expect_output(notes_first "^2 notes\n")
blitzdb_expect_output(notes_second "^4 notes\n")

# The second process continues to count where the first one ended.
blitzdb_add_example_test(
    replica sh -c "rm -rf first.db second.db && \"$0\" primary first.db | \"$0\" standby second.db" $<TARGET_FILE:replica>)
blitzdb_expect_output(replica "order 3\npromoted\norder 4\n$")

# A package index of 500 stanzas, of which one stands twice.
foreach(number RANGE 1 500)
    string(APPEND stanzas "Package: package-${number}\nVersion: 1.${number}-1\nDescription: the one numbered ${number}\n"
           " It has a second line.\n\n")
endforeach()
string(APPEND stanzas "Package: package-1\nVersion: 1.1-1\nDescription: another with the same key\n")
file(CONFIGURE OUTPUT packages.txt CONTENT "${stanzas}" @ONLY)
blitzdb_add_empty_folder(packages)
blitzdb_add_example_test(packages packages ${CMAKE_CURRENT_BINARY_DIR}/packages.db
                         ${CMAKE_CURRENT_BINARY_DIR}/packages.txt)
set_tests_properties(example/packages PROPERTIES FIXTURES_REQUIRED packages_folder)
blitzdb_expect_output(packages "compared 500 records.*500 records from the snapshot.*compared 500 records")

# The same for other languages.
add_subdirectory(bindings)
