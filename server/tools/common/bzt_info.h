/**
 * @file
 * @brief Takes the answer to INFO apart: a line "name:value" for each figure, and headings behind a '#'.
 */
#ifndef BLITZDB_CLIENT_INFO_H
#define BLITZDB_CLIENT_INFO_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** One figure. Both texts stand in the answer and do not end with a zero. */
struct bzt_info_line {
    const char *name, *value;
    size_t name_size, value_size;
};

/**
 * Finds the next figure.
 * @param[in,out] rest the answer, which ends with a zero; moves behind the figure
 * @return false if there is none any more.
 */
bool bzt_info_next(const char **rest, struct bzt_info_line *line_out);

/** True if the figure has this name. */
bool bzt_info_is(const struct bzt_info_line *line, const char *name);

/** Copies as much of the value of a field as fits. The result is empty if the reply has no such field. */
void bzt_info_text(const char *info, const char *name, char *text_out, size_t size);
/** Returns the value of a field as a number, or 0. */
uint64_t bzt_info_number(const char *info, const char *name);

/** True if the figure is about a keyspace, "db0:keys=3,expires=1,...", and then its number and its keys. */
bool bzt_info_keyspace(const struct bzt_info_line *line, unsigned *number_out, uint64_t *keys_out);

#endif
