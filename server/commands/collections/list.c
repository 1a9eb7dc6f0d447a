#include "commands/command.h"
#include "commands/families.h"

const struct bzs_command bzs_commands_list[] = {
    {.name = NULL},
};
