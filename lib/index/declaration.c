#include "index/declaration.h"

#include "base/alloc.h"
#include "base/error.h"

static const char stem[] = BZD_DECLARATION_STEM;

enum {
    VERSION_MAX = 2,
    STEM_SIZE = sizeof stem - 1,
    PREFIXES_MAX = 1024,
    TEXT_MAX = 65535,
    NOTE_MAX = 1 << 20,
    INDEX_FLAGS = BLITZDB_INDEX_BACKGROUND | BLITZDB_INDEX_REPLACE | BLITZDB_INDEX_SKIP_EXISTING,
    COMMON_FLAGS = BLITZDB_FIELD_UNIQUE | BLITZDB_FIELD_IGNORE_CASE | BLITZDB_FIELD_UNSORTED,
    COMPONENT_FLAGS = BLITZDB_FIELD_FLOAT16 | BLITZDB_FIELD_BFLOAT16 | BLITZDB_FIELD_FLOAT64,
};
static constexpr int WEIGHT_MAX = 1000000000;

static bool is_name(const char *text) {
    return text != NULL && text[0] != '\0' && strlen(text) <= TEXT_MAX;
}

static bool are_bytes(blitzdb_bytes bytes, size_t most) {
    return bytes.size <= (bytes.data != NULL ? most : 0);
}

static bool has_its_size(const blitzdb_field *field) {
    uint32_t size = field->size;
    if (size == 0 || (uint64_t)field->offset + size > BLITZDB_SIZE_MAX)
        return false;
    if (field->kind == BLITZDB_FIELD_NUMBER)
        return size == 8 || size == 4 || (size <= 2 && field->format != BLITZDB_NUMBER_FLOATING);
    if (field->kind == BLITZDB_FIELD_POINT)
        return size == 2 * sizeof(double);
    return field->kind != BLITZDB_FIELD_VECTOR || size % bzd_declaration_component_size(field) == 0;
}

static bool has_known_flags(const blitzdb_field *field) {
    static const uint16_t flags_of_kind[] = {
        [BLITZDB_FIELD_WORD] = BLITZDB_FIELD_INDEX_EMPTY,
        [BLITZDB_FIELD_TEXT] = BLITZDB_FIELD_INDEX_EMPTY | BLITZDB_FIELD_NO_STEM,
        [BLITZDB_FIELD_VECTOR] = BLITZDB_FIELD_APPROXIMATE | COMPONENT_FLAGS};
    const uint32_t component = field->flags & COMPONENT_FLAGS;
    return (field->flags & ~(uint32_t)(COMMON_FLAGS | flags_of_kind[field->kind])) == 0 &&
           (component & (component - 1)) == 0;
}

static double weight_of(const blitzdb_index *index, const blitzdb_field *field) {
    return index->weights != NULL ? index->weights[field - index->fields] : 1;
}

static const char *check_unique(const blitzdb_index *index, const blitzdb_field *field) {
    if (field->kind > BLITZDB_FIELD_NUMBER || (field->flags & BLITZDB_FIELD_UNSORTED) != 0 ||
        (index->flags & BLITZDB_INDEX_BACKGROUND) != 0)
        return "only a sorted word or number can be unique, and not in the background";
    if (index->type == BLITZDB_TYPE_JSON || index->filter != NULL ||
        (index->flags & BLITZDB_INDEX_SKIP_EXISTING) != 0)
        return "a field cannot be unique in an index on JSON, with a filter or with SKIP_EXISTING";
    return NULL;
}

/** Returns what is wrong with a field, or NULL. */
static const char *check_field(const blitzdb_index *index, const blitzdb_field *field) {
    bool is_vector = field->kind == BLITZDB_FIELD_VECTOR, is_placed = index->type == BLITZDB_TYPE_STRING;
    if (!is_name(field->name) || (field->source != NULL && !is_name(field->source)))
        return "name or source is empty or too long";
    for (const blitzdb_field *other = index->fields; other < field; other++)
        if (strcmp(other->name, field->name) == 0)
            return "another field has this name";
    if (field->kind == 0 || field->kind > BLITZDB_FIELD_VECTOR || !has_known_flags(field) ||
        field->separator > UINT8_MAX)
        return "unknown kind, flag or separator";
    if (is_vector ? field->format - 1 >= BLITZDB_METRIC_COSINE
                  : is_placed && field->kind == BLITZDB_FIELD_NUMBER &&
                        field->format - 1 >= BLITZDB_NUMBER_FLOATING)
        return is_vector ? "set format to BLITZDB_METRIC_L2, _INNER or _COSINE"
                         : "set format to BLITZDB_NUMBER_SIGNED, _UNSIGNED or _FLOATING";
    if ((is_placed || is_vector) && !has_its_size(field))
        return "impossible size or offset";
    if (!(weight_of(index, field) >= 0 && weight_of(index, field) <= WEIGHT_MAX))
        return "the weight must be between 0 and 1e9";
    return (field->flags & BLITZDB_FIELD_UNIQUE) != 0 ? check_unique(index, field) : NULL;
}

static const char *check_index(const blitzdb_index *index) {
    if (!is_name(index->name))
        return "a name of 1 to 65535 bytes";
    if (index->type != BLITZDB_TYPE_STRING && index->type != BLITZDB_TYPE_HASH &&
        index->type != BLITZDB_TYPE_JSON)
        return "the type string, hash or JSON";
    if (index->flags > INDEX_FLAGS)
        return "known flags";
    if ((index->language != NULL && !is_name(index->language)) ||
        (index->filter != NULL && !is_name(index->filter)))
        return "NULL or 1 to 65535 bytes as its language and its filter";
    if (index->fields == NULL || index->field_count - 1 >= BLITZDB_INDEX_FIELDS_MAX)
        return "1 to 64 fields";
    for (size_t i = 0; i < index->prefix_count; i++)
        if (index->prefixes == NULL || index->prefix_count > PREFIXES_MAX ||
            !are_bytes(index->prefixes[i], TEXT_MAX))
            return "at most 1024 prefixes of at most 65535 bytes";
    return are_bytes(index->note, NOTE_MAX) ? NULL : "a note of at most 1 MiB";
}

__attribute__((cold)) blitzdb_status bzd_declaration_check(const blitzdb_index *index, blitzdb_error *error) {
    const char *problem = check_index(index);
    if (problem != NULL)
        return bzd_error_set(error, BLITZDB_INVALID, 0, "an index needs %s", problem);
    for (size_t i = 0; i < index->field_count; i++) {
        const blitzdb_field *field = &index->fields[i];
        problem = check_field(index, field);
        if (problem != NULL)
            return bzd_error_set(error, BLITZDB_INVALID, 0, "field %zu '%.64s': %s", i,
                                 field->name != NULL ? field->name : "", problem);
    }
    return BLITZDB_OK;
}

struct writer {
    struct bzd_buffer bytes;
    bool has_failed;
};

static void put(struct writer *writer, const void *data, size_t size) {
    writer->has_failed |= bzd_buffer_append(&writer->bytes, data, size) != BLITZDB_OK;
}

static void put_number(struct writer *writer, uint64_t number) {
    uint8_t room[BZD_VARINT_MAX];
    put(writer, room, (size_t)(bzd_put_varint(room, number) - room));
}

static void put_bytes(struct writer *writer, blitzdb_bytes bytes) {
    put_number(writer, bytes.size);
    put(writer, bytes.data, bytes.size);
}

static void put_text(struct writer *writer, const char *text) {
    put_bytes(writer, (blitzdb_bytes){text, text != NULL ? strlen(text) + 1 : 0});
}

static bool has_weights(const blitzdb_index *index) {
    for (size_t i = 0; i < index->field_count; i++)
        if (weight_of(index, &index->fields[i]) != 1)
            return true;
    return false;
}

static bool needs_version_2(const blitzdb_index *index) {
    for (size_t i = 0; i < index->field_count; i++)
        if (index->fields[i].flags > COMMON_FLAGS)
            return true;
    return index->type == BLITZDB_TYPE_JSON || (index->flags & BLITZDB_INDEX_SKIP_EXISTING) != 0 ||
           index->language != NULL || index->filter != NULL || has_weights(index);
}

static void put_extension(struct writer *writer, const blitzdb_index *index) {
    const size_t weight_count = has_weights(index) ? index->field_count : 0;
    put_number(writer, index->flags & BLITZDB_INDEX_SKIP_EXISTING);
    put_text(writer, index->language);
    put_text(writer, index->filter);
    put_number(writer, weight_count * sizeof(double));
    for (size_t i = 0; i < weight_count; i++) {
        uint8_t bytes[sizeof(double)];
        (void)bzd_put_u64(bytes, bzd_bits_of_double(index->weights[i]));
        put(writer, bytes, sizeof bytes);
    }
}

static void encode(struct writer *writer, const blitzdb_index *index, unsigned keyspace) {
    const bool is_extended = keyspace >= BZD_NARROW_KEYSPACES || needs_version_2(index);
    put_number(writer, is_extended ? 2 : 1);
    put_number(writer, index->type);
    put_number(writer, index->prefix_count);
    put_number(writer, index->field_count);
    put_bytes(writer, index->note);
    for (size_t i = 0; i < index->prefix_count; i++)
        put_bytes(writer, index->prefixes[i]);
    for (const blitzdb_field *field = index->fields; field < index->fields + index->field_count; field++) {
        const uint32_t numbers[] = {field->kind, field->format, field->offset,
                                    field->size, field->flags,  field->separator};
        put_text(writer, field->name);
        put_text(writer, field->source);
        for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
            put_number(writer, numbers[i]);
    }
    if (is_extended)
        put_extension(writer, index);
}

blitzdb_status bzd_declaration_copy(const blitzdb_env *env, const blitzdb_index *index, unsigned keyspace,
                                    struct bzd_declaration **declaration_out) {
    struct writer writer = {.bytes.env = env};
    blitzdb_status status = BLITZDB_NO_MEMORY;
    put(&writer, stem, STEM_SIZE);
    put_number(&writer, 'a' + keyspace);
    put(&writer, index->name, strlen(index->name));
    size_t name_size = writer.bytes.size;
    encode(&writer, index, keyspace);
    if (!writer.has_failed) {
        const struct bzd_record record = {
            .key = {writer.bytes.data, name_size},
            .value = {writer.bytes.data + name_size, writer.bytes.size - name_size}};
        status = bzd_declaration_decode(env, &record, declaration_out);
    }
    bzd_buffer_deinit(&writer.bytes);
    return status;
}

static uint32_t take_number(struct bzd_cursor *cursor) {
    uint64_t number = bzd_cursor_varint(cursor);
    cursor->failed |= number > UINT32_MAX;
    return (uint32_t)number;
}

static blitzdb_bytes take_bytes(struct bzd_cursor *cursor) {
    struct bzd_slice bytes = bzd_cursor_sized(cursor, NOTE_MAX);
    return (blitzdb_bytes){bytes.data, bytes.size};
}

static const char *take_text(struct bzd_cursor *cursor) {
    blitzdb_bytes bytes = take_bytes(cursor);
    if (bytes.size == 0)
        return NULL;
    cursor->failed |= ((const char *)bytes.data)[bytes.size - 1] != '\0';
    return bytes.data;
}

static void take_field(struct bzd_cursor *cursor, blitzdb_field *field) {
    field->name = take_text(cursor);
    field->source = take_text(cursor);
    field->kind = take_number(cursor);
    field->format = take_number(cursor);
    field->offset = take_number(cursor);
    field->size = take_number(cursor);
    field->flags = take_number(cursor);
    field->separator = take_number(cursor);
}

static void take_extension(struct bzd_cursor *cursor, struct bzd_declaration *made, double *weights) {
    const uint32_t flags = take_number(cursor);
    made->skips_existing = flags != 0;
    made->index.language = take_text(cursor);
    made->index.filter = take_text(cursor);
    const blitzdb_bytes bytes = take_bytes(cursor);
    cursor->failed |= (flags != 0 && flags != BLITZDB_INDEX_SKIP_EXISTING) ||
                      (bytes.size != 0 && bytes.size != made->index.field_count * sizeof *weights);
    if (cursor->failed || bytes.size == 0)
        return;
    for (size_t i = 0; i < made->index.field_count; i++)
        weights[i] = bzd_double_of_bits(bzd_load_u64((const uint8_t *)bytes.data + i * sizeof *weights));
    made->index.weights = weights;
}

/**
 * Copies a record to the space after the arrays of a declaration, and decodes the record's value from
 * `offset` on. Returns false if the record is malformed.
 */
static bool take_rest(struct bzd_declaration *made, const struct bzd_record *record, size_t offset) {
    blitzdb_index *index = &made->index;
    double *weights = (void *)(made->fields + index->field_count);
    blitzdb_bytes *prefixes = (void *)(weights + index->field_count);
    char *value = memcpy(prefixes + index->prefix_count, record->value.data, record->value.size);
    char *name = memcpy(value + record->value.size, record->key.data, record->key.size);
    struct bzd_cursor cursor = bzd_cursor_over(bzd_slice_of(value + offset, record->value.size - offset));
    made->record = (struct bzd_record){
        .type = BZD_RECORD_ATTACH, .key = {name, record->key.size}, .value = {value, record->value.size}};
    struct bzd_cursor in_name = bzd_cursor_over(bzd_slice_of(name + STEM_SIZE, record->key.size - STEM_SIZE));
    made->keyspace = take_number(&in_name) - 'a';
    index->name = name + record->key.size - bzd_cursor_left(&in_name);
    index->fields = made->fields;
    index->prefixes = prefixes;
    index->note = take_bytes(&cursor);
    for (size_t i = 0; i < index->prefix_count; i++)
        prefixes[i] = take_bytes(&cursor);
    for (size_t i = 0; i < index->field_count; i++)
        take_field(&cursor, &made->fields[i]);
    if (bzd_record_is_extended_declaration(record))
        take_extension(&cursor, made, weights);
    return !cursor.failed && !in_name.failed && bzd_cursor_left(&cursor) == 0 &&
           made->keyspace < BLITZDB_KEYSPACES_MAX && strlen(name) == record->key.size;
}

__attribute__((cold)) blitzdb_status bzd_declaration_decode(const blitzdb_env *env,
                                                            const struct bzd_record *record,
                                                            struct bzd_declaration **declaration_out) {
    struct bzd_cursor cursor = bzd_cursor_over(record->value);
    blitzdb_index index = BLITZDB_INDEX_INIT;
    uint32_t version = take_number(&cursor);
    index.type = take_number(&cursor);
    index.prefix_count = take_number(&cursor);
    index.field_count = take_number(&cursor);
    if (!bzd_declaration_has_name(record->key) || cursor.failed || version - 1 >= VERSION_MAX ||
        index.prefix_count > PREFIXES_MAX || index.field_count > BLITZDB_INDEX_FIELDS_MAX)
        return BLITZDB_INVALID;
    size_t arrays = index.field_count * (sizeof(blitzdb_field) + sizeof(double)) +
                    index.prefix_count * sizeof(blitzdb_bytes);
    struct bzd_declaration *made =
        bzd_alloc_zeroed(env, sizeof *made + arrays + record->value.size + record->key.size + 1);
    if (made == NULL)
        return BLITZDB_NO_MEMORY;
    made->index = index;
    if (!take_rest(made, record, record->value.size - bzd_cursor_left(&cursor)) ||
        bzd_declaration_check(&made->index, NULL) != BLITZDB_OK) {
        bzd_free(env, made);
        return BLITZDB_INVALID;
    }
    *declaration_out = made;
    return BLITZDB_OK;
}

bool bzd_declaration_has_key(const struct bzd_declaration *declaration, struct bzd_slice key) {
    const blitzdb_index *declared = &declaration->index;
    for (size_t i = 0; i < declared->prefix_count; i++) {
        const blitzdb_bytes *prefix = &declared->prefixes[i];
        if (prefix->size == 0 ||
            (prefix->size <= key.size && memcmp(prefix->data, key.data, prefix->size) == 0))
            return true;
    }
    return declared->prefix_count == 0;
}
