/**
 * @file
 * @brief The built-in features that are reported as modules, because Redis has them as modules.
 *
 * Libraries such as RedisVL and LangChain send no FT or JSON command unless they find these names and
 * versions.
 */
#ifndef BLITZDB_SERVER_MODULE_H
#define BLITZDB_SERVER_MODULE_H

#include "catalog/declaration.h"

/** Writes the list that MODULE LIST and HELLO show. */
void bzs_module_reply_list(struct bzs_reply *reply);

/** Adds the `module:` lines of INFO. */
void bzs_module_put_info(struct bzs_reply *text);

/** Returns true if a command belongs to the module with this name. */
bool bzs_module_has(struct bzs_slice name, const struct bzs_command *command);

#endif
