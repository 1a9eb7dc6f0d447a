/* Tests users in sessions without a socket: permissions, files, slow hashes and allocation failures. */
#include <semaphore.h>
#include <sys/stat.h>
#include <unistd.h>

#include "acl/user_file.h"
#include "base/clock.h"
#include "refuse_allocations.h"
#include "session/background.h"
#include "session/dispatch/login.h"
#include "session/suspend.h"
#include "session_fixture.h"
#include "settings/whole_file.h"
#include "tmpdir.h"

#define DIGEST_OF_X "2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881"
#define QUICK_OF_OLD                                                                                         \
    "00000000000000000000000000000000:"                                                                      \
    "f18bce4c907b44c4dc3f463cb6f417508798020fd43ac8a15f9f33db086886ec"

static struct tmpdir folder;
static char path[TMPDIR_PATH_MAX];
static struct talk admin, guest;
static sem_t is_back;

static void write_file(const char *text) {
    FILE *file = fopen(path, "w");
    cr_assert_not_null(file);
    fputs(text, file);
    cr_assert_eq(fclose(file), 0);
}

static const char *file_text(void) {
    static char copy[2048];
    size_t size;
    char *text = bzs_whole_file_read(path, &size);
    cr_assert_not_null(text);
    snprintf(copy, sizeof(copy), "%s", text);
    free(text);
    return copy;
}

/** Starts a server whose configuration ends with `setting`, followed by the path of the file. */
static void start(const char *setting) {
    char settings[2 * TMPDIR_PATH_MAX];
    snprintf(settings, sizeof(settings), "logfile /dev/null\n%s %s\n ", setting, path);
    open_worker_with(settings);
    if (config.aclfile == NULL)
        config.file = strdup(path);
    begin_talk(&admin);
    begin_talk(&guest);
}

static void stop(void) {
    end_talk(&admin);
    end_talk(&guest);
    bzs_server_end_threads(server);
    close_worker();
}

static void restart(const char *setting, const char *text) {
    stop();
    write_file(text);
    start(setting);
}

static void set_up(void) {
    sem_init(&is_back, 0, 0);
    tmpdir_create(&folder);
    tmpdir_join(&folder, "users", path, sizeof(path));
    write_file("# people\r\n\nuser u on #" DIGEST_OF_X " %R~a* &c +@all (+set ~b)\r\n");
    start("aclfile");
}

static void tear_down(void) {
    stop();
    tmpdir_remove(&folder);
}

static void says(struct talk *talk, const char *words, const char *part) {
    const char *answer = ask(talk, words);
    cr_assert_not_null(strstr(answer, part), "%s: %s", words, answer);
}

TestSuite(users, .init = set_up, .fini = tear_down);

/* A single selector has to allow all of a call. */
Test(users, are_held_to_their_rules) {
    says(&guest, "AUTH u x", "+OK");

    says(&guest, "GET a1", "$-1");
    says(&guest, "SET b 1", "+OK");
    says(&guest, "SET a1 1", "-NOPERM No permissions to access a key");
    says(&guest, "COPY a1 b", "-NOPERM");
    says(&guest, "SORT a1 STORE a2", "-NOPERM");
    says(&guest, "SORT a1 BY a*", "-ERR BY option of SORT denied");
    says(&guest, "PUBLISH d c", "-NOPERM No permissions to access a channel");
    says(&admin, "INFO stats", "acl_access_denied_key:3\r\nacl_access_denied_channel:1");
}

/* A new user of the same name does not inherit the sessions of a deleted one. */
Test(users, stay_deleted) {
    says(&guest, "AUTH u x", "+OK");

    says(&admin, "ACL DELUSER u", ":1");
    says(&admin, "ACL SETUSER u on nopass ~* &* +@all", "+OK");

    says(&guest, "GET a", "-NOPERM");
    cr_assert(bzs_session_is_over(&guest.session));
}

/* The ACL LOG merges similar denials, and does not exceed its maximum length. */
Test(users, leave_denials_in_the_log) {
    says(&admin, "CONFIG SET acllog-max-len 2", "+OK");
    says(&guest, "AUTH u x", "+OK");

    says(&guest, "GET x", "-NOPERM");
    says(&guest, "GET y", "-NOPERM");
    says(&guest, "GET z", "-NOPERM");
    says(&guest, "GET y", "-NOPERM");

    says(&admin, "ACL LOG", "*2\r\n*20\r\n$5\r\ncount\r\n:2\r\n");
}

/* A logged-in user with few permissions cannot guess passwords freely, not even in a transaction. */
Test(users, cannot_guess_from_inside) {
    says(&guest, "AUTH u x", "+OK");
    for (int i = 0; i < BZS_LOGIN_FAILURES_MAX; i++)
        says(&guest, "AUTH v y", "-WRONGPASS");

    says(&guest, "MULTI", "+OK");
    says(&guest, "AUTH u y", "+QUEUED");
    says(&guest, "EXEC", "-ERR too many wrong passwords");
    cr_assert_str_eq(ask(&guest, "AUTH u y"), "");
}

static const unsigned char no_address[BZS_LOGIN_KEY_SIZE] = {0};

/** Dates the failures an hour ahead, so that the address earns no new ones during a test. */
static void throttle(void) {
    for (int i = 0; i < BZS_LOGIN_FAILURES_MAX; i++)
        bzs_login_limit_failed(&server->login_limit, no_address, bzs_clock_ms(CLOCK_MONOTONIC) + 3600000);
}

/** Tries a login on a new connection, which is closed without waiting. Returns true if it was delayed. */
static bool is_delayed(const char *login) {
    static struct talk unauthenticated;
    begin_talk(&unauthenticated);
    const char *answer = ask(&unauthenticated, login);
    cr_assert_neq(answer[0], '-', "%s: %s", login, answer);
    bool has_no_answer = answer[0] == '\0';
    end_talk(&unauthenticated);
    return has_no_answer;
}

/* Repeating one wrong password does not close the fast path. */
Test(users, log_in_at_once_beside_an_old_password) {
    restart("requirepass new\naclfile", "user u on >x +@all");
    throttle();

    for (int i = 0; i < 10 * BZS_LOGIN_GUESSES_MAX; i++)
        cr_assert(is_delayed("AUTH u old"));

    cr_assert_not(is_delayed("AUTH new"));
    cr_assert_not(is_delayed("AUTH u x"));
    cr_assert_not(is_delayed("HELLO 3 AUTH u x"));
}

/* A guess counts even if its client hangs up instead of waiting for the reply. */
Test(users, lose_the_fast_path_to_a_guesser) {
    restart("requirepass new\naclfile", "user u on >x +@all");
    int64_t begin_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    throttle();

    for (int i = 0; i < BZS_LOGIN_GUESSES_MAX; i++) {
        char login[32];
        snprintf(login, sizeof(login), i % 2 == 0 ? "AUTH u guess%d" : "HELLO 2 AUTH name%d x", i);
        cr_assert_not(is_delayed("AUTH u x"));
        cr_assert(is_delayed(login));
    }

    cr_assert_not(bzs_login_limit_has_fast_path(&server->login_limit, no_address, begin_ms));
}

/* The fast path checks the current version of the user, and never computes a slow hash. */
Test(users, take_the_fast_path_with_current_passwords_only) {
    restart("requirepass new\naclfile", "user u on >x >y +@all\nuser v on >x\nuser w on >x");
    says(&admin, "AUTH new", "+OK");
    throttle();
    cr_assert_not(is_delayed("AUTH u x") || is_delayed("AUTH v x") || is_delayed("AUTH w x"));

    says(&admin, "ACL SETUSER u <x", "+OK");
    says(&admin, "ACL SETUSER v off", "+OK");
    says(&admin, "ACL DELUSER w", ":1");
    cr_assert(is_delayed("AUTH u x") && is_delayed("AUTH v x") && is_delayed("AUTH w x"));

    says(&admin, "ACL SAVE", "+OK");
    says(&admin, "ACL LOAD", "+OK");
    cr_assert(is_delayed("AUTH u y"));
    says(&admin, "AUTH u y", "+OK");
    cr_assert_not(is_delayed("AUTH u y"));
}

/* A file of Redis 7 may name any of its commands. */
Test(users, keep_rules_for_commands_that_are_left_out) {
    restart("aclfile", "user v ~* +get -MIGRATE +restore-asking");

    says(&admin, "ACL GETUSER v", "-@all +get -migrate +restore-asking");
    says(&admin, "ACL DRYRUN v RESTORE k 0 x", "no permissions");
}

/* A bad file changes nothing, and the error does not reveal any of its rules. */
Test(users, survive_bad_files) {
    static const char *const cases[][2] = {{"user v\nuser w on secret", ":2: rule 2: Syntax error."},
                                           {"user v\nuser v", ":2: Duplicate user 'v'"},
                                           {"user v (+get", ":1: rule 1: Unmatched"},
                                           {"user ann on #9f86", ":1: rule 2: The password hash"},
                                           {"user", ":1: Usernames"},
                                           {"secret", ":1: should start with"}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        write_file(cases[i][0]);
        says(&admin, "ACL LOAD", cases[i][1]);
    }
    cr_assert_eq(unlink(path), 0);
    says(&admin, "ACL LOAD", "No such file");
    cr_assert_eq(mkdir(path, 0700), 0);
    says(&admin, "ACL LOAD", "-ERR");
    says(&admin, "ACL SAVE", "-ERR There was an error");
    cr_assert_eq(rmdir(path), 0);

    says(&admin, "ACL USERS", "*2\r\n$7\r\ndefault\r\n$1\r\nu\r\n");
    says(&admin, "ACL SAVE", "+OK");
}

static void wake(struct bzs_worker *woken) {
    (void)woken;
    sem_post(&is_back);
}

static bool has_gone(const struct bzs_session *session) {
    (void)session;
    return false;
}

static void seal(void) {
    static const struct bzs_worker_owner owner = {.wake = wake, .has_gone = has_gone};
    says(&admin, "ACL SETUSER u resetpass >x", "+OK");
    says(&admin, "ACL SAVE", "+OK");
    says(&admin, "ACL LOAD", "+OK");
    worker.owner = &owner;
}

/** Waits for the background command. Its reply arrives together with that of the next command. */
static void await(struct talk *talk) {
    cr_assert_not_null(talk->session.background);
    while (bzs_session_collect_background(&worker) == NULL)
        sem_wait(&is_back);
    bzs_session_resume(&talk->session);
}

/* Files contain slow hashes. Logins compute them in another thread until the first login has succeeded. */
Test(users, pay_for_the_slow_hash_once) {
    seal();
    cr_assert_not_null(strstr(file_text(), " #argon2id:"));
    cr_assert_null(strstr(file_text(), DIGEST_OF_X));

    ask(&guest, "AUTH u y");
    await(&guest);
    says(&guest, "ACL WHOAMI", "disabled.\r\n$7\r\ndefault");
    ask(&guest, "AUTH u x");
    await(&guest);
    says(&guest, "ACL WHOAMI", "+OK\r\n$1\r\nu");

    says(&admin, "ACL SETUSER u ~more", "+OK");
    says(&admin, "AUTH u y", "-WRONGPASS");
    says(&admin, "AUTH u x", "+OK");
}

/* An address that has used its share of permits waits outside the queue, and other addresses overtake it. */
Test(users, share_the_slow_hashes) {
    struct bzs_login_permit *place = NULL;
    seal();
    for (int i = 0; i < BZS_LOGIN_PERMITS_EACH; i++)
        place = bzs_login_limit_take_permit(&server->login_limit, no_address);
    admin.session.address = "127.0.0.2:1\0?:0"; /* The peer's address, and the local one. */

    ask(&guest, "AUTH u y");
    ask(&admin, "AUTH u y");
    await(&admin);
    for (int round = 0; round < 2; round++) {
        cr_assert_eq(guest.session.suspension.reason->resumption, BZS_RESUME_LOGIN);
        place->is_taken = round == 0;
        (void)bzs_session_wake(&guest.session);
        bzs_session_resume(&guest.session);
    }
    await(&guest);

    says(&guest, "PING", "-WRONGPASS");
    cr_assert_not_null(bzs_login_limit_take_permit(&server->login_limit, no_address));
}

/* A login that waits for its hash is checked against the version of the user that is current afterwards. */
Test(users, may_go_during_a_login) {
    seal();

    ask(&guest, "AUTH u x");
    says(&admin, "ACL DELUSER u", ":1");
    await(&guest);

    says(&guest, "PING", "-WRONGPASS");
}

/* Showing a password that was given as text takes a slow hash, which another thread computes once. */
Test(users, are_shown_without_holding_up_others) {
    seal();
    for (int is_list = 0; is_list < 2; is_list++) {
        const char *command = is_list ? "ACL LIST" : "ACL GETUSER v";
        says(&admin, "ACL SETUSER v resetpass >y", "+OK");

        ask(&admin, command);
        await(&admin);

        says(&admin, "PING", "argon2id:");
        says(&admin, command, "argon2id:");
    }
}

/* A sealed password is removed by its digest, in another thread. */
Test(users, lose_sealed_passwords) {
    seal();

    ask(&admin, "ACL SETUSER u !" DIGEST_OF_X);
    await(&admin);

    says(&admin, "AUTH u x", "+OK\r\n-WRONGPASS");
}

/*
 * An `aclfile` cannot leave the default user open if requirepass is set. That password is saved as a slow
 * hash.
 */
Test(users, get_requirepass) {
    restart("requirepass-hash " QUICK_OF_OLD "\naclfile", "user default on nopass ~* +@all");
    says(&admin, "PING", "-NOAUTH");
    says(&admin, "AUTH old", "+OK");
    says(&admin, "ACL SAVE", "+OK");

    restart("requirepass other\naclfile", file_text());

    says(&admin, "AUTH old", "+OK");
    says(&admin, "AUTH other", "-WRONGPASS");
}

/* After CONFIG REWRITE, a restart finds the same users, and no password that was removed. */
Test(users, are_rewritten) {
    restart("include",
            "requirepass first\nuser default on #" DIGEST_OF_X " ~* &* +@all\nuser gone\n"
            "user v on \">a b\" '~q\"' ~1 ~2 ~3 ~4 ~5 ~6 ~7 ~8 ~9 (+get) () () () () () () () () ()\n");
    says(&admin, "AUTH x", "-WRONGPASS");
    says(&admin, "AUTH first", "+OK");
    says(&admin, "ACL SETUSER default <first >second", "+OK");
    says(&admin, "ACL DELUSER gone", ":1");
    char *listed = strdup(ask(&admin, "ACL LIST"));

    says(&admin, "CONFIG REWRITE", "+OK");
    restart("include", file_text());

    says(&admin, "AUTH second", "+OK");
    says(&admin, "AUTH first", "-WRONGPASS");
    says(&admin, "ACL LIST", listed);
    cr_assert_null(strstr(file_text(), "a b"));
    free(listed);
}

/**
 * Runs a command with more and more allocations allowed until it succeeds. A failed run must change nothing.
 */
static void sweep(const char *words) {
    char *listed = strdup(ask(&admin, "ACL LIST")), *saved = strdup(file_text());
    for (int granted = 0;; granted++) {
        allocations_left = granted;
        const char *answer = ask(&admin, words);
        allocations_left = -1;
        if (answer[0] == '+')
            break;
        cr_assert_lt(granted, 200, "%s: %s", words, answer);
        cr_assert_str_eq(ask(&admin, "ACL LIST"), listed);
        cr_assert_str_eq(file_text(), saved);
        cr_assert_eq(server->clients_max, config.clients_max);
    }
    free(listed);
    free(saved);
}

/* If memory runs out, a change has no effect, and a denied command is still denied. */
Test(users, change_wholly_or_not_at_all) {
    sweep("ACL SETUSER u >y ~k &d -get (+get ~z)");
    sweep("ACL SETUSER \"w'\" \"~a'\" (\"~b'\")");
    sweep("ACL SETUSER v reset on >y +select|1");
    sweep("CONFIG SET maxclients 9 maxmemory 1gb requirepass z");
    says(&guest, "AUTH v y", "+OK");
    sweep("ACL SAVE");
    says(&admin, "ACL DELUSER u", ":1");
    sweep("ACL LOAD");
    says(&admin, "ACL DRYRUN u GET z", "+OK");

    allocations_left = 0;
    const char *answer = ask(&guest, "GET a");
    allocations_left = -1;
    cr_assert_not_null(strstr(answer, "-NOPERM"));
}
