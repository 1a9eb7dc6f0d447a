/* Truncates a stored declaration at every length, and flips each of its bits. The database must open with its
 * data. A declaration that is still valid must serve queries and follow writes, and the name can be declared
 * again. */
#include "api/db_keyspace.h"
#include "mem_env.h"
#include "operation.h"
#include "things.h"

#define ATTACHMENT "blitzdb.index.ai"

enum { KEYS = 6 };

static unsigned accepted, tried;

/** Checks that the keys with a field and the keys without it add up to all keys. */
static void query_fields(void *db, const blitzdb_index_info *info) {
    for (size_t i = 0; i < info->index->field_count; i++) {
        const blitzdb_column column = {info->index->fields[i].name, .order = 1};
        const blitzdb_filter filters[] = {{BLITZDB_TEST_PRESENT, .field = column.field},
                                          {BLITZDB_TEST_NOT, .parts = filters, .part_count = 1}};
        uint64_t totals[3];
        for (size_t k = 0; k < COUNT(totals); k++) {
            const blitzdb_query query = {sizeof query, "i", k < 2 ? &filters[k] : NULL,
                                         &column,      1,   .total_out = &totals[k]};
            OK(blitzdb_query_execute(db, &query, NULL, NULL));
        }
        expect(totals[0] + totals[1] == totals[2] && totals[2] <= KEYS, "the answers fit together");
    }
    accepted++;
}

/** Writes the attachment directly, because the public call refuses such a name. */
static void attach(blitzdb *db, const void *bytes, size_t size) {
    const struct bzd_record record = {.type = BZD_RECORD_ATTACH,
                                      .key = bzd_slice_of(ATTACHMENT, strlen(ATTACHMENT)),
                                      .value = bzd_slice_of(bytes, size)};
    uint64_t position = 0;
    OK(bzd_lock_all(db));
    OK(bzd_attach(db, &record, &position));
    OK(bzd_unlock_all(db, BLITZDB_OK, position));
}

static void try_declaration(struct schema *schema, const void *bytes, size_t size) {
    struct mem_env *env = mem_env_create(1);
    const blitzdb_options options = {sizeof options, .shard_count = 1, .log_segment_bytes = 4096,
                                     .env = mem_env_table(env)};
    struct writer writer = {{tried++}, .keys = 1000};
    struct model data = {0};
    blitzdb *db;
    OK(blitzdb_open("db", &options, &db));
    for (unsigned i = 0; i < KEYS; i++)
        OK(write_thing(&writer, db, i));
    OK(model_read_database(&data, db));
    attach(db, bytes, size);
    OK(blitzdb_close(db));
    OK(blitzdb_open("db", &options, &db));
    expect(model_matches(&data, db, MEM_ENV_START_MS), "the data are there");
    for (unsigned i = 0; i < KEYS; i++) {
        blitzdb_status status = write_thing(&writer, db, i);
        expect(operation_is_answer(status) || status == BLITZDB_DUPLICATE, "a write");
    }
    OK(blitzdb_index_describe(db, NULL, query_fields, db));
    OK(blitzdb_index_create(db, &schema->index, NULL));
    struct things things = things_read(db, schema, KEYS);
    OK(ask_and_compare(&writer.rng, db, &things, NULL));
    things_free(&things);
    model_deinit(&data);
    OK(blitzdb_close(db));
    expect(mem_env_live_memory(env) == 0, "closing gives all memory back");
    mem_env_destroy(env);
}

/** Damages the declaration of an index with a number, words, a text, a point and a vector. */
static void damage_declaration(blitzdb *db, uint32_t type) {
    struct schema schema = {0};
    void *stored;
    size_t size;
    while (schema.index.type != type || schema.index.field_count != 5 || schema.index.prefix_count != 1 ||
           schema.fields[3].kind != BLITZDB_FIELD_VECTOR || schema.fields[2].kind != BLITZDB_FIELD_POINT)
        schema_init(&schema, "i", schema.seed + 1);
    schema.index.flags = BLITZDB_INDEX_REPLACE;
    OK(blitzdb_index_create(db, &schema.index, NULL));
    OK(blitzdb_attachment_get(db, ATTACHMENT, &stored, &size));
    for (size_t bit = 0; bit < 8 * size; bit++) {
        uint8_t *byte = (uint8_t *)stored + bit / 8, mask = (uint8_t)(1U << bit % 8);
        *byte ^= mask;
        try_declaration(&schema, stored, size);
        *byte ^= mask;
    }
    unsigned before = accepted;
    for (size_t cut = 0; cut < size; cut++)
        try_declaration(&schema, stored, cut);
    expect(accepted == before, "a part of a declaration is none");
    blitzdb_free(db, stored);
}

int main(void) {
    const blitzdb_options options = {sizeof options, .shard_count = 1};
    blitzdb *db;
    mem_env_keep_mappings();
    OK(blitzdb_open(NULL, &options, &db));
    damage_declaration(db, BLITZDB_TYPE_STRING);
    damage_declaration(db, BLITZDB_TYPE_HASH);
    OK(blitzdb_close(db));
    printf("%u of %u were declarations\n", accepted, tried);
    return accepted == 0;
}
