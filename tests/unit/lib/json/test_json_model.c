/*
 * Compares random updates of documents that have many runs with a plain tree: in transactions,
 * across restarts, and with each allocation failing in turn.
 */
#include <errno.h>

#include "base/alloc.h"
#include "collections/reading.h"
#include "db_fixture.h"
#include "rng.h"
#include "json/node.h"
#include "json/traversal.h"

TestSuite(json_model, .init = fixture_open, .fini = fixture_close, .timeout = 300);

/** A value of the model. A string consists of `number` letters, which depend on their positions. */
struct value {
    unsigned kind, name, number, count;
    struct value **children;
};

struct text {
    char bytes[1 << 22];
    size_t size;
};

static struct rng rng = {30};
static struct value *root, *operand;
static struct text path, operand_text, expected, found;
static blitzdb_json_request request = BLITZDB_JSON_REQUEST_INIT;
static unsigned wanted_name; /**< the name that the path matches at any depth, or 0 for any child */
static bool counts_blocks;

blitzdb_status real_alloc(struct bzd_arena *arena, size_t size,
                          bzd_ref *ref_out) __asm__("__real_bzd_arena_alloc");
blitzdb_status counted_alloc(struct bzd_arena *arena, size_t size,
                             bzd_ref *ref_out) __asm__("__wrap_bzd_arena_alloc");

/** Makes each block an allocation of the environment, which may fail. */
blitzdb_status counted_alloc(struct bzd_arena *arena, size_t size, bzd_ref *ref_out) {
    void *token = counts_blocks ? bzd_alloc(arena->env, 1) : NULL;
    bzd_free(arena->env, token);
    return counts_blocks && token == NULL ? BLITZDB_NO_MEMORY : real_alloc(arena, size, ref_out);
}

static unsigned below(unsigned bound) {
    return (unsigned)rng_below(&rng, bound);
}

static void add(struct text *text, const char *before, unsigned number, const char *after) {
    text->size += (size_t)sprintf(text->bytes + text->size, "%s%u%s", before, number, after);
}

static void print(struct text *text, const struct value *value) {
    if (value->kind == BLITZDB_JSON_INTEGER) {
        add(text, "", value->number, "");
    } else if (value->kind == BLITZDB_JSON_NULL) {
        text->size += (size_t)sprintf(text->bytes + text->size, "null");
    } else if (value->kind == BLITZDB_JSON_STRING) {
        text->bytes[text->size++] = '"';
        for (unsigned i = 0; i < value->number; i++)
            text->bytes[text->size++] = (char)('a' + i % 10);
        text->bytes[text->size++] = '"';
    } else {
        text->bytes[text->size++] = value->kind == BLITZDB_JSON_ARRAY ? '[' : '{';
        for (unsigned i = 0; i < value->count; i++) {
            if (i > 0)
                text->bytes[text->size++] = ',';
            if (value->kind == BLITZDB_JSON_OBJECT)
                add(text, "\"n", value->children[i]->name, "\":");
            print(text, value->children[i]);
        }
        text->bytes[text->size++] = value->kind == BLITZDB_JSON_ARRAY ? ']' : '}';
    }
}

static void insert(struct value *parent, unsigned index, struct value *child) {
    parent->children = realloc(parent->children, (parent->count + 1) * sizeof(void *));
    memmove(parent->children + index + 1, parent->children + index,
            (parent->count++ - index) * sizeof(void *));
    parent->children[index] = child;
}

static void destroy(struct value *value);

static void cut(struct value *parent, unsigned begin, unsigned end) {
    for (unsigned i = begin; i < end; i++)
        destroy(parent->children[i]);
    if (begin < end)
        memmove(parent->children + begin, parent->children + end, (parent->count - end) * sizeof(void *));
    parent->count -= end - begin;
}

static void destroy(struct value *value) {
    cut(value, 0, value->count);
    free(value->children);
    free(value);
}

static struct value *create(unsigned kind, unsigned name, unsigned number) {
    struct value *value = malloc(sizeof *value);
    *value = (struct value){.kind = kind, .name = name, .number = number};
    return value;
}

/** Makes a value a copy of another one, but keeps its name. */
static struct value *assign(struct value *value, const struct value *from) {
    cut(value, 0, value->count);
    value->kind = from->kind;
    value->number = from->number;
    for (unsigned i = 0; i < from->count; i++)
        insert(value, i, assign(create(0, from->children[i]->name, 0), from->children[i]));
    return value;
}

/** Returns a random value that takes about as many bytes as it is given. */
static struct value *generate(unsigned bytes, unsigned depth) {
    const unsigned choice = below(depth > 3 || bytes < 12 ? 4 : 16);
    if (choice < 3 && bytes < 200)
        return create(choice == 0 ? BLITZDB_JSON_NULL : BLITZDB_JSON_INTEGER, 0, below(1u << below(20)));
    if (choice < 4)
        return create(BLITZDB_JSON_STRING, 0, bytes / 10 * 10);
    struct value *value = create(choice % 2 == 0 ? BLITZDB_JSON_ARRAY : BLITZDB_JSON_OBJECT, 0, 0);
    const unsigned count = below(below(3) == 0 ? bytes / 12 : 7);
    for (unsigned i = 0, name = 0; i < count; i++) {
        insert(value, i, generate(1 + below(2 * bytes / count), depth + 1));
        value->children[i]->name = name += 1 + below(2);
    }
    return value;
}

static unsigned index_of(const struct value *object, unsigned name) {
    unsigned index = 0;
    while (index < object->count && object->children[index]->name != name)
        index++;
    return index;
}

static void merge(struct value *value, const struct value *patch) {
    if (patch->kind != BLITZDB_JSON_OBJECT || value->kind != BLITZDB_JSON_OBJECT)
        assign(value,
               patch->kind != BLITZDB_JSON_OBJECT ? patch : &(struct value){.kind = BLITZDB_JSON_OBJECT});
    for (unsigned i = 0; i < patch->count && patch->kind == BLITZDB_JSON_OBJECT; i++) {
        const unsigned index = index_of(value, patch->children[i]->name);
        if (index == value->count)
            insert(value, index, create(BLITZDB_JSON_NULL, patch->children[i]->name, 0));
        if (patch->children[i]->kind == BLITZDB_JSON_NULL)
            cut(value, index, index + 1);
        else
            merge(value->children[index], patch->children[i]);
    }
}

static void change_array(struct value *array) {
    const unsigned start = (unsigned)request.start < array->count ? (unsigned)request.start : array->count;
    if (request.operation == BLITZDB_JSON_APPEND || request.operation == BLITZDB_JSON_INSERT) {
        for (size_t i = 0; i < request.count; i++)
            insert(array, request.operation == BLITZDB_JSON_APPEND ? array->count : start,
                   assign(create(0, 0, 0), operand));
    } else if (request.operation == BLITZDB_JSON_POP && array->count > 0) {
        cut(array, start - (start == array->count), start + (start < array->count));
    } else if (request.operation == BLITZDB_JSON_TRIM) {
        if ((unsigned)request.stop < array->count)
            cut(array, (unsigned)request.stop + 1, array->count);
        cut(array, 0, start < array->count ? start : array->count);
    }
}

/** Applies the request to a child, and returns false if that removes it. */
static bool apply(struct value *parent, unsigned index) {
    struct value *value = parent->children[index];
    const unsigned operation = request.operation;
    if (operation == BLITZDB_JSON_DELETE ||
        (operation == BLITZDB_JSON_MERGE && operand->kind == BLITZDB_JSON_NULL &&
         parent->kind == BLITZDB_JSON_OBJECT)) {
        cut(parent, index, index + 1);
        return false;
    }
    if (operation == BLITZDB_JSON_SET)
        assign(value, operand);
    else if (operation == BLITZDB_JSON_MERGE)
        merge(value, operand);
    else if (operation == BLITZDB_JSON_CLEAR && value->kind != BLITZDB_JSON_STRING)
        assign(value, &(struct value){.kind = value->kind});
    else if ((operation == BLITZDB_JSON_INCREMENT || operation == BLITZDB_JSON_CONCAT) &&
             value->kind == operand->kind)
        value->number += operand->number;
    else if (value->kind == BLITZDB_JSON_ARRAY)
        change_array(value);
    return true;
}

/** Applies the request to the wanted children, or descendants, of a value. */
static void apply_below(struct value *value, bool descends) {
    for (unsigned i = 0; i < value->count;) {
        if (descends)
            apply_below(value->children[i], true);
        const bool is_wanted = wanted_name == 0 || (value->kind == BLITZDB_JSON_OBJECT &&
                                                    value->children[i]->name == wanted_name);
        i += !is_wanted || apply(value, i);
    }
}

static unsigned count_values(const struct value *value) {
    unsigned count = 1;
    for (unsigned i = 0; i < value->count; i++)
        count += count_values(value->children[i]);
    return count;
}

/** Chooses an operation and its operand, which is small if there may be many matches. */
static void choose_operation(bool is_wide) {
    static const unsigned operations[] = {BLITZDB_JSON_SET,       BLITZDB_JSON_SET,    BLITZDB_JSON_MERGE,
                                          BLITZDB_JSON_MERGE,     BLITZDB_JSON_DELETE, BLITZDB_JSON_CLEAR,
                                          BLITZDB_JSON_CONCAT,    BLITZDB_JSON_POP,    BLITZDB_JSON_TRIM,
                                          BLITZDB_JSON_INCREMENT, BLITZDB_JSON_APPEND, BLITZDB_JSON_INSERT};
    static blitzdb_element values[2];
    const unsigned operation = request.operation = operations[below(sizeof operations / sizeof *operations)];
    const unsigned bytes = 1 + below(is_wide ? 40 : below(2) == 0 ? 12000 : 1500);
    operand = operation == BLITZDB_JSON_CONCAT      ? create(BLITZDB_JSON_STRING, 0, bytes / 10 * 10)
              : operation == BLITZDB_JSON_INCREMENT ? create(BLITZDB_JSON_INTEGER, 0, below(40000))
                                                    : generate(bytes, 0);
    operand_text.size = 0;
    print(&operand_text, operand);
    values[0] = values[1] = (blitzdb_element){.data = operand_text.bytes, .size = operand_text.size};
    const bool has_none =
        operation == BLITZDB_JSON_DELETE || operation == BLITZDB_JSON_CLEAR || operation >= BLITZDB_JSON_POP;
    request.values = values;
    request.count = has_none ? 0 : operation >= BLITZDB_JSON_APPEND ? 1 + below(2) : 1;
    request.start = operation == BLITZDB_JSON_INSERT ? 0 : below(1u << below(6));
    request.stop = below(1u << below(10));
}

/** Chooses a request, applies it to the model, and leaves the new text of the model in `expected`. */
static void choose_request(void) {
    struct value *parent = root;
    unsigned index = 0;
    path.size = (size_t)sprintf(path.bytes, "$");
    for (;; parent = parent->children[index]) {
        index = below(parent->count + 1);
        if (index == parent->count || parent->children[index]->count == 0 || below(3) == 0)
            break;
        add(&path, parent->kind == BLITZDB_JSON_ARRAY ? "[" : "['n",
            parent->kind == BLITZDB_JSON_ARRAY ? index : parent->children[index]->name,
            parent->kind == BLITZDB_JSON_ARRAY ? "]" : "']");
    }
    const bool is_wide = below(5) == 0 || (index == parent->count && parent->kind == BLITZDB_JSON_ARRAY);
    choose_operation(is_wide);
    if (is_wide) {
        const bool descends = below(2) == 0;
        wanted_name = descends ? below(4) : 0;
        path.size += (size_t)sprintf(path.bytes + path.size,
                                     wanted_name > 0 ? "..n%u"
                                     : descends      ? "..*"
                                                     : "[*]",
                                     wanted_name);
        apply_below(parent, descends);
    } else if (parent->kind == BLITZDB_JSON_ARRAY || index < parent->count) {
        const bool is_array = parent->kind == BLITZDB_JSON_ARRAY;
        add(&path, is_array ? "[" : ".n", is_array ? index : parent->children[index]->name,
            is_array ? "]" : "");
        if (request.operation == BLITZDB_JSON_INSERT)
            request.start = below(parent->children[index]->count + 1);
        (void)apply(parent, index);
    } else {
        static unsigned new_name = 10000;
        add(&path, ".n", ++new_name, "");
        if (request.operation <= BLITZDB_JSON_MERGE)
            insert(parent, index, assign(create(0, new_name, 0), operand));
    }
    request.path = path.bytes;
    request.path_size = path.size;
    destroy(operand);
}

/** Counts the rows to which a value refers. */
static blitzdb_status count_rows(void *user, struct bzd_slice name, const struct bzd_json_node *node) {
    uint64_t *rows = user;
    (void)name;
    if (!bzd_json_has_run(node))
        return BLITZDB_OK;
    *rows += 1;
    if (node->kind != BLITZDB_JSON_STRING)
        *rows += bzd_json_length(node) * (node->kind == BLITZDB_JSON_OBJECT ? 2 : 1);
    for (size_t at = 0; node->kind == BLITZDB_JSON_STRING && at < bzd_json_length(node); ++*rows)
        at += bzd_json_chunk(node, at).size;
    return BLITZDB_OK;
}

/** Checks the text of the document, and that it has no rows to which nothing refers. */
static void check(void) {
    struct bzd_reading reading;
    struct bzd_json_node node;
    uint64_t rows = 1;
    cr_assert_eq(blitzdb_json_get(db, "doc", 3, NULL, found.bytes, sizeof found.bytes, &found.size),
                 BLITZDB_OK);
    cr_assert(found.size == expected.size && memcmp(found.bytes, expected.bytes, found.size) == 0,
              "operation %u at %.*s", request.operation, (int)path.size, path.bytes);
    cr_assert_eq(bzd_reading_begin_collection(&reading, db, bzd_slice_of("doc", 3), BLITZDB_TYPE_JSON),
                 BLITZDB_OK);
    bzd_json_root(reading.value.trees, &node);
    cr_assert_eq(bzd_json_walk(&node, count_rows, &rows), BLITZDB_OK);
    cr_assert_eq(rows, bzd_value_count(&reading.value));
    bzd_reading_end(&reading);
}

static blitzdb_status update(blitzdb *handle) {
    const blitzdb_status status = blitzdb_json_update(handle, "doc", 3, &request, NULL, NULL, NULL);
    return status == BLITZDB_CONDITION_FAILED ? BLITZDB_OK : status;
}

static void note_model(void) {
    expected.size = 0;
    print(&expected, root);
}

static void start_document(unsigned bytes) {
    root = create(BLITZDB_JSON_OBJECT, 0, 0);
    for (unsigned i = 0; i < 4; i++) {
        insert(root, i, generate(bytes / 4, 0));
        root->children[i]->name = i + 1;
    }
    note_model();
    cr_assert_eq(blitzdb_json_set(db, "doc", 3, NULL, expected.bytes, expected.size, NULL), BLITZDB_OK);
    check();
}

static void update_twice_in_transaction(void) {
    blitzdb_txn *txn;
    blitzdb *inside;
    cr_assert_eq(blitzdb_txn_begin(db, &(blitzdb_key){"doc", 3, 0}, 1, &txn), BLITZDB_OK);
    cr_assert_eq(blitzdb_txn_handle(txn, 0, &inside), BLITZDB_OK);
    cr_assert_eq(update(inside), BLITZDB_OK);
    choose_request();
    cr_assert_eq(update(inside), BLITZDB_OK);
    cr_assert_eq(blitzdb_txn_commit(txn, BLITZDB_DURABILITY_DEFAULT), BLITZDB_OK);
}

Test(json_model, updates_agree_with_the_model_and_survive_a_restart) {
    const blitzdb_options options = fixture_options();
    const char *rounds = getenv("JSON_MODEL_ROUNDS");
    for (long round = rounds != NULL ? atol(rounds) : 40; round > 0; round--) {
        start_document(2000 + below(40000));
        for (unsigned i = 0; i < 40 && count_values(root) < 5000; i++) {
            choose_request();
            if (i % 8 == 0)
                update_twice_in_transaction();
            else
                cr_assert_eq(update(db), BLITZDB_OK);
            note_model();
            check();
        }
        if (round % 10 == 1) {
            fixture_reopen(&options);
            check();
        }
        destroy(root);
    }
}

Test(json_model, an_update_that_runs_out_of_memory_changes_nothing) {
    for (unsigned round = 0; round < 10; round++) {
        start_document(10000);
        for (unsigned i = 0; i < 15; i++) {
            choose_request();
            blitzdb_status status = BLITZDB_NO_MEMORY;
            for (uint64_t nth = 1; status != BLITZDB_OK; nth += 1 + nth / 16) {
                cr_assert_eq(status, BLITZDB_NO_MEMORY);
                check();
                mem_env_fail(
                    disk, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = nth, .error = ENOMEM});
                counts_blocks = true;
                status = update(db);
                counts_blocks = false;
                mem_env_disarm(disk);
            }
            note_model();
            check();
        }
        destroy(root);
    }
}
