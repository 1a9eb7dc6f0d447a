# Directories that earlier versions wrote; make_golden writes new ones (README.md).
add_executable(make_golden make_golden.c)
target_link_libraries(make_golden PRIVATE blitzdb_test_support blitzdb_warnings Threads::Threads)
