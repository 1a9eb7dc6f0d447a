/* A session needs no connection, no loop and no socket: commands run in it wherever there is a worker. */
#include "session_fixture.h"

TestSuite(session, .init = open_worker, .fini = close_worker);

/* Data, keyspaces and transactions work as they do over a connection. */
Test(session, runs_commands) {
    struct talk talk;
    begin_talk(&talk);

    cr_assert_str_eq(ask(&talk, "SET k v"), "+OK\r\n");
    cr_assert_str_eq(ask(&talk, "GET k"), "$1\r\nv\r\n");
    cr_assert_str_eq(ask(&talk, "SELECT 1"), "+OK\r\n");
    cr_assert_str_eq(ask(&talk, "GET k"), "$-1\r\n");
    cr_assert_str_eq(ask(&talk, "MULTI"), "+OK\r\n");
    cr_assert_str_eq(ask(&talk, "INCR n"), "+QUEUED\r\n");
    cr_assert_str_eq(ask(&talk, "EXEC"), "*1\r\n:1\r\n");
    cr_assert_str_eq(ask(&talk, "GET"), "-ERR wrong number of arguments for 'get' command\r\n");

    end_talk(&talk);
}

/* Each session has its own settings, but all share the data. */
Test(session, keeps_to_itself) {
    struct talk one, other;
    begin_talk(&one);
    begin_talk(&other);

    ask(&one, "HELLO 3");
    ask(&one, "SELECT 1");
    ask(&one, "SET k v");
    cr_assert_str_eq(ask(&other, "GET k"), "$-1\r\n");
    cr_assert_str_eq(ask(&one, "GET none"), "_\r\n");
    cr_assert_str_eq(ask(&other, "SELECT 1"), "+OK\r\n");
    cr_assert_str_eq(ask(&other, "GET k"), "$1\r\nv\r\n");

    end_talk(&one);
    end_talk(&other);
}

/* A command only asks for the connection to be closed. The session's owner decides what to do. */
Test(session, says_when_it_is_over) {
    struct talk talk;
    begin_talk(&talk);

    cr_assert_not(bzs_session_is_over(&talk.session));
    cr_assert_str_eq(ask(&talk, "QUIT"), "+OK\r\n");
    cr_assert(bzs_session_is_over(&talk.session));

    end_talk(&talk);
}

/* Messages that other sessions publish wait in the worker's mailbox. */
Test(session, is_sent_messages) {
    struct talk listener, speaker;
    begin_talk(&listener);
    begin_talk(&speaker);

    cr_assert_str_eq(ask(&listener, "SUBSCRIBE news"), "*3\r\n$9\r\nsubscribe\r\n$4\r\nnews\r\n:1\r\n");
    cr_assert_str_eq(ask(&speaker, "PUBLISH news rain"), ":1\r\n");
    cr_assert_eq(worker.mailbox.count, 1);

    end_talk(&listener);
    end_talk(&speaker);
}
