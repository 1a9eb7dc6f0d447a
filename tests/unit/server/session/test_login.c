/* Tests logins, immediate and delayed, in sessions without a socket. */
#include "session/address.h"
#include "session/suspend.h"
#include "session_fixture.h"

static void open_locked_worker(void) {
    char settings[] = "loglevel warning\nrequirepass secret\n ";
    open_worker_with(settings);
}

TestSuite(login, .init = open_locked_worker, .fini = close_worker);

/* Nothing runs before the password is given. */
Test(login, comes_first) {
    struct talk talk;
    begin_talk(&talk);

    cr_assert_str_eq(ask(&talk, "GET k"), "-NOAUTH Authentication required.\r\n");
    cr_assert_eq(server->unauthenticated[0], 1);
    cr_assert_str_eq(ask(&talk, "AUTH wrong"),
                     "-WRONGPASS invalid username-password pair or user is disabled.\r\n");
    cr_assert_str_eq(ask(&talk, "AUTH secret"), "+OK\r\n");
    cr_assert_eq(server->unauthenticated[0], 0);
    cr_assert_str_eq(ask(&talk, "GET k"), "$-1\r\n");

    end_talk(&talk);
}

/* After many different guesses a correct login waits too, and keeps the name that HELLO gives. */
Test(login, waits_after_many_failures) {
    struct talk talk;
    begin_talk(&talk);
    for (int i = 0; i < BZS_LOGIN_FAILURES_MAX; i++)
        ask(&talk, "AUTH wrong");
    for (char guess[] = "a"; guess[0] < 'a' + BZS_LOGIN_GUESSES_MAX; guess[0]++)
        bzs_login_limit_note_guess(&server->login_limit, (unsigned char[BZS_LOGIN_KEY_SIZE]){0},
                                   bzs_slice_of("default"), bzs_slice_of(guess), worker.tick_ms + 3600000);

    cr_assert_str_eq(ask(&talk, "HELLO 3 AUTH default secret SETNAME late"), "");
    cr_assert(bzs_session_is_waiting(&talk.session));
    cr_assert_not(talk.session.authenticated);
    worker.tick_ms = talk.session.suspension.until_ms - 1;
    cr_assert_not(bzs_session_poll(&talk.session, &(struct bzs_wait_state){.worker = &worker}));
    worker.tick_ms++;
    cr_assert(bzs_session_poll(&talk.session, &(struct bzs_wait_state){.worker = &worker}));
    bzs_session_resume(&talk.session);
    cr_assert(talk.session.authenticated);
    cr_assert_eq(talk.reply.data[talk.reply.sent], '%', "the map of HELLO in RESP3");
    cr_assert_str_eq(talk.session.name, "late");

    end_talk(&talk);
}

/* The addresses of one IPv6 network count as one, and Unix sockets are local. */
Test(login, reads_addresses) {
    static const struct {
        const char *address;
        bool is_path, is_local;
        unsigned char key[16];
    } cases[] = {
        {"127.0.0.1:6379", false, true, {[12] = 127, [15] = 1}},
        {"10.1.2.3:80", false, false, {[12] = 10, 1, 2, 3}},
        {"[::1]:6379", false, true, {0}},
        {"[2001:db8:0:1::5]:1", false, false, {0x20, 0x01, 0x0d, 0xb8, 0, 0, 0, 1}},
        {"/run/blitzdb/socket:0", true, true, {0}},
        {"10.1.2.3:0", true, true, {0}}, /* A path may look like this, but no TCP peer has port 0. */
        {"?:0", false, false, {0}},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        unsigned char key[16];
        bzs_address_key(cases[i].address, key);
        cr_assert_eq(bzs_address_is_path(cases[i].address), cases[i].is_path, "%s", cases[i].address);
        cr_assert_eq(bzs_address_is_local(cases[i].address), cases[i].is_local, "%s", cases[i].address);
        cr_assert_arr_eq(key, cases[i].key, sizeof(key), "%s", cases[i].address);
    }
}
