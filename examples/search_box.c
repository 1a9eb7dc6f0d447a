/**
 * @file
 * @brief A search box over JSON documents. The best matches come first, a word may be incomplete, and a
 * typing error is forgiven.
 */
#include <blitzdb/filters.h>
#include <blitzdb/json.h>

#include "check.h"

enum { WORDS_MAX = 8, FILTERS_PER_WORD = 4 };

static const char *const books[] = {
    "{\"title\": \"The Night Garden\", \"summary\": \"A gardener finds a door in the hedge.\"}",
    "{\"title\": \"Winter Soups\", \"summary\": \"Forty recipes from a kitchen garden.\"}",
    "{\"title\": \"Night Trains\", \"summary\": \"Across Europe in winter.\"}",
};

static void create_index(blitzdb *db) {
    const blitzdb_field fields[] = {
        {"title", BLITZDB_FIELD_TEXT, .source = "$.title"},
        {"summary", BLITZDB_FIELD_TEXT, .source = "$.summary"},
    };
    const double weights[] = {3, 1}; /* A word in the title counts three times. */
    blitzdb_index index = BLITZDB_INDEX_INIT;
    index.name = "books";
    index.type = BLITZDB_TYPE_JSON;
    index.fields = fields;
    index.field_count = 2;
    index.weights = weights;
    check(blitzdb_index_create(db, &index, NULL), "creating the index");
}

/** Returns a filter for one typed word. In either field, a word may begin with it or differ by one letter. */
static blitzdb_filter filter_for(blitzdb_datum word, blitzdb_filter parts[FILTERS_PER_WORD]) {
    const blitzdb_datum one_edit = blitzdb_datum_integer(1);
    parts[0] = (blitzdb_filter){BLITZDB_TEST_PREFIX, .field = "title", .value = word};
    parts[1] = (blitzdb_filter){BLITZDB_TEST_PREFIX, .field = "summary", .value = word};
    parts[2] = (blitzdb_filter){BLITZDB_TEST_FUZZY, .field = "title", .value = word, .upper = one_edit};
    parts[3] = (blitzdb_filter){BLITZDB_TEST_FUZZY, .field = "summary", .value = word, .upper = one_edit};
    return blitzdb_filter_of(BLITZDB_TEST_OR, parts, FILTERS_PER_WORD);
}

static int show(void *out, const blitzdb_row *row) {
    const blitzdb_bytes title = row->columns[0].bytes, summary = row->columns[1].bytes;
    fprintf(out, "  %.*s: %.*s\n", (int)title.size, (const char *)title.data, (int)summary.size,
            (const char *)summary.data);
    return 0;
}

/** Shows the ten best books that have all the typed words. The words are values, so no input is read as
 * syntax. */
static void search(blitzdb *db, const char *typed) {
    blitzdb_filter words[WORDS_MAX], parts[WORDS_MAX][FILTERS_PER_WORD];
    size_t count = 0;
    for (const char *at = typed + strspn(typed, " "); *at != 0 && count < WORDS_MAX; count++) {
        const size_t size = strcspn(at, " ");
        words[count] = filter_for(blitzdb_datum_bytes(at, size), parts[count]);
        at += size + strspn(at + size, " ");
    }
    const blitzdb_filter all = blitzdb_filter_of(BLITZDB_TEST_AND, words, count);
    const blitzdb_column columns[] = {{"title", BLITZDB_COLUMN_HIGHLIGHT, 0},
                                      {"summary", BLITZDB_COLUMN_HIGHLIGHT, 0}};
    blitzdb_query query = BLITZDB_QUERY_INIT;
    query.index = "books";
    query.filter = &all;
    query.flags = BLITZDB_QUERY_RANKED;
    query.limit = 10;
    query.columns = columns;
    query.column_count = 2;
    query.highlight[0] = (blitzdb_bytes){"<", 1};
    query.highlight[1] = (blitzdb_bytes){">", 1};
    printf("%s\n", typed);
    check(blitzdb_query_execute(db, &query, show, stdout), "searching");
}

int main(void) {
    blitzdb *db;
    check(blitzdb_open(NULL, NULL, &db), "opening");
    create_index(db);
    for (unsigned i = 0; i < sizeof books / sizeof *books; i++) {
        char key[20];
        snprintf(key, sizeof key, "book:%u", i);
        check(blitzdb_json_set(db, key, strlen(key), "$", books[i], strlen(books[i]), NULL),
              "storing a book");
    }
    search(db, "gard");
    search(db, "nigt winter");
    check(blitzdb_close(db), "closing");
    return 0;
}
