/** Finds the setting that a misspelt name was probably meant to be. */
#include <string.h>

#include "base/slice.h"
#include "settings/config_place.h"

enum { NAME_SIZE_MAX = 64 };

static size_t smaller(size_t one, size_t other) {
    return one < other ? one : other;
}

/** Counts changed, added and missing letters and swapped neighbours (optimal string alignment distance). */
static size_t distance(struct bzs_slice word, struct bzs_slice name) {
    size_t rows[3][NAME_SIZE_MAX + 1] = {{0}};
    for (size_t j = 0; j <= name.size; j++)
        rows[0][j] = j;
    for (size_t i = 1; i <= word.size; i++) {
        size_t *row = rows[i % 3];
        const size_t *above = rows[(i + 2) % 3], *two_above = rows[(i + 1) % 3];
        char letter = bzs_lower(word.data[i - 1]);
        row[0] = i;
        for (size_t j = 1; j <= name.size; j++) {
            row[j] = smaller(above[j - 1] + (letter != name.data[j - 1]), smaller(above[j], row[j - 1]) + 1);
            if (i > 1 && j > 1 && letter == name.data[j - 2] &&
                bzs_lower(word.data[i - 2]) == name.data[j - 1])
                row[j] = smaller(row[j], two_above[j - 2] + 1);
        }
    }
    return rows[word.size % 3][name.size];
}

const char *bzs_config_nearest_name(const char *word, size_t mistakes_max) {
    size_t best = mistakes_max + 1;
    const char *nearest = NULL;
    for (size_t i = 0; strlen(word) <= NAME_SIZE_MAX && i < bzs_config_count(); i++) {
        struct bzs_slice name = bzs_slice_of(bzs_config_name(i));
        size_t mistakes = name.size <= NAME_SIZE_MAX ? distance(bzs_slice_of(word), name) : best;
        if (mistakes < best) {
            best = mistakes;
            nearest = name.data;
        }
    }
    return nearest;
}
