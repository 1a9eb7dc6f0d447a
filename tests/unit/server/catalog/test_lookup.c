/* Tests that the command table and the per-command statistics have room for many more commands. */
#include "catalog/lookup.h"
#include "commands/families.h"
#include "server_fixture.h"
#include "session/dispatch/accounting.h"

/* This is about as many commands as the server has. Each gets one subcommand. */
enum { MADE_UP = 400 };

static struct bzs_command table[MADE_UP + 1];
static struct bzs_command children[MADE_UP][2];
static char names[MADE_UP][16], child_names[MADE_UP][24];

static void answer(struct bzs_call *call) {
    bzs_reply_text(call->reply, call->command->name);
}

/** Declares commands named "aaxy" and so on. Every second name is longer than eight letters. */
static void make_up(void) {
    bzs_families_declare();
    for (int i = 0; i < MADE_UP; i++) {
        char *name = names[i];
        snprintf(name, sizeof(names[i]), "%c%cxy%s", 'a' + i / 26, 'a' + i % 26,
                 i % 2 == 0 ? "" : "isnomore");
        snprintf(child_names[i], sizeof(child_names[i]), "%s|of", name);
        children[i][0] = (struct bzs_command){.name = child_names[i], .handler = answer, .arity = 2};
        table[i] = (struct bzs_command){.name = name,
                                        .handler = answer,
                                        .arity = -1,
                                        .flags = BZS_LOADING,
                                        .subcommands = children[i],
                                        .family = BZS_FAMILY_GENERIC};
    }
}

TestSuite(lookup, .init = make_up);

/* Every command is found, and has its own id. */
Test(lookup, has_room) {
    size_t before = bzs_command_count();
    const struct bzs_command *get = bzs_command_find(bzs_slice_of("get"));

    cr_assert(bzs_command_add_table(table));

    cr_assert_eq(bzs_command_count(), before + MADE_UP);
    cr_assert_eq(bzs_command_find(bzs_slice_of("GET")), get);
    size_t last_id = 0;
    for (int i = 0; i < MADE_UP; i++) {
        const struct bzs_command *command = bzs_command_find(bzs_slice_of(table[i].name));
        const struct bzs_command *child = bzs_command_find_full(bzs_slice_of(child_names[i]));
        cr_assert_not_null(command, "%s", table[i].name);
        cr_assert_str_eq(command->name, table[i].name);
        cr_assert_not_null(child, "%s", child_names[i]);
        cr_assert_str_eq(child->name, child_names[i]);
        cr_assert_gt(bzs_command_id(command), last_id);
        cr_assert_gt(bzs_command_id(child), bzs_command_id(command));
        last_id = bzs_command_id(child);
    }
    cr_assert_lt(last_id, bzs_command_row_count());
}

/* The last command can be run, and its calls are counted. */
Test(lookup, accounts_for_all) {
    char text[] = "bind 127.0.0.1\nport 0\nthreads 1\nloglevel warning\n ";
    cr_assert(bzs_command_add_table(table));
    create_server_with(text);
    struct bzs_connection *client = connect_client();
    const struct bzs_command *last = bzs_command_find_full(bzs_slice_of(child_names[MADE_UP - 1]));
    char line[64];
    snprintf(line, sizeof(line), "%s OF\r\n", table[MADE_UP - 1].name);

    run(client, line);

    cr_assert_eq(bzs_account_sum(server, last).calls, 1);
    bzs_connection_destroy(client);
    destroy_server();
}

/* Commands that no longer fit are refused, and the earlier ones remain. */
Test(lookup, says_that_it_is_full) {
    size_t count = 0;

    while (bzs_command_add_table(table))
        cr_assert_lt(count++, 100);

    cr_assert_not_null(bzs_command_find(bzs_slice_of("get")));
    cr_assert_leq(bzs_command_row_count(), BZS_COMMAND_ROWS_MAX);
}
