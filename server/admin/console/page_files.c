#include "admin/console/page_files.h"

#include <string.h>

static const struct bzs_page_file files[] = {
#include <page_rows.inc>
};

const struct bzs_page_file *bzs_page_file_find(const char *name) {
    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++)
        if (strcmp(files[i].name, name[0] != '\0' ? name : "index.html") == 0)
            return &files[i];
    return NULL;
}
