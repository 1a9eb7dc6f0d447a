/* The command table as others look at it: the walk over its rows. */
#include <criterion/criterion.h>
#include <string.h>

#include "catalog/catalog.h"
#include "catalog/key_search.h"
#include "catalog/lookup.h"
#include "commands/families.h"

TestSuite(catalog, .init = bzs_families_declare);

/* Each command comes once, and its subcommands come behind it, in the order of the table. */
Test(catalog, walk_visits_every_row) {
    struct bzs_catalog_walk walk = {0};
    for (size_t i = 0; i < bzs_command_count(); i++) {
        const struct bzs_command *command = bzs_command_at(i);
        cr_assert_eq(bzs_catalog_next(&walk), command, "%s", command->name);
        for (const struct bzs_command *child = command->subcommands; child != NULL && child->name != NULL;
             child++)
            cr_assert_eq(bzs_catalog_next(&walk), child, "%s", child->name);
    }
    cr_assert_null(bzs_catalog_next(&walk));
    cr_assert_null(bzs_catalog_next(&walk), "the end stays the end");
}

/* A command that was renamed to nothing is not visited, nor are its subcommands. */
Test(catalog, walk_leaves_out_what_is_gone) {
    struct bzs_catalog_walk walk = {0};
    cr_assert_null(bzs_command_rename("config", ""));
    for (const struct bzs_command *command; (command = bzs_catalog_next(&walk)) != NULL;)
        cr_assert_neq(strncmp(command->name, "config", strlen("config")), 0, "%s", command->name);
}

/* A category has subcommands, too. */
Test(catalog, category_has_subcommands) {
    struct bzs_reply reply;
    bzs_reply_init(&reply);

    bzs_catalog_reply_category(&reply, BZS_AT_CONNECTION);

    cr_assert_not_null(memmem(reply.data, reply.size, "client|id", strlen("client|id")));
    bzs_reply_deinit(&reply);
}

/* The shortcut for commands with one key agrees with the general search, whatever the number of arguments. */
Test(catalog, one_key_is_what_the_search_finds) {
    enum { ARGUMENTS_MAX = 12 };
    struct bzs_catalog_walk walk = {0};
    struct bzs_key_range ranges[BZS_KEY_SPECS_MAX];
    struct bzs_slice argv[ARGUMENTS_MAX];
    for (size_t i = 0; i < ARGUMENTS_MAX; i++)
        argv[i] = bzs_slice_of("2");
    for (const struct bzs_command *command; (command = bzs_catalog_next(&walk)) != NULL;)
        for (size_t argc = 1; command->has_one_key && argc <= ARGUMENTS_MAX; argc++) {
            if (!bzs_command_fits_arity(command, argc))
                continue;
            cr_assert_eq(bzs_keys_find(command, argv, argc, ranges), 1, "%s", command->name);
            cr_assert(ranges->first == 1 && ranges->last == 1, "%s", command->name);
            cr_assert_eq(command->traits & BZS_MORE_KEYS, 0, "%s", command->name);
        }
    cr_assert(bzs_command_find(bzs_slice_of("hset"))->has_one_key);
}
