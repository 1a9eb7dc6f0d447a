#include "commands/command.h"
#include "commands/families.h"

const struct bzs_command bzs_commands_hash_expiry[] = {
    {.name = NULL},
};
