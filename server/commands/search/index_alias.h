/**
 * @file
 * @brief FT.ALIASADD, FT.ALIASUPDATE and FT.ALIASDEL.
 */
#ifndef BLITZDB_SERVER_INDEX_ALIAS_H
#define BLITZDB_SERVER_INDEX_ALIAS_H

#include "commands/command.h"

/** A change of an alias, with the arguments of blitzdb_alias_set(). */
struct bzs_alias_change {
    const char *alias, *index;
    uint32_t flags;
    const char *conflict; /**< the error if the name is taken */
};

/**
 * Changes an alias and replies. The user must be allowed to change both the index that the alias named before
 * and the index that it will name.
 */
void bzs_alias_change(struct bzs_call *call, const struct bzs_alias_change *change);

#endif
