/* Every way to change a thing. A writer in the same state makes the same calls on equal databases. */
#include "things.h"

enum { PADDING = 1100, HUGE_SIZE = 700000 };

static blitzdb_key random_key(struct writer *writer, char name[KEY_MAX]) {
    size_t size = thing_key((unsigned)rng_below(&writer->rng, writer->keys), name);
    return (blitzdb_key){name, size, one_in(&writer->rng, 4)};
}

static int64_t random_expiry(struct writer *writer, unsigned rarity) {
    return writer->now_ms != 0 && one_in(&writer->rng, rarity)
               ? writer->now_ms + (int64_t)rng_below(&writer->rng, 40)
               : 0;
}

static struct rng source_of_value(struct writer *writer) {
    return (struct rng){rng_below(&writer->rng, writer->variety ? writer->variety : UINT64_MAX)};
}

/** Returns a struct that is valid until the next call. Some are truncated, and some have extra bytes. */
static blitzdb_bytes random_struct(struct writer *writer) {
    struct rng *rng = &writer->rng, source = source_of_value(writer);
    static char bytes[HUGE_SIZE];
    for (const blitzdb_field *field = thing_fields; field < thing_fields + FIELDS; field++) {
        char value[VALUE_MAX];
        memset(value, 'a' + (int)rng_below(rng, 2), sizeof value); /* what follows the zero does not count */
        value[random_value(&source, field, BLITZDB_TYPE_STRING, value)] = 0;
        memcpy(bytes + field->offset, value, field->size);
    }
    if (one_in(rng, 8))
        return (blitzdb_bytes){bytes, one_in(rng, 400) ? HUGE_SIZE : rng_below(rng, 2 * THING_SIZE)};
    return (blitzdb_bytes){bytes, writer->struct_size ? writer->struct_size : THING_SIZE};
}

static blitzdb_element random_field(struct writer *writer, size_t i, char value[VALUE_MAX]) {
    const blitzdb_field *field = &thing_fields[i];
    struct rng source = source_of_value(writer);
    size_t size = random_value(&source, field, BLITZDB_TYPE_HASH, value);
    return (blitzdb_element){field->source, strlen(field->source), value, size, 0, random_expiry(writer, 30)};
}

/** Some hashes get so many other fields that they become trees. */
static blitzdb_status add_fields(struct writer *writer, blitzdb *db, blitzdb_key key) {
    static blitzdb_element fields[FIELDS + PADDING];
    static uint32_t names[COUNT(fields)];
    char values[FIELDS][VALUE_MAX];
    uint32_t count = 0;
    for (size_t i = 0; i < FIELDS; i++)
        if (!one_in(&writer->rng, 6))
            fields[count++] = random_field(writer, i, values[i]);
    if (one_in(&writer->rng, 4 + writer->keys / 4))
        for (uint32_t end = one_in(&writer->rng, 20) ? PADDING : PADDING / 8; count < end; count++) {
            names[count] = count;
            fields[count] = (blitzdb_element){&names[count], sizeof *names, "of no index", .value_size = 11};
        }
    return blitzdb_collection_add(db, key.data, key.size, BLITZDB_TYPE_HASH, count, fields, 0, NULL);
}

static blitzdb_status edit_hash(struct writer *writer, blitzdb *db, blitzdb_key key) {
    char value[VALUE_MAX];
    size_t i = rng_below(&writer->rng, FIELDS);
    blitzdb_element field = random_field(writer, i, value);
    switch (rng_below(&writer->rng, 8)) {
    case 0:
        return blitzdb_hash_del(db, key.data, key.size, field.data, field.size);
    case 1:
        return blitzdb_hash_increment(db, key.data, key.size, field.data, field.size, 1, NULL);
    case 2:
        return blitzdb_hash_expire_at(db, key.data, key.size, 1, &field, random_expiry(writer, 1), 0, NULL,
                                      NULL);
    case 3:
        return blitzdb_collection_add(db, key.data, key.size, BLITZDB_TYPE_HASH, 1, &field,
                                      BLITZDB_KEEP_EXPIRY, NULL);
    case 4:
    case 5:
        return add_fields(writer, db, key);
    default:
        return blitzdb_hash_set(db, key.data, key.size, field.data, field.size, value, field.value_size);
    }
}

static blitzdb_status set_struct(struct writer *writer, blitzdb *db, blitzdb_key key) {
    blitzdb_bytes value = random_struct(writer);
    blitzdb_set_options options = {sizeof options, .expire_at_ms = random_expiry(writer, 3)};
    options.keep_ttl = options.expire_at_ms == 0;
    return one_in(&writer->rng, 2)
               ? blitzdb_set(db, key.data, key.size, value.data, value.size)
               : blitzdb_set_with(db, key.data, key.size, value.data, value.size, &options);
}

/** Changes one field and keeps the others, or appends what a short struct lacks. */
static blitzdb_status edit_struct(struct writer *writer, blitzdb *db, blitzdb_key key) {
    struct rng *rng = &writer->rng;
    const char *other = random_struct(writer).data;
    const blitzdb_field *field = &ONE_OF(rng, thing_fields);
    char value[2 * THING_SIZE];
    size_t size = 0;
    blitzdb_status status = blitzdb_get(db, key.data, key.size, value, sizeof value, &size);
    bool would_mix_floats = size > thing_fields[FIELDS - 2].offset && size < THING_SIZE;
    if (!would_mix_floats && (status != BLITZDB_OK || one_in(rng, 2)))
        return blitzdb_append(db, key.data, key.size, other + size % THING_SIZE,
                              one_in(rng, 2) ? 2 : THING_SIZE - size % THING_SIZE, NULL);
    memcpy(value + field->offset, other + field->offset, field->size);
    return blitzdb_set(db, key.data, key.size, value, size);
}

static blitzdb_status store_hash(struct writer *writer, blitzdb *db, blitzdb_key key) {
    blitzdb_value *value = NULL;
    blitzdb_status status = blitzdb_value_create(db, &value);
    if (status == BLITZDB_OK)
        status = add_fields(writer, blitzdb_value_handle(value), key);
    if (status == BLITZDB_OK)
        status = blitzdb_value_store(db, key.data, key.size, value, random_expiry(writer, 4),
                                     BLITZDB_COPY_REPLACE);
    blitzdb_value_destroy(value);
    return status;
}

static blitzdb_status add_to_batch(struct writer *writer, blitzdb_batch *batch, blitzdb_key key) {
    blitzdb_bytes value = random_struct(writer);
    blitzdb *db;
    OK(blitzdb_batch_select(batch, key.keyspace));
    OK(blitzdb_batch_handle(batch, &db));
    switch (rng_below(&writer->rng, 8)) {
    case 0:
        return blitzdb_batch_del(batch, key.data, key.size);
    case 1:
        return blitzdb_batch_expire_at(batch, key.data, key.size, random_expiry(writer, 1));
    case 2:
        return blitzdb_batch_check_present(batch, key.data, key.size);
    case 3:
    case 4:
    case 5:
        return edit_hash(writer, db, key);
    default:
        return blitzdb_batch_set(batch, key.data, key.size, value.data, value.size, NULL);
    }
}

static blitzdb_status write_batch(struct writer *writer, blitzdb *db, const blitzdb_key keys[3]) {
    blitzdb_batch *batch = NULL;
    blitzdb_status status = blitzdb_batch_create(db, &batch);
    for (uint64_t left = 1 + rng_below(&writer->rng, 4); left > 0 && status == BLITZDB_OK; left--)
        status = add_to_batch(writer, batch, keys[rng_below(&writer->rng, 3)]);
    if (status == BLITZDB_OK)
        status = blitzdb_batch_commit(batch, 0, NULL);
    blitzdb_batch_destroy(batch);
    return status;
}

static blitzdb_status write_transaction(struct writer *writer, blitzdb *db, const blitzdb_key keys[3]) {
    blitzdb_txn *txn = NULL;
    blitzdb_status status = blitzdb_txn_begin(db, keys, 3, &txn);
    for (uint64_t left = 1 + rng_below(&writer->rng, 4); left > 0 && status == BLITZDB_OK; left--) {
        size_t i = rng_below(&writer->rng, 3);
        blitzdb_bytes value = random_struct(writer);
        OK(blitzdb_txn_handle(txn, keys[i].keyspace, &db));
        status = one_in(&writer->rng, 2) ? edit_hash(writer, db, keys[i])
                 : one_in(&writer->rng, 4)
                     ? blitzdb_txn_del(txn, i)
                     : blitzdb_txn_set(txn, i, value.data, value.size, random_expiry(writer, 4));
    }
    if (status == BLITZDB_OK && !one_in(&writer->rng, 6))
        return blitzdb_txn_commit(txn, 0);
    blitzdb_txn_abort(txn);
    return status;
}

blitzdb_status write_thing(struct writer *writer, blitzdb *db, unsigned number) {
    char name[KEY_MAX];
    blitzdb_key key = {name, thing_key(number, name), 0};
    return (one_in(&writer->rng, 2) ? set_struct : add_fields)(writer, db, key);
}

static blitzdb_status write_keys(struct writer *writer, blitzdb *db, const blitzdb_key keys[3]) {
    blitzdb_key key = keys[0];
    switch (rng_below(&writer->rng, 20)) {
    case 0:
        return blitzdb_del(db, key.data, key.size);
    case 1:
        return writer->now_ms == 0 || one_in(&writer->rng, 3)
                   ? blitzdb_persist(db, key.data, key.size)
                   : blitzdb_expire_at(db, key.data, key.size, random_expiry(writer, 1), 0);
    case 2:
        return one_in(&writer->rng, 3) ? blitzdb_list_push(db, key.data, key.size, BLITZDB_LIST_TAIL, "x", 1)
                                       : blitzdb_set(db, key.data, key.size, "98", 2);
    case 3:
        return one_in(&writer->rng, 4) ? blitzdb_increment_double(db, key.data, key.size, 1, NULL)
                                       : blitzdb_increment(db, key.data, key.size, 1, NULL);
    case 4:
    case 5:
        return blitzdb_copy(db, &key, &keys[1], (unsigned)rng_below(&writer->rng, 4));
    case 6:
    case 7:
        return store_hash(writer, db, key);
    case 8:
    case 9:
        return write_batch(writer, db, keys);
    case 10:
        return write_transaction(writer, db, keys);
    case 11:
        return set_struct(writer, db, key);
    case 12:
    case 13:
        return edit_struct(writer, db, key);
    default:
        return edit_hash(writer, db, key);
    }
}

blitzdb_status write_atom(struct writer *writer, blitzdb *const spaces[SPACES]) {
    char names[3][KEY_MAX];
    blitzdb_key keys[3];
    for (size_t i = 0; i < 3; i++)
        keys[i] = random_key(writer, names[i]);
    return write_keys(writer, spaces[keys->keyspace], keys);
}

blitzdb_status write_section(struct writer *writer, blitzdb *db, unsigned atoms, void (*meanwhile)(void)) {
    char names[3][KEY_MAX];
    blitzdb_key keys[5]; /* three keys, at any of which an atomic write can begin */
    for (size_t i = 0; i < COUNT(keys); i++)
        keys[i] = i < 3 ? random_key(writer, names[i]) : keys[i - 3];
    blitzdb_section_options options = {sizeof options, keys, 3, .whole = one_in(&writer->rng, 4)};
    blitzdb_section *section;
    bool is_optimistic = !one_in(&writer->rng, 3);
    blitzdb_status status =
        (is_optimistic ? blitzdb_section_begin_optimistic : blitzdb_section_begin)(db, &options, &section);
    if (status != BLITZDB_OK)
        return status;
    while (atoms-- > 0 && (status = blitzdb_section_add_keys(section, keys, 3)) == BLITZDB_OK) {
        const blitzdb_key *first = &keys[rng_below(&writer->rng, 3)];
        OK(blitzdb_section_handle(section, first->keyspace, &db));
        status = write_keys(writer, db, first);
        if (is_optimistic && writer->may_pause && one_in(&writer->rng, 3) &&
            blitzdb_section_pause(section) == BLITZDB_OK && meanwhile != NULL)
            meanwhile();
    }
    if (is_optimistic && one_in(&writer->rng, 2) && blitzdb_section_rollback(section) == BLITZDB_OK)
        return status;
    blitzdb_status ended = blitzdb_section_end(section, 0);
    return ended == BLITZDB_OK ? status : ended;
}
