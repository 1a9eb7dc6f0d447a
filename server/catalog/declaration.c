#include "catalog/declaration.h"

#include <stdlib.h>
#include <string.h>

static const struct {
    const char *name;
    unsigned category; /**< The category of the family's commands, unless they declare others. */
} families[BZS_FAMILY_COUNT] = {
    [BZS_FAMILY_GENERIC] = {"generic", BZS_AT_KEYSPACE},
    [BZS_FAMILY_STRING] = {"string", BZS_AT_STRING},
    [BZS_FAMILY_BITMAP] = {"bitmap", BZS_AT_BITMAP},
    [BZS_FAMILY_HASH] = {"hash", BZS_AT_HASH},
    [BZS_FAMILY_SET] = {"set", BZS_AT_SET},
    [BZS_FAMILY_SORTED_SET] = {"sorted-set", BZS_AT_SORTEDSET},
    [BZS_FAMILY_LIST] = {"list", BZS_AT_LIST},
    [BZS_FAMILY_STREAM] = {"stream", BZS_AT_STREAM},
    [BZS_FAMILY_GEO] = {"geo", BZS_AT_GEO},
    [BZS_FAMILY_HYPERLOGLOG] = {"hyperloglog", BZS_AT_HYPERLOGLOG},
    [BZS_FAMILY_TRANSACTIONS] = {"transactions", BZS_AT_TRANSACTION},
    [BZS_FAMILY_CONNECTION] = {"connection", BZS_AT_CONNECTION},
    [BZS_FAMILY_SERVER] = {"server", 0},
    /* These commands get @pubsub from the flag ::BZS_PUBSUB, so that PUBSUB HELP does not get it. */
    [BZS_FAMILY_PUBSUB] = {"pubsub", 0},
    [BZS_FAMILY_SCRIPTING] = {"scripting", BZS_AT_SCRIPTING},
    [BZS_FAMILY_CLUSTER] = {"cluster", 0},
    [BZS_FAMILY_SEARCH] = {"search", BZS_AT_SEARCH},
    [BZS_FAMILY_JSON] = {"json", BZS_AT_JSON},
};

const char *bzs_declaration_family_name(enum bzs_command_family family) {
    return families[family].name;
}

static unsigned categories_of(const struct bzs_command *command) {
    unsigned flags = command->flags;
    unsigned speed = (flags & BZS_FAST) != 0 ? BZS_AT_FAST : BZS_AT_SLOW;
    /* A read-only script is not in @read, because it reads only through the commands that it calls. */
    bool is_script = command->family == BZS_FAMILY_SCRIPTING;
    if (command->handler == NULL) /* The command is only a container for subcommands. */
        return speed;
    return speed | (command->categories != 0 ? command->categories : families[command->family].category) |
           ((flags & BZS_WRITE) != 0 ? BZS_AT_WRITE : 0) |
           ((flags & BZS_READONLY) != 0 && !is_script ? BZS_AT_READ : 0) |
           ((flags & BZS_ADMIN) != 0 ? BZS_AT_ADMIN | BZS_AT_DANGEROUS : 0) |
           ((flags & BZS_BLOCKING) != 0 ? BZS_AT_BLOCKING : 0) |
           ((flags & BZS_PUBSUB) != 0 ? BZS_AT_PUBSUB : 0);
}

static bool has_one_key(const struct bzs_command *command) {
    const struct bzs_key_spec *keys = command->keys;
    return (command->flags & (BZS_WRITE | BZS_READONLY)) != 0 && (command->flags & BZS_MOVABLE_KEYS) == 0 &&
           (command->traits & BZS_MORE_KEYS) == 0 && (keys->flags & BZS_NOT_KEY) == 0 && keys->first == 1 &&
           keys->last == 0 && (keys->adjust == NULL || (keys->flags & BZS_VARIABLE) != 0) &&
           keys[1].flags == 0 && abs(command->arity) > 1;
}

void bzs_declaration_complete(struct bzs_command *command, const struct bzs_command *parent) {
    bool has_many_keys = false;
    for (size_t i = 0; i < BZS_KEY_SPECS_MAX; i++) {
        const struct bzs_key_spec *keys = &command->keys[i];
        has_many_keys |= keys->last < 0;
        command->flags |=
            keys->is_counted || keys->is_unknown || keys->keyword != NULL ? BZS_MOVABLE_KEYS : 0;
    }
    if (parent != NULL) {
        command->family = parent->family;
        command->traits |= parent->traits;
    }
    if ((command->flags & (BZS_FAST | BZS_PUBSUB)) == BZS_FAST && !has_many_keys)
        command->traits |= BZS_QUICK;
    /*
     * The arguments of a command that is timed in a batch may be displayed, so a command with passwords is
     * timed alone.
     */
    if ((command->traits & BZS_PRIVATE) != 0)
        command->traits &= ~(unsigned)BZS_QUICK;
    if (command->family == BZS_FAMILY_SEARCH)
        command->traits |= BZS_ON_INDEX;
    command->has_one_key = has_one_key(command);
    command->categories = categories_of(command);
}

void bzs_command_wipe(const struct bzs_command *command, const struct bzs_slice *argv, size_t argc) {
    if ((command->traits & BZS_PRIVATE) == 0)
        return;
    for (size_t i = 1; i < argc; i++)
        if (argv[i].size > 0)
            explicit_bzero((char *)argv[i].data, argv[i].size);
}

void bzs_command_upper_name(const struct bzs_command *command, char name_out[BZS_NAME_SHOWN_SIZE]) {
    size_t size = 0;
    for (const char *c = command->name; *c != '\0' && *c != '|' && size + 1 < BZS_NAME_SHOWN_SIZE; c++)
        name_out[size++] = *c >= 'a' && *c <= 'z' ? (char)(*c - 'a' + 'A') : *c;
    name_out[size] = '\0';
}
