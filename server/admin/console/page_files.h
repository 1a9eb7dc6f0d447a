/**
 * @file
 * @brief The files of the folder page/, as they were when the program was built.
 */
#ifndef BLITZDB_SERVER_PAGE_FILES_H
#define BLITZDB_SERVER_PAGE_FILES_H

#include <stddef.h>

/** One file. */
struct bzs_page_file {
    const char *name;
    const char *type; /**< for Content-Type */
    const void *data;
    size_t size;
};

/** The file of this name, index.html for an empty one; NULL: there is none. */
const struct bzs_page_file *bzs_page_file_find(const char *name);

#endif
