/**
 * @file
 * @brief The files of the folder page/, which the build embeds in the program.
 */
#ifndef BLITZDB_SERVER_PAGE_FILES_H
#define BLITZDB_SERVER_PAGE_FILES_H

#include <stddef.h>

struct bzs_page_file {
    const char *name;
    const char *type; /**< The value for Content-Type. */
    const void *data;
    size_t size;
};

/** Returns the file with this name, or NULL if there is none. An empty name means index.html. */
const struct bzs_page_file *bzs_page_file_find(const char *name);

#endif
