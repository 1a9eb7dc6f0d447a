#include "base/slice.h"

bool bzs_slice_is(struct bzs_slice slice, const char *word) {
    for (size_t i = 0; i < slice.size; i++)
        if (word[i] == '\0' || bzs_lower(slice.data[i]) != bzs_lower(word[i]))
            return false;
    return word[slice.size] == '\0';
}

struct bzs_slice bzs_slice_next_line(struct bzs_slice *rest) {
    const char *end = memchr(rest->data, '\n', rest->size);
    struct bzs_slice line = {rest->data, end != NULL ? (size_t)(end - rest->data) : rest->size};
    *rest = bzs_slice_from(*rest, line.size + 1);
    return line;
}

static bool is_blank(char c) {
    return c == ' ' || c == '\t' || c == '\r';
}

bool bzs_slice_next_word(struct bzs_slice *rest, struct bzs_slice *word_out) {
    size_t size = 0;
    while (rest->size > 0 && is_blank(rest->data[0]))
        *rest = bzs_slice_from(*rest, 1);
    while (size < rest->size && !is_blank(rest->data[size]))
        size++;
    *word_out = (struct bzs_slice){rest->data, size};
    *rest = bzs_slice_from(*rest, size);
    return size > 0;
}

bool bzs_slice_has_word(struct bzs_slice text, struct bzs_slice word) {
    for (struct bzs_slice each; bzs_slice_next_word(&text, &each);) {
        bool is_same = each.size == word.size;
        for (size_t i = 0; is_same && i < word.size; i++)
            is_same = bzs_lower(each.data[i]) == bzs_lower(word.data[i]);
        if (is_same)
            return true;
    }
    return false;
}
