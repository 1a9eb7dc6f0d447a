/**
 * @file
 * @brief Lists the data commands of the server's catalogue for check_commands.py.
 *
 * Each line has the name of a command and the distance in bytes from bzs_families_declare() to its handler.
 */
#include <stdio.h>
#include <string.h>

#include "catalog/catalog.h"
#include "commands/families.h"

/** A data command reads or writes the database. Scripts do so only through other commands. */
static bool is_data_command(const struct bzs_command *command, enum bzs_command_family family) {
    return (command->flags & (BZS_READONLY | BZS_WRITE)) != 0 && family != BZS_FAMILY_SCRIPTING;
}

int main(void) {
    struct bzs_catalog_walk walk = {0};
    const struct bzs_command *parent = NULL;
    bzs_families_declare();
    for (const struct bzs_command *command; (command = bzs_catalog_next(&walk)) != NULL;) {
        if (parent == NULL || strchr(command->name, '|') == NULL)
            parent = command;
        if (command->handler != NULL && is_data_command(command, parent->family))
            printf("%s %lld\n", command->name,
                   (long long)((intptr_t)command->handler - (intptr_t)bzs_families_declare));
    }
    return 0;
}
