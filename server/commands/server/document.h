/**
 * @file
 * @brief COMMAND DOCS, which expands the short notation in a command's declaration into its documentation.
 */
#ifndef BLITZDB_SERVER_DOCUMENT_H
#define BLITZDB_SERVER_DOCUMENT_H

#include "catalog/declaration.h"

/**
 * Writes the name and documentation of a command. If `has_children` is true, the map has room for one more
 * field, in which the caller must write the subcommands.
 */
void bzs_document_write(const struct bzs_command *command, bool has_children, struct bzs_reply *reply);

/**
 * Writes a list of arguments as COMMAND DOCS shows it. Returns false, and writes nothing, if the notation in
 * `arguments` cannot be parsed.
 */
bool bzs_document_write_arguments(const char *arguments, struct bzs_reply *reply);

#endif
