/**
 * @file
 * @brief Retrieval by vectors: finds the passages whose meaning is nearest to a question, among those in one
 * language.
 *
 * A real program gets its vectors from an embedding model, and they have hundreds of dimensions. The three
 * here stand for shipping, payment and accounts.
 */
#include <blitzdb/filters.h>

#include "check.h"

enum { DIMENSIONS = 3 };

struct passage {
    float embedding[DIMENSIONS];
    char language[4];
    char text[64];
};

static const struct passage passages[] = {
    {{0.9f, 0.1f, 0.0f}, "en", "Parcels arrive within three days."},
    {{0.5f, 0.8f, 0.0f}, "en", "Shipping is free above 50 euros."},
    {{0.0f, 0.1f, 0.9f}, "en", "You can reset your password by mail."},
    {{0.9f, 0.2f, 0.0f}, "de", "Pakete kommen in drei Tagen an."},
};

static void create_index(blitzdb *db) {
    /* Without APPROXIMATE the search is exact, but much slower among many vectors. */
    const blitzdb_field fields[] = {
        {BLITZDB_MEMBER(struct passage, embedding), .kind = BLITZDB_FIELD_VECTOR,
         .format = BLITZDB_METRIC_COSINE, .flags = BLITZDB_FIELD_APPROXIMATE},
        {BLITZDB_MEMBER(struct passage, language), .kind = BLITZDB_FIELD_WORD},
    };
    blitzdb_index index = BLITZDB_INDEX_INIT;
    index.name = "passages";
    index.type = BLITZDB_TYPE_STRING;
    index.fields = fields;
    index.field_count = 2;
    check(blitzdb_index_create(db, &index, NULL), "creating the index");
}

static int show(void *out, const blitzdb_row *row) {
    struct passage passage;
    memcpy(&passage, row->columns[1].bytes.data, sizeof passage); /* The bytes need not be aligned. */
    fprintf(out, "%.2f %s\n", row->columns[0].real, passage.text);
    return 0;
}

/** Shows the two nearest passages with their distances. The filter is applied first, so both pass it. */
static void retrieve(blitzdb *db, const float question[DIMENSIONS], const char *language) {
    const blitzdb_filter in_language = blitzdb_filter_equal("language", blitzdb_datum_text(language));
    const blitzdb_column columns[] = {{"embedding", BLITZDB_COLUMN_DISTANCE, 0},
                                      {NULL, BLITZDB_COLUMN_VALUE, 0}};
    blitzdb_query query = BLITZDB_QUERY_INIT;
    query.index = "passages";
    query.filter = &in_language;
    query.near_field = "embedding";
    query.near = (blitzdb_bytes){question, DIMENSIONS * sizeof *question};
    query.nearest = 2;
    query.columns = columns;
    query.column_count = 2;
    check(blitzdb_query_execute(db, &query, show, stdout), "retrieving");
}

int main(void) {
    const float where_is_my_order[DIMENSIONS] = {0.8f, 0.2f, 0.1f};
    blitzdb *db;
    check(blitzdb_open(NULL, NULL, &db), "opening");
    create_index(db);
    for (unsigned i = 0; i < sizeof passages / sizeof *passages; i++) {
        char key[20];
        snprintf(key, sizeof key, "passage:%u", i);
        check(blitzdb_set(db, key, strlen(key), &passages[i], sizeof passages[i]), "storing a passage");
    }
    retrieve(db, where_is_my_order, "en");
    check(blitzdb_close(db), "closing");
    return 0;
}
