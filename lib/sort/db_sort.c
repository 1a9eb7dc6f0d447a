#include "commands/keys/sorter.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/floating.h"
#include "commands/collections/elements.h"

/** The copy of an element. */
struct item {
    size_t at; /**< in the bytes; its weight stands behind it */
    uint32_t size;
    int32_t weight_size; /**< of ALPHA with BY; -1: there is none */
    double score;
};

struct sorter {
    struct bzs_sort sort;
    blitzdb_status status;
    struct bzs_reply bytes; /**< of the items */
    struct bzs_reply key;   /**< the one that a pattern names */
    struct item *items;
    size_t count;
};

/* ---- Patterns ---- */

struct lookup {
    blitzdb_element_fn see;
    void *user;
    int answer;
    bool is_found;
};

static void show_found(struct lookup *lookup, const void *data, size_t size) {
    lookup->is_found = true;
    lookup->answer = lookup->see(lookup->user, &(blitzdb_element){.data = data, .size = size});
}

static void show_string(void *user, const blitzdb_view_entry *entry) {
    if (entry->value != NULL)
        show_found(user, entry->value, entry->value_size);
}

static int show_field(void *user, const blitzdb_element *field) {
    if (field != NULL)
        show_found(user, field->value, field->value_size);
    return 0;
}

/** Reads the string, or with `->field` that field, of the key that has the name in place of the star. */
static blitzdb_status read_key(struct sorter *sorter, struct bzs_slice pattern, const char *star,
                               struct bzs_slice name, struct lookup *lookup) {
    blitzdb *db = sorter->sort.call->db;
    struct bzs_reply *key = &sorter->key;
    const char *end = pattern.data + pattern.size;
    const char *arrow = memmem(star, (size_t)(end - star) - 1, "->", 2);

    bzs_reply_truncate(key, 0);
    bzs_reply_raw(key, pattern.data, (size_t)(star - pattern.data));
    bzs_reply_raw(key, name.data, name.size);
    bzs_reply_raw(key, star + 1, (size_t)((arrow != NULL ? arrow : end) - star) - 1);
    if (key->failed)
        return BLITZDB_NO_MEMORY;
    if (arrow == NULL)
        return blitzdb_view(db, 1, (const void *[]){key->data}, &key->size, show_string, lookup);

    blitzdb_element field = {.data = arrow + 2, .size = (size_t)(end - arrow) - 2};

    return blitzdb_collection_find(db, key->data, key->size, BLITZDB_TYPE_HASH, 1, &field, show_field,
                                   lookup);
}

/** Shows what a pattern names, or NULL; returns what `see` does, or a status. */
static int look_up(struct sorter *sorter, struct bzs_slice pattern, struct bzs_slice name,
                   blitzdb_element_fn see, void *user) {
    struct lookup lookup = {see, user, 0, false};
    const char *star = memchr(pattern.data, '*', pattern.size);

    if (star != NULL) {
        blitzdb_status status = read_key(sorter, pattern, star, name, &lookup);

        if (status != BLITZDB_OK && status != BLITZDB_WRONG_TYPE)
            return status;
        bzs_elements_read(sorter->sort.call, (struct bzs_slice){sorter->key.data, sorter->key.size},
                          lookup.is_found);
    } else if (bzs_arg_is(pattern, "#")) {
        show_found(&lookup, name.data, name.size);
    }
    return lookup.is_found ? lookup.answer : see(user, NULL);
}

/* ---- Weights ---- */

/** Gives the last item its weight. */
static int weigh(void *user, const blitzdb_element *weight) {
    struct sorter *sorter = user;
    struct item *item = &sorter->items[sorter->count - 1];

    if (weight == NULL)
        return BLITZDB_OK;
    if (sorter->sort.is_alpha) {
        item->weight_size = (int32_t)weight->size;
        bzs_reply_raw(&sorter->bytes, weight->data, weight->size);
        return BLITZDB_OK;
    }
    errno = 0;

    bool is_number = bzs_parse_double_leniently((struct bzs_slice){weight->data, weight->size}, &item->score);

    return is_number && errno != ERANGE ? BLITZDB_OK : BLITZDB_NOT_A_NUMBER;
}

static int add_item(void *user, const blitzdb_element *element) {
    struct sorter *sorter = user;
    const struct bzs_sort *sort = &sorter->sort;

    sorter->items[sorter->count++] = (struct item){sorter->bytes.size, (uint32_t)element->size, -1, 0};
    bzs_reply_raw(&sorter->bytes, element->data, element->size);
    if (sort->by.data != NULL)
        sorter->status =
            look_up(sorter, sort->by, (struct bzs_slice){element->data, element->size}, weigh, sorter);
    else if (!sort->is_alpha && !sort->keeps_order)
        sorter->status = weigh(sorter, element);
    if (sorter->bytes.failed)
        sorter->status = BLITZDB_NO_MEMORY;
    return sorter->status;
}

/* ---- Order ---- */

static int compare_bytes(const char *a, size_t a_size, const char *b, size_t b_size) {
    int order = memcmp(a, b, a_size < b_size ? a_size : b_size);

    return order != 0 ? order : (a_size > b_size) - (a_size < b_size);
}

static int compare(const struct sorter *sorter, const struct item *a, const struct item *b) {
    const char *a_data = sorter->bytes.data + a->at, *b_data = sorter->bytes.data + b->at;

    if (a->score != b->score)
        return a->score < b->score ? -1 : 1;
    if (!sorter->sort.is_alpha || sorter->sort.by.data == NULL)
        return compare_bytes(a_data, a->size, b_data, b->size);
    if (a->weight_size < 0 || b->weight_size < 0)
        return a->weight_size - b->weight_size;
    return compare_bytes(a_data + a->size, (size_t)a->weight_size, b_data + b->size, (size_t)b->weight_size);
}

static int by_weight(const void *a, const void *b, void *user) {
    const struct sorter *sorter = user;

    return sorter->sort.is_descending ? compare(sorter, b, a) : compare(sorter, a, b);
}

static int check_integer(void *user, const blitzdb_element *element) {
    bool *is_integer = user;
    int64_t number;

    *is_integer = bzs_parse_integer((struct bzs_slice){element->data, element->size}, &number);
    return !*is_integer;
}

/** A set has no order to keep. STORE and scripts get it in the order of its bytes, so that their results are
 * repeatable. Otherwise an intset ascends, as in SMEMBERS. */
static void choose_order_of_set(struct bzs_sort *sort, blitzdb *source, uint64_t length) {
    bool are_integers = false;

    sort->is_alpha = sort->target != 0 || sort->call->session->in_script;
    sort->is_descending &= sort->is_alpha;
    if (sort->is_alpha)
        sort->keeps_order = false;
    else if ((int64_t)length <= sort->call->server->config->intset_length_max &&
             blitzdb_collection_range(source, NULL, 0, BLITZDB_TYPE_SET, NULL, check_integer, &are_integers,
                                      NULL) == BLITZDB_OK)
        sort->keeps_order = !are_integers;
}

/** Copies and weighs the elements; where their order is kept, only those that will be shown. */
static blitzdb_status gather(struct sorter *sorter, blitzdb *source, uint32_t type, uint64_t length) {
    struct bzs_sort *sort = &sorter->sort;
    blitzdb_range range = BLITZDB_RANGE_INIT;

    if (sort->keeps_order && type == BLITZDB_TYPE_SET) {
        choose_order_of_set(sort, source, length);
    } else if (sort->keeps_order) {
        range.flags = sort->is_descending ? BLITZDB_RANGE_REVERSE : 0;
        range.offset = sort->offset;
        range.limit = length = sort->limit;
        sort->offset = 0;
    }
    if (length == 0)
        return BLITZDB_OK;
    sorter->items = calloc(length, sizeof(*sorter->items));
    if (sorter->items == NULL)
        return BLITZDB_NO_MEMORY;
    bzs_reply_raw(&sorter->bytes, "", 1); /* so that empty elements have an address */

    blitzdb_status status = blitzdb_collection_range(source, NULL, 0, type, &range, add_item, sorter, NULL);

    return status != BLITZDB_OK ? status : sorter->status;
}

static blitzdb_status show(struct sorter *sorter, blitzdb_element_fn see, void *user) {
    const struct bzs_sort *sort = &sorter->sort;
    int answer = 0;

    if (!sort->keeps_order)
        qsort_r(sorter->items, sorter->count, sizeof(*sorter->items), by_weight, sorter);
    for (size_t i = sort->offset; i < sort->offset + sort->limit && answer == 0; i++) {
        struct bzs_slice name = {sorter->bytes.data + sorter->items[i].at, sorter->items[i].size};

        for (size_t get = 0; get < sort->get_count && answer == 0; get++)
            answer = look_up(sorter, sort->gets[get], name, see, user);
    }
    return answer < 0 ? answer : BLITZDB_OK;
}

blitzdb_status bzs_sorter_run(const struct bzs_sort *sort, blitzdb *source, blitzdb_element_fn see,
                              void *user, uint64_t *count_out) {
    struct sorter sorter = {.sort = *sort};
    uint32_t type = BLITZDB_TYPE_NONE;
    uint64_t length = 0;

    if (blitzdb_collection_length(source, NULL, 0, type, &length) != BLITZDB_OK ||
        blitzdb_type_of(source, NULL, 0, &type) != BLITZDB_OK || type == BLITZDB_TYPE_HASH ||
        type == BLITZDB_TYPE_STREAM)
        return BLITZDB_WRONG_TYPE;

    uint64_t left = sort->offset < length ? length - sort->offset : 0;

    sorter.sort.limit = sort->limit < left ? sort->limit : left;
    *count_out = sorter.sort.limit * sort->get_count;

    blitzdb_status status = gather(&sorter, source, type, length);

    if (status == BLITZDB_OK && sorter.count > 0)
        status = show(&sorter, see, user);
    free(sorter.items);
    bzs_reply_deinit(&sorter.bytes);
    bzs_reply_deinit(&sorter.key);
    return status;
}
