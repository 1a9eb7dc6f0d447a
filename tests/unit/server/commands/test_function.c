/* FUNCTION and FCALL while the system refuses memory. */
#include "refuse_allocations.h"
#include "session_fixture.h"

TestSuite(function, .init = open_worker, .fini = close_worker);

#define LOAD(result)                                                                                         \
    "FUNCTION LOAD REPLACE #!lua\tname=a\nredis.register_function('f',function()return(" result ")end)"

/* A command replies with an error until all its allocations succeed, and leaves the library unchanged. */
Test(function, refused_allocations) {
    static const char *const steps[][2] = {
        {LOAD("2"), ":2\r\n"},
        {"FUNCTION LIST", ":1\r\n"},
        {"FUNCTION DUMP", ":1\r\n"},
        {"FUNCTION DELETE a", "-ERR Function not found\r\n"},
        {"FUNCTION FLUSH", "-ERR Function not found\r\n"},
    };
    struct talk talk;
    begin_talk(&talk);
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++)
        for (int allowed = 0, has_failed = 1; has_failed; allowed++) {
            cr_assert_str_eq(ask(&talk, LOAD("1")), "$1\r\na\r\n");
            allocations_left = allowed;
            has_failed = *ask(&talk, steps[i][0]) == '-';
            allocations_left = -1;
            cr_assert(has_failed || allowed > 0, "%s", steps[i][0]);
            cr_assert_str_eq(ask(&talk, "FCALL f 0"), has_failed ? ":1\r\n" : steps[i][1]);
        }
    end_talk(&talk);
}

Test(function, loading_the_same_code_again_writes_nothing) {
    struct talk talk;
    begin_talk(&talk);
    cr_assert_str_eq(ask(&talk, LOAD("1")), "$1\r\na\r\n");
    const uint64_t version = server->served->functions_version;

    cr_assert_str_eq(ask(&talk, LOAD("1")), "$1\r\na\r\n");
    cr_assert_eq(server->served->functions_version, version);

    cr_assert_str_eq(ask(&talk, LOAD("2")), "$1\r\na\r\n");
    cr_assert_neq(server->served->functions_version, version);
    cr_assert_str_eq(ask(&talk, "FCALL f 0"), ":2\r\n");
    end_talk(&talk);
}
