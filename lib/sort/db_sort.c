/**
 * Sorts a collection: copies its elements from a read view, gives each a weight, sorts the copies, and looks
 * up the patterns of the results.
 */
#include <stdlib.h>

#include "base/number.h"
#include "base/real.h"
#include "base/struct_size.h"
#include "collections/bulk_add.h"
#include "collections/call.h"

/** The copy of an element. */
struct sort_item {
    size_t offset; /**< the offset in `bytes`; with ALPHA and BY, the weight follows the element */
    uint32_t size;
    int32_t weight_size; /**< -1 if the item has no weight that is compared as bytes */
    double score;
};

struct sorter {
    blitzdb *db; /**< the handle for reading the keys that patterns name */
    blitzdb_sort_options options;
    blitzdb_element_fn see;
    void *user;
    blitzdb_outcome *outcome_out;
    /* The sort may run twice, so each run changes the following fields in its own copy of this structure. */
    bool is_alpha, is_descending, keeps_order;
    blitzdb_status status;
    struct bzd_buffer bytes; /**< the bytes of the items */
    struct bzd_buffer key;   /**< the key that a pattern names */
    struct sort_item *items;
    size_t count;
};

static const char *star_in(const void *pattern, size_t size) {
    return size > 0 ? memchr(pattern, '*', size) : NULL;
}

/* -- Patterns ---------------------------------------------------------------------------------------- */

struct sort_lookup {
    blitzdb_element_fn see;
    void *user;
    int result; /**< the result of `see` */
    bool is_found;
    uint32_t type; /**< the type of the key */
};

static void show_found(struct sort_lookup *lookup, const void *data, size_t size) {
    lookup->is_found = true;
    lookup->result = lookup->see(lookup->user, &(blitzdb_element){.data = data, .size = size});
}

static void show_string(void *user, const blitzdb_view_entry *entry) {
    struct sort_lookup *lookup = user;
    lookup->type = entry->type;
    if (entry->value != NULL)
        show_found(lookup, entry->value, entry->value_size);
}

static int show_field(void *user, const blitzdb_element *field) {
    if (field != NULL)
        show_found(user, field->value, field->value_size);
    return 0;
}

static blitzdb_status read_field(const struct sorter *sorter, const blitzdb_element *field,
                                 struct sort_lookup *lookup) {
    const struct bzd_buffer *key = &sorter->key;
    blitzdb_status status = blitzdb_collection_find(sorter->db, key->data, key->size, BLITZDB_TYPE_HASH, 1,
                                                    field, show_field, lookup);
    if (status != BLITZDB_OK && status != BLITZDB_WRONG_TYPE)
        return status;
    const bool needs_type = !lookup->is_found && sorter->options.key_read != NULL;
    return needs_type ? blitzdb_type_of(sorter->db, key->data, key->size, &lookup->type) : BLITZDB_OK;
}

/**
 * Reads the key whose name is `pattern` with `name` in place of the star. It reads the key's string, or the
 * hash field if the pattern has `->field`.
 */
static blitzdb_status read_key(struct sorter *sorter, struct bzd_slice pattern, const char *star,
                               struct bzd_slice name, struct sort_lookup *lookup) {
    struct bzd_buffer *key = &sorter->key;
    const char *begin = pattern.data, *end = begin + pattern.size;
    const char *arrow = memmem(star, (size_t)(end - star) - 1, "->", 2);
    key->size = 0;
    if (bzd_buffer_reserve(key, pattern.size + name.size) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    (void)bzd_buffer_append(key, begin, (size_t)(star - begin));
    (void)bzd_buffer_append(key, name.data, name.size);
    (void)bzd_buffer_append(key, star + 1, (size_t)((arrow != NULL ? arrow : end) - star) - 1);
    if (arrow == NULL)
        return blitzdb_view(sorter->db, 1, (const void *[]){key->data}, &key->size, show_string, lookup);
    return read_field(sorter, &(blitzdb_element){.data = arrow + 2, .size = (size_t)(end - arrow) - 2},
                      lookup);
}

/** Passes the value that a pattern names, or NULL, to `see`. Returns the result of `see`, or a status. */
static int look_up(struct sorter *sorter, struct bzd_slice pattern, struct bzd_slice name,
                   blitzdb_element_fn see, void *user) {
    struct sort_lookup lookup = {.see = see, .user = user};
    if (bzd_slice_equal(pattern, bzd_slice_of("#", 1)))
        return see(user, &(blitzdb_element){.data = name.data, .size = name.size});
    const char *star = star_in(pattern.data, pattern.size);
    if (star == NULL)
        return see(user, NULL);
    blitzdb_status status = read_key(sorter, pattern, star, name, &lookup);
    if (status != BLITZDB_OK)
        return status;
    if (sorter->options.key_read != NULL)
        sorter->options.key_read(sorter->user, sorter->key.data, sorter->key.size,
                                 lookup.is_found || lookup.type != BLITZDB_TYPE_NONE);
    return lookup.is_found ? lookup.result : see(user, NULL);
}

/* -- Weights ----------------------------------------------------------------------------------------- */

/** Sets the weight of the last item. */
static int weigh(void *user, const blitzdb_element *weight) {
    struct sorter *sorter = user;
    struct sort_item *item = &sorter->items[sorter->count - 1];
    if (weight == NULL)
        return BLITZDB_OK;
    if (!sorter->is_alpha)
        return bzd_parse_weight(bzd_element_name(weight), &item->score) ? BLITZDB_OK : BLITZDB_NOT_A_NUMBER;
    item->weight_size = (int32_t)weight->size;
    return bzd_buffer_append(&sorter->bytes, weight->data, weight->size);
}

static int add_item(void *user, const blitzdb_element *element) {
    struct sorter *sorter = user;
    const struct bzd_slice by = bzd_slice_of(sorter->options.by, sorter->options.by_size);
    sorter->items[sorter->count++] = (struct sort_item){sorter->bytes.size, (uint32_t)element->size, -1, 0};
    sorter->status = bzd_buffer_append(&sorter->bytes, element->data, element->size);
    if (sorter->status == BLITZDB_OK && by.data != NULL)
        sorter->status = look_up(sorter, by, bzd_element_name(element), weigh, sorter);
    else if (sorter->status == BLITZDB_OK && !sorter->is_alpha && !sorter->keeps_order)
        sorter->status = weigh(sorter, element);
    return sorter->status;
}

/* -- Order ------------------------------------------------------------------------------------------- */

static inline int compare(const struct sorter *sorter, const struct sort_item *a, const struct sort_item *b) {
    const uint8_t *a_data = sorter->bytes.data + a->offset, *b_data = sorter->bytes.data + b->offset;
    if (a->score != b->score)
        return a->score < b->score ? -1 : 1;
    if (!sorter->is_alpha || sorter->options.by == NULL)
        return bzd_slice_compare(bzd_slice_of(a_data, a->size), bzd_slice_of(b_data, b->size));
    if (a->weight_size < 0 || b->weight_size < 0)
        return a->weight_size - b->weight_size;
    return bzd_slice_compare(bzd_slice_of(a_data + a->size, (size_t)a->weight_size),
                             bzd_slice_of(b_data + b->size, (size_t)b->weight_size));
}

/**
 * Compares two items for qsort_r(). Equal items stay in the order of the collection, whether or not qsort_r()
 * is stable.
 */
static int by_weight(const void *left, const void *right, void *user) {
    const struct sorter *sorter = user;
    const struct sort_item *a = left, *b = right;
    const int order = sorter->is_descending ? compare(sorter, b, a) : compare(sorter, a, b);
    if (order != 0)
        return order;
    return a->offset != b->offset ? (a->offset < b->offset ? -1 : 1) : (a->size > 0) - (b->size > 0);
}

/**
 * Partitions `count` items around the middle item. That pivot is moved to its sorted position, after all
 * smaller items, and the position is returned.
 */
static size_t partition_items(struct sorter *sorter, struct sort_item *items, size_t count) {
    const struct sort_item pivot = items[count / 2];
    size_t position = 0; /* This slot of the array is free. */
    items[count / 2] = items[0];
    for (size_t i = 1; i < count; i++) {
        if (by_weight(&items[i], &pivot, sorter) < 0) {
            items[position++] = items[i];
            items[i] = items[position];
        }
    }
    items[position] = pivot;
    return position;
}

/**
 * Sorts just enough that the `count` positions from `first` on hold the same items as after a full sort.
 * Quickselect first excludes most other items from the sort. Its rounds are limited, so that bad pivots
 * cannot make it quadratic.
 */
static void sort_range(struct sorter *sorter, size_t first, size_t count) {
    enum { ROUNDS_MAX = 24 };
    size_t low = 0, high = sorter->count;
    for (unsigned round = 0; round < ROUNDS_MAX && high - low > 2 * count; round++) {
        const size_t pivot = low + partition_items(sorter, sorter->items + low, high - low);
        if (pivot < first)
            low = pivot + 1;
        else if (pivot >= first + count)
            high = pivot;
        else
            break;
    }
    qsort_r(sorter->items + low, high - low, sizeof *sorter->items, by_weight, sorter);
}

static int check_integer(void *user, const blitzdb_element *element) {
    bool *is_integer = user;
    int64_t number;
    *is_integer = bzd_parse_integer(bzd_element_name(element), &number);
    return !*is_integer;
}

/**
 * Decides how to order a set under NOSORT, because a set has no order of its own. The set is sorted as text
 * if the result is stored or must be repeatable, and as numbers if it is a small set of integers.
 */
static void choose_order_of_set(struct sorter *sorter, blitzdb *source, uint64_t length) {
    const blitzdb_sort_options *options = &sorter->options;
    bool are_integers = false;
    sorter->is_alpha = options->target != NULL || (options->flags & BLITZDB_SORT_REPEATABLE) != 0;
    sorter->is_descending &= sorter->is_alpha;
    if (sorter->is_alpha)
        sorter->keeps_order = false;
    else if (length <= options->intset_length_max &&
             blitzdb_collection_range(source, NULL, 0, BLITZDB_TYPE_SET, NULL, check_integer, &are_integers,
                                      NULL) == BLITZDB_OK)
        sorter->keeps_order = !are_integers;
}

/** Copies the `count` elements of a range, and finds their weights. */
static blitzdb_status gather(struct sorter *sorter, blitzdb *source, const blitzdb_range *range,
                             uint64_t count) {
    if (count == 0)
        return BLITZDB_OK;
    if (count <= SIZE_MAX / sizeof *sorter->items)
        sorter->items = bzd_alloc(sorter->bytes.env, (size_t)count * sizeof *sorter->items);
    /* Reserving one byte gives the buffer a valid address even if all elements are empty. */
    if (sorter->items == NULL || bzd_buffer_reserve(&sorter->bytes, 1) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    blitzdb_status status =
        blitzdb_collection_range(source, NULL, 0, BLITZDB_TYPE_NONE, range, add_item, sorter, NULL);
    return status == BLITZDB_OK ? sorter->status : status;
}

/* -- Results ----------------------------------------------------------------------------------------- */

/** Appends a result to a list, and returns a status. */
static int append(void *bulk, const blitzdb_element *element) {
    return bzd_bulk_add_element(bulk, element != NULL ? element : &(blitzdb_element){0});
}

/** Passes a result to the caller, and returns 1 if the caller wants no more. */
static int pass_on(void *user, const blitzdb_element *element) {
    const struct sorter *sorter = user;
    return sorter->see == NULL || sorter->see(sorter->user, element) != 0;
}

static blitzdb_status deliver(struct sorter *sorter, uint64_t first, uint64_t count, blitzdb *list) {
    const blitzdb_sort_options *options = &sorter->options;
    struct bzd_bulk_add bulk;
    int result = 0;
    if (list != NULL)
        bzd_bulk_add_begin(&bulk, list, BLITZDB_TYPE_LIST);
    if (list == NULL && sorter->outcome_out != NULL)
        *sorter->outcome_out = (blitzdb_outcome){.length = count * options->get_count};
    for (uint64_t i = first; i < first + count && result == 0; i++) {
        const struct bzd_slice name =
            bzd_slice_of(sorter->bytes.data + sorter->items[i].offset, sorter->items[i].size);
        for (size_t get = 0; get < options->get_count && result == 0; get++)
            result = look_up(sorter, bzd_element_name(&options->get[get]), name,
                             list != NULL ? append : pass_on, list != NULL ? (void *)&bulk : sorter);
    }
    if (list != NULL)
        return bzd_bulk_add_end(&bulk, result);
    return result < 0 ? result : BLITZDB_OK;
}

static blitzdb_status select_and_deliver(struct sorter *sorter, blitzdb *source, uint32_t type,
                                         uint64_t length, blitzdb *list) {
    const blitzdb_sort_options *options = &sorter->options;
    const uint64_t left = options->offset < length ? length - options->offset : 0;
    const uint64_t count = options->limit != 0 && options->limit < left ? options->limit : left;
    blitzdb_range range = BLITZDB_RANGE_INIT;
    uint64_t first = options->offset;
    if (sorter->keeps_order && type == BLITZDB_TYPE_SET)
        choose_order_of_set(sorter, source, length);
    if (sorter->keeps_order) { /* Only the elements that will be returned are read. */
        range.flags = sorter->is_descending ? BLITZDB_RANGE_REVERSE : 0;
        range.offset = first;
        range.limit = length = count;
        first = 0;
    }
    blitzdb_status status = gather(sorter, source, &range, length);
    if (status == BLITZDB_OK && !sorter->keeps_order && count > 0)
        sort_range(sorter, first, count);
    return status == BLITZDB_OK ? deliver(sorter, first, count, list) : status;
}

/**
 * Sorts the read view `sources[0]`. It appends the results to `list`, or passes them to the caller's callback
 * if `list` is NULL. It may run twice.
 */
static blitzdb_status sort_value(void *user, size_t source_count, blitzdb *const sources[], blitzdb *list) {
    struct sorter sorter = *(const struct sorter *)user;
    uint32_t type = BLITZDB_TYPE_NONE;
    uint64_t length = 0;
    (void)source_count;
    if (blitzdb_collection_length(*sources, NULL, 0, type, &length) != BLITZDB_OK ||
        blitzdb_type_of(*sources, NULL, 0, &type) != BLITZDB_OK || type == BLITZDB_TYPE_HASH ||
        type == BLITZDB_TYPE_STREAM)
        return BLITZDB_WRONG_TYPE;
    bzd_buffer_init(&sorter.bytes, &sorter.db->core->env);
    bzd_buffer_init(&sorter.key, &sorter.db->core->env);
    blitzdb_status status = select_and_deliver(&sorter, *sources, type, length, list);
    bzd_free(sorter.bytes.env, sorter.items);
    bzd_buffer_deinit(&sorter.bytes);
    bzd_buffer_deinit(&sorter.key);
    return status;
}

/* -- Handles ----------------------------------------------------------------------------------------- */

static blitzdb_status sort_key(struct sorter *sorter, const blitzdb_key *key) {
    if (sorter->options.target != NULL)
        return blitzdb_derive(sorter->db, 1, key, sorter->options.target, sort_value, sorter,
                              sorter->outcome_out);
    blitzdb_value *frozen = NULL;
    blitzdb_status status =
        blitzdb_value_freeze(sorter->db, key->data, key->size, BLITZDB_TYPE_NONE, &frozen);
    if (status == BLITZDB_OK)
        status = sort_value(sorter, 1, (blitzdb *[]){blitzdb_value_handle(frozen)}, NULL);
    blitzdb_value_destroy(frozen);
    return status;
}

static blitzdb_status sort_with_all_keys_locked(struct sorter *sorter, const blitzdb_key *key) {
    const blitzdb_section_options options = {.struct_size = sizeof options,
                                             .whole = 1,
                                             .kind = sorter->options.target != NULL ? BLITZDB_SECTION_GROWS
                                                                                    : BLITZDB_SECTION_READS};
    blitzdb_section *section = NULL;
    blitzdb_status status = blitzdb_section_begin(sorter->db, &options, &section);
    if (status != BLITZDB_OK)
        return status;
    status = blitzdb_section_handle(section, key->keyspace, &sorter->db);
    if (status == BLITZDB_OK)
        status = sort_key(sorter, key);
    blitzdb_status ended = blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT);
    return status != BLITZDB_OK ? status : ended;
}

static bool reads_keys(const blitzdb_sort_options *options) {
    for (size_t i = 0; i < options->get_count; i++)
        if (star_in(options->get[i].data, options->get[i].size) != NULL)
            return true;
    return options->by != NULL;
}

static blitzdb_status run_batched(const struct bzd_call *call, blitzdb *inside) {
    blitzdb_sort_options options = *(const blitzdb_sort_options *)call->arguments.data;
    options.get = call->elements;
    options.target = &call->target;
    blitzdb source = *inside;
    source.keyspace = call->sources->keyspace;
    return blitzdb_sort(&source, call->sources->data, call->sources->size, &options, NULL, NULL, NULL);
}

static blitzdb_status add_to_batch(blitzdb *db, const blitzdb_key *key, const blitzdb_sort_options *options) {
    if (options->target == NULL)
        return bzd_scope_refuse_key(db);
    if (reads_keys(options))
        return bzd_refuse(db,
                          "a batch locks only keys that it knows in advance, and a pattern with * can name "
                          "any key; use a section");
    const struct bzd_call call = {.run = run_batched,
                                  .target = *options->target,
                                  .count = 1,
                                  .sources = key,
                                  .growth = options->target->size + BZD_ANCHOR_SIZE_MAX,
                                  .arguments = bzd_slice_of(options, sizeof *options),
                                  .element_count = options->get_count,
                                  .elements = options->get};
    return bzd_call_submit(&call, db);
}

/**
 * Checks the options and fills in the defaults. Afterwards `by` is NULL unless it is a pattern from which
 * weights are read.
 */
static blitzdb_status read_options(const blitzdb_sort_options *given, blitzdb_sort_options *options) {
    static const blitzdb_element itself = {.data = "#", .size = 1};
    if (!bzd_struct_copy(options, given, sizeof *options))
        return BLITZDB_INVALID;
    options->struct_size = sizeof *options;
    if (options->flags >= 2 * BLITZDB_SORT_REPEATABLE || !bzd_size_is_valid(options->get, options->get_count))
        return BLITZDB_INVALID;
    blitzdb_status status = bzd_check_bytes(options->by, options->by_size);
    for (size_t i = 0; i < options->get_count && status == BLITZDB_OK; i++)
        status = bzd_check_bytes(options->get[i].data, options->get[i].size);
    if (status != BLITZDB_OK)
        return status;
    if (options->by != NULL && star_in(options->by, options->by_size) == NULL)
        options->flags |= BLITZDB_SORT_NOSORT;
    if ((options->flags & BLITZDB_SORT_NOSORT) != 0) {
        options->by = NULL;
        options->by_size = 0;
    }
    if (options->get_count == 0) {
        options->get = &itself;
        options->get_count = 1;
    }
    return BLITZDB_OK;
}

blitzdb_status blitzdb_sort(blitzdb *db, const void *key, size_t key_size,
                            const blitzdb_sort_options *options, blitzdb_element_fn see, void *user,
                            blitzdb_outcome *outcome_out) {
    struct sorter sorter = {.db = db, .see = see, .user = user, .outcome_out = outcome_out};
    const blitzdb_key source = bzd_call_key(db, key, key_size);
    blitzdb_status status = bzd_enter_any(db);
    if (status == BLITZDB_OK)
        status = read_options(options, &sorter.options);
    if (status != BLITZDB_OK)
        return status;
    sorter.is_alpha = (sorter.options.flags & BLITZDB_SORT_ALPHA) != 0;
    sorter.is_descending = (sorter.options.flags & BLITZDB_SORT_DESCENDING) != 0;
    sorter.keeps_order = (sorter.options.flags & BLITZDB_SORT_NOSORT) != 0;
    if (db->scope != NULL && db->scope->batch != NULL)
        return add_to_batch(db, &source, &sorter.options);
    if (db->scope == NULL && db->section == NULL && reads_keys(&sorter.options))
        return sort_with_all_keys_locked(&sorter, &source);
    return sort_key(&sorter, &source);
}
