/**
 * @file
 * @brief Collections as short texts: "a=1 b=2" is a hash, "a:1.5" a sorted set, "a b" a set or a list.
 */
#ifndef BLITZDB_TESTS_COLLECTION_FIXTURE_H
#define BLITZDB_TESTS_COLLECTION_FIXTURE_H

#include <stdlib.h>

#include "db_fixture.h"

#define T(text) (text), strlen(text)
#define OK(call) cr_assert_eq((call), BLITZDB_OK)

enum { ANY, HASH = BLITZDB_TYPE_HASH, SET, SORTED, LIST };

static char seen[4096];
static blitzdb_element parsed[16];
static blitzdb_outcome outcome;

/** Appends an element to `seen`; an absent one is "-". */
static inline int note(void *user, const blitzdb_element *element) {
    char *to = seen + strlen(seen);
    (void)user;
    to += sprintf(to, "%s%.*s", to > seen ? " " : "", element ? (int)element->size : 1,
                  element ? (const char *)element->data : "-");
    if (element != NULL && element->value_size > 0)
        sprintf(to, "=%.*s", (int)element->value_size, (const char *)element->value);
    if (element != NULL && element->score != 0)
        sprintf(to, ":%g", element->score);
    return 0;
}

/** Parses a text into `parsed`, and returns the number of elements. */
static inline size_t parse(const char *text) {
    size_t count = 0;
    for (; *text != '\0'; text += strspn(text, " ")) {
        size_t name = strcspn(text, "=: "), whole = strcspn(text, " ");
        parsed[count++] = (blitzdb_element){text,
                                            name,
                                            text + name + 1,
                                            text[name] == '=' ? whole - name - 1 : 0,
                                            text[name] == ':' ? strtod(text + name + 1, NULL) : 0,
                                            0};
        text += whole;
    }
    return count;
}

static inline blitzdb_status add(blitzdb *handle, const char *key, uint32_t type, const char *text,
                                 unsigned flags) {
    return blitzdb_collection_add(handle, T(key), type, parse(text), parsed, flags, &outcome);
}

static inline const char *part(blitzdb *handle, const char *key, blitzdb_range range) {
    range.struct_size = sizeof range;
    seen[0] = '\0';
    OK(blitzdb_collection_range(handle, T(key), ANY, &range, note, NULL, NULL));
    return seen;
}

static inline const char *all(blitzdb *handle, const char *key) {
    return part(handle, key, (blitzdb_range){0});
}

/** Adds the numbers from `begin` to before `end` as names of 8 digits; half of the scores are the same. */
static inline void fill(const char *key, uint32_t type, unsigned begin, unsigned end, int64_t expire_at_ms) {
    blitzdb_status status = BLITZDB_OK;
    for (unsigned i = begin; i < end && status == BLITZDB_OK; i++) {
        char name[16];
        blitzdb_element element = {name, (size_t)sprintf(name, "%08u", i), T("twenty bytes a value"),
                                   i % 2 * i, expire_at_ms};
        status = blitzdb_collection_add(db, T(key), type, 1, &element, 0, NULL);
    }
    OK(status);
}

static inline uint64_t length(blitzdb *handle, const char *key) {
    uint64_t count = 0;
    OK(blitzdb_collection_length(handle, T(key), ANY, &count));
    return count;
}

static inline void reopen(void) {
    blitzdb_options options = fixture_options();
    fixture_reopen(&options);
}

#endif
