/**
 * @file
 * @brief COMMAND DOCS, which expands the short notation in a command's declaration into its documentation.
 */
#ifndef BLITZDB_SERVER_DOCUMENT_H
#define BLITZDB_SERVER_DOCUMENT_H

#include "catalog/declaration.h"

/**
 * Writes the name and documentation of a command. With `has_children`, the caller adds one field for the
 * subcommands.
 */
void bzs_document_write(const struct bzs_command *command, bool has_children, struct bzs_reply *reply);

/** Writes a list of arguments as COMMAND DOCS shows it; false, with nothing written, for what cannot be read.
 */
bool bzs_document_write_arguments(const char *arguments, struct bzs_reply *reply);

#endif
