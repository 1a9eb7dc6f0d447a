#include "bzt_info.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool bzt_info_next(const char **rest, struct bzt_info_line *line_out) {
    while (**rest != '\0') {
        const char *line = *rest;
        size_t size = strcspn(line, "\r\n");
        const char *colon = memchr(line, ':', size);
        *rest = line + size + strspn(line + size, "\r\n");
        if (colon == NULL || line[0] == '#')
            continue;
        size_t name_size = (size_t)(colon - line);
        *line_out = (struct bzt_info_line){line, colon + 1, name_size, size - name_size - 1};
        return true;
    }
    return false;
}

bool bzt_info_is(const struct bzt_info_line *line, const char *name) {
    return line->name_size == strlen(name) && memcmp(line->name, name, line->name_size) == 0;
}

void bzt_info_text(const char *info, const char *name, char *text_out, size_t size) {
    text_out[0] = '\0';
    for (struct bzt_info_line line; bzt_info_next(&info, &line);)
        if (bzt_info_is(&line, name))
            (void)snprintf(text_out, size, "%.*s", (int)line.value_size, line.value);
}

uint64_t bzt_info_number(const char *info, const char *name) {
    char digits[24];
    bzt_info_text(info, name, digits, sizeof digits);
    return strtoull(digits, NULL, 10);
}

bool bzt_info_keyspace(const struct bzt_info_line *line, unsigned *number_out, uint64_t *keys_out) {
    return sscanf(line->name, "db%u:keys=%" SCNu64, number_out, keys_out) == 2;
}
