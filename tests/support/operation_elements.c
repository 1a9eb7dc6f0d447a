/** Applies the steps on collections to a database. */
#include <string.h>

#include "expect.h"
#include "operation.h"

struct operation operation_elements(enum step_kind kind, uint32_t type, unsigned first, unsigned count) {
    const char key[] = {operation_initial(type), '0', '\0'};
    struct operation operation = operation_single(kind, 0, key, "5");
    struct step *step = &operation.steps[0];
    step->type = type;
    step->first = first;
    step->count = count;
    step->number = 7;
    (void)snprintf(step->other, sizeof step->other, "%c1", key[0]);
    return operation;
}

struct operation operation_large(enum step_kind kind, uint32_t type) {
    return operation_elements(kind, type, 5500, 4);
}

struct operation operation_each_type(enum operation_kind kind, enum step_kind step, unsigned first,
                                     unsigned count) {
    struct operation operation = {.kind = kind, .step_count = OPERATION_TYPES};
    for (unsigned i = 0; i < OPERATION_TYPES; i++)
        operation.steps[i] = operation_elements(step, BLITZDB_TYPE_HASH + i, first, count).steps[0];
    return operation;
}

struct operation operation_queue(enum operation_kind kind) {
    static const enum step_kind steps[] = {STEP_ADD, STEP_GROUP, STEP_ADD, STEP_DELIVER};
    struct operation operation = {.kind = kind, .step_count = 4};
    for (unsigned i = 0; i < 4; i++)
        operation.steps[i] = operation_elements(steps[i], BLITZDB_TYPE_STREAM, i, 1).steps[0];
    return operation;
}

struct operation operation_document(enum operation_kind kind) {
    static const enum step_kind steps[] = {STEP_RAISE, STEP_ADD, STEP_PUSH};
    struct operation operation = operation_elements(STEP_SET_ROOT, BLITZDB_TYPE_JSON, 1000, 8);
    operation.kind = kind;
    for (unsigned i = 0; i < 3; i++)
        operation.steps[operation.step_count++] =
            operation_elements(steps[i], BLITZDB_TYPE_JSON, i, 2).steps[0];
    return operation;
}

struct operation operation_moves(unsigned size) {
    static const enum step_kind steps[] = {STEP_MOVE, STEP_PUSH, STEP_MOVE, STEP_MOVE};
    struct operation operation = {.kind = OPERATION_SECTION, .step_count = 4};
    for (unsigned i = 0; i < 4; i++)
        operation.steps[i] = operation_elements(steps[i], BLITZDB_TYPE_LIST, size, 2).steps[0];
    strcpy(operation.steps[3].key, "l1");
    return operation;
}

blitzdb_element *step_elements(const struct step *step) {
    size_t room = OPERATION_TEXT_MAX + step->first + step->count;
    size_t text_size = strlen(step->text);
    size_t value_size = step->value_size > text_size ? step->value_size : text_size;
    blitzdb_element *elements = calloc(1, step->count * (sizeof *elements + room) + value_size);
    expect(elements != NULL, "memory for elements");
    char *value = (char *)(elements + step->count) + step->count * room;
    memset(value, '.', value_size);
    memcpy(value, step->text, text_size);
    for (unsigned i = 0; i < step->count; i++) {
        char *name = (char *)(elements + step->count) + i * room;
        unsigned number = step->first + i;
        size_t digits = (size_t)snprintf(name, room, "%u", number);
        elements[i] = (blitzdb_element){.data = name, .size = number < OPERATION_LONG ? digits : number};
        memset(name + digits, '.', elements[i].size - digits);
        if (step->type == BLITZDB_TYPE_SORTED_SET)
            elements[i].score = (double)(step->number + i % 3) / 4;
        if (step->type == BLITZDB_TYPE_HASH || step->type == BLITZDB_TYPE_STREAM) {
            elements[i].value = value;
            elements[i].value_size = value_size;
            elements[i].expire_at_ms = step->expire_at_ms;
        }
    }
    return elements;
}

static blitzdb_status store(blitzdb *db, const struct step *step, const blitzdb_element *elements) {
    blitzdb_value *value = NULL;
    blitzdb_status status = blitzdb_value_create(db, &value);
    if (status == BLITZDB_OK && step->type == BLITZDB_TYPE_STREAM)
        status = step_fill_stream(blitzdb_value_handle(value), step, elements);
    else if (status == BLITZDB_OK && step->type == BLITZDB_TYPE_JSON)
        status = step_run_json(blitzdb_value_handle(value), step, elements);
    else if (status == BLITZDB_OK)
        status = blitzdb_collection_add(blitzdb_value_handle(value), NULL, 0, step->type, step->count,
                                        elements, 0, NULL);
    if (status == BLITZDB_OK)
        status = blitzdb_value_store(db, step->key, strlen(step->key), value, step->expire_at_ms,
                                     BLITZDB_COPY_REPLACE);
    blitzdb_value_destroy(value);
    return status;
}

static blitzdb_status run_on_two(blitzdb *db, const struct step *step, const blitzdb_element *first) {
    const blitzdb_key keys[] = {step_key(step), step_other(step)};
    const blitzdb_combine_options options = {
        .struct_size = sizeof options, .type = step->type, .target = &keys[1]};
    if (step->kind == STEP_UNITE)
        return blitzdb_combine(db, 2, keys, &options, NULL, NULL, NULL);
    if (step->kind != STEP_MOVE)
        return blitzdb_copy(db, &keys[0], &keys[1],
                            BLITZDB_COPY_REPLACE | (step->kind == STEP_RENAME ? BLITZDB_COPY_MOVE : 0));
    if (step->type == BLITZDB_TYPE_SET)
        return blitzdb_set_move(db, step->key, keys[0].size, step->other, keys[1].size, first->data,
                                first->size, NULL);
    return blitzdb_list_move(db, step->key, keys[0].size, BLITZDB_LIST_HEAD, step->other, keys[1].size,
                             BLITZDB_LIST_TAIL, NULL, NULL, NULL);
}

static blitzdb_status run(blitzdb *db, const struct step *step, const blitzdb_element *elements) {
    const char *key = step->key;
    size_t size = strlen(key);
    const blitzdb_range ranks = {.struct_size = sizeof ranks, .offset = step->first, .limit = step->count};
    switch (step->kind) {
    case STEP_ADD:
        return blitzdb_collection_add(db, key, size, step->type, step->count, elements, 0, NULL);
    case STEP_REMOVE:
        if (step->type == BLITZDB_TYPE_LIST)
            return blitzdb_list_remove(db, key, size, 0, elements->data, elements->size, NULL);
        return blitzdb_collection_remove(db, key, size, step->type, step->count, elements, NULL);
    case STEP_RAISE:
        if (step->type == BLITZDB_TYPE_HASH)
            return blitzdb_hash_increment(db, key, size, elements->data, elements->size, step->number, NULL);
        return blitzdb_sorted_set_increment(db, key, size, elements->data, elements->size, elements->score, 0,
                                            NULL, NULL);
    case STEP_EXPIRE_FIELDS:
        return blitzdb_hash_expire_at(db, key, size, step->count, elements, step->expire_at_ms, 0, NULL,
                                      NULL);
    case STEP_PUSH:
        return blitzdb_list_push_many(db, key, size, BLITZDB_LIST_HEAD, step->count, elements, 0, NULL);
    case STEP_REPLACE:
        return blitzdb_list_set(db, key, size, step->count - 1, elements->data, elements->size);
    case STEP_CUT:
        return blitzdb_collection_take(db, key, size, step->type, &ranks, NULL, NULL, NULL);
    case STEP_STORE:
        return store(db, step, elements);
    default:
        return run_on_two(db, step, elements);
    }
}

blitzdb_status step_run_elements(blitzdb *db, const struct step *step) {
    blitzdb_element *elements = step_elements(step);
    bool is_on_stream = step->type == BLITZDB_TYPE_STREAM && step->kind < STEP_STORE;
    bool is_on_json = step->type == BLITZDB_TYPE_JSON && step->kind < STEP_STORE;
    blitzdb_status status = (is_on_stream ? step_run_stream
                             : is_on_json ? step_run_json
                                          : run)(db, step, elements);
    free(elements);
    return status;
}

bool step_takes(enum step_kind kind, uint32_t type) {
    static const char *const initials[STEP_KINDS] = {
        [STEP_RAISE] = "hzj",     [STEP_EXPIRE_FIELDS] = "h", [STEP_PUSH] = "lj",   [STEP_REPLACE] = "lj",
        [STEP_CUT] = "zlxj",      [STEP_GROUP] = "x",         [STEP_DELIVER] = "x", [STEP_CLAIM] = "x",
        [STEP_ACKNOWLEDGE] = "x", [STEP_SET_ROOT] = "j",      [STEP_CONCAT] = "j",  [STEP_MOVE] = "sl",
        [STEP_UNITE] = "sz"};
    return initials[kind] == NULL || strchr(initials[kind], operation_initial(type)) != NULL;
}
