#include "streams/rows.h"

/**
 * This mask keeps a group's number from forming the name of another kind of row, whatever a file contains.
 */
#define GROUP_MASK (UINT64_MAX >> 1)

/* -- Names ------------------------------------------------------------------------------------------- */

struct bzd_row_name bzd_name_of_entry(blitzdb_stream_id id) {
    struct bzd_row_name name = {0};
    bzd_row_add_id(&name, id);
    return name;
}

struct bzd_row_name bzd_name_of_pending(uint64_t group, blitzdb_stream_id id) {
    struct bzd_row_name name = bzd_row_section(BZD_ROW_PENDING + group);
    bzd_row_add_id(&name, id);
    return name;
}

struct bzd_row_name bzd_name_of_group(struct bzd_slice name) {
    return (struct bzd_row_name){1, {BZD_ROW_GROUP}, name};
}

static struct bzd_row_name name_in(unsigned section, uint64_t number) {
    struct bzd_row_name name = {.size = 1, .bytes = {(uint8_t)section}};
    bzd_row_add_number(&name, number);
    return name;
}

struct bzd_row_name bzd_name_of_consumer(uint64_t group, struct bzd_slice name) {
    struct bzd_row_name whole = name_in(BZD_ROW_CONSUMER, group);
    whole.rest = name;
    return whole;
}

struct bzd_row_name bzd_name_of_consumer_number(uint64_t group, uint64_t consumer) {
    struct bzd_row_name name = name_in(BZD_ROW_CONSUMER_NAME, group);
    bzd_row_add_number(&name, consumer);
    return name;
}

/* -- Single rows ------------------------------------------------------------------------------------- */

/**
 * Decodes up to `count` varints from a row's value. If the row has fewer, the other numbers are unchanged.
 */
static void read_numbers(const blitzdb_element *row, uint64_t *numbers, size_t count) {
    const uint8_t *bytes = row->value;
    for (size_t at = 0, size = row->value_size; count > 0; count--) {
        uint64_t number = 0;
        unsigned shift = 0, byte;
        do {
            if (at == size)
                return;
            byte = bytes[at++];
            number |= (uint64_t)(byte & 0x7F) << shift % 64;
            shift += 7;
        } while (byte >= 0x80);
        *numbers++ = number;
    }
}

struct bzd_stream_group bzd_group_of_row(const blitzdb_element *row) {
    uint64_t n[5] = {0};
    read_numbers(row, n, 5);
    return (struct bzd_stream_group){n[0] & GROUP_MASK, {n[1], n[2]}, (int64_t)(n[3] - 1), n[4]};
}

struct bzd_stream_consumer bzd_consumer_of_row(const blitzdb_element *row) {
    uint64_t n[3] = {0};
    read_numbers(row, n, 3);
    return (struct bzd_stream_consumer){n[0], (int64_t)n[1], (int64_t)(n[2] - 1)};
}

struct bzd_stream_pending bzd_pending_of_row(const blitzdb_element *row, blitzdb_stream_id id) {
    uint64_t n[3] = {0};
    read_numbers(row, n, 3);
    return (struct bzd_stream_pending){id, n[0], (int64_t)(n[1] + id.ms), n[2] + 1};
}

const blitzdb_element *bzd_rows_find(const struct bzd_value *stream, struct bzd_row_name name,
                                     struct bzd_found *found_out) {
    bzd_row_find(stream->trees, &name, found_out);
    return found_out->is_there ? &found_out->it.element : NULL;
}

bool bzd_rows_group(const struct bzd_value *stream, struct bzd_slice name, struct bzd_stream_group *out) {
    struct bzd_found found;
    const blitzdb_element *row = bzd_rows_find(stream, bzd_name_of_group(name), &found);
    if (row != NULL)
        *out = bzd_group_of_row(row);
    return row != NULL;
}

bool bzd_rows_consumer(const struct bzd_value *stream, uint64_t group, struct bzd_slice name,
                       struct bzd_stream_consumer *out) {
    struct bzd_found found;
    const blitzdb_element *row = bzd_rows_find(stream, bzd_name_of_consumer(group, name), &found);
    if (row != NULL)
        *out = bzd_consumer_of_row(row);
    return row != NULL;
}

bool bzd_rows_pending(const struct bzd_value *stream, uint64_t group, blitzdb_stream_id id,
                      struct bzd_found *found, struct bzd_stream_pending *out) {
    const struct bzd_row_name name = bzd_name_of_pending(group, id);
    bzd_row_find_next(stream->trees, &name, found);
    if (found->is_there)
        *out = bzd_pending_of_row(&found->it.element, id);
    return found->is_there;
}

blitzdb_stream_id bzd_rows_last_entry_id(const struct bzd_value *stream) {
    struct bzd_place place;
    if (stream->trees->root == 0)
        return BZD_ID_MIN;
    bzd_place_at_rank(&place, stream->trees, bzd_value_count(stream) - 1);
    const struct bzd_slice last = bzd_place_item(&place);
    return *(const uint8_t *)last.data >= BZD_ROW_ENTRY ? bzd_row_id(last, 0) : BZD_ID_MIN;
}

struct bzd_stream_head bzd_rows_head(const struct bzd_value *stream) {
    const struct bzd_tree *tree = stream->trees;
    uint64_t n[6] = {0};
    struct bzd_decoded first;
    if (tree->root == 0)
        return (struct bzd_stream_head){0};
    bzd_type_stream.decode(bzd_tree_first(tree->home.heap, tree->root), &first);
    read_numbers(&first.element, n, 6);
    struct bzd_stream_head head = {n[0], {n[1], n[2]}, {n[3], n[4]}, n[5]};
    const blitzdb_stream_id id = bzd_rows_last_entry_id(stream);
    if (bzd_id_is_less(head.last_id, id))
        head.last_id = id;
    return head;
}

/* -- Counters ---------------------------------------------------------------------------------------- */

blitzdb_stream_info bzd_rows_info(const struct bzd_value *stream) {
    const struct bzd_stream_head head = bzd_rows_head(stream);
    struct bzd_rows entries;
    bzd_rows_of_entries(&entries, stream, BZD_ID_MIN, BZD_ID_MAX);
    const uint64_t length = bzd_rows_left(&entries);
    return (blitzdb_stream_info){.length = length,
                                 .added = head.gone + length,
                                 .first_id = bzd_rows_next(&entries) ? bzd_rows_id(&entries) : BZD_ID_MIN,
                                 .last_id = head.last_id,
                                 .max_removed_id = head.max_removed_id};
}

int64_t bzd_stream_added_up_to(const blitzdb_stream_info *info, blitzdb_stream_id id) {
    if (!bzd_id_is_less(id, info->last_id))
        return bzd_id_is_less(info->last_id, id) ? -1 : (int64_t)info->added;
    if (bzd_id_is_less(info->first_id, id) || !bzd_id_is_less(info->max_removed_id, info->first_id))
        return -1;
    return (int64_t)(info->added - info->length + !bzd_id_is_less(id, info->first_id));
}

/**
 * Returns true if a group's `entries_read` is known, and no entry at or after the group's last delivered id
 * has been deleted by id (XDEL).
 */
static bool can_count_on(const struct bzd_stream_group *group, const blitzdb_stream_info *info) {
    return group->entries_read >= 0 && (!bzd_id_is_less(BZD_ID_MIN, info->max_removed_id) ||
                                        bzd_id_is_less(info->max_removed_id, group->last_id));
}

int64_t bzd_group_count_read(const struct bzd_stream_group *group, const blitzdb_stream_info *info,
                             blitzdb_stream_id id) {
    if (can_count_on(group, info) && !bzd_id_is_less(group->last_id, info->first_id))
        return (int64_t)((uint64_t)group->entries_read + 1);
    return bzd_stream_added_up_to(info, id);
}

int64_t bzd_group_lag(const struct bzd_stream_group *group, const blitzdb_stream_info *info) {
    if (info->length == 0 || (bzd_id_is_less(group->last_id, info->first_id) &&
                              bzd_id_is_less(info->max_removed_id, info->first_id)))
        return (int64_t)info->length;
    const int64_t read =
        can_count_on(group, info) ? group->entries_read : bzd_stream_added_up_to(info, group->last_id);
    return read >= 0 ? (int64_t)(info->added - (uint64_t)read) : -1;
}

/* -- Iterating --------------------------------------------------------------------------------------- */

static void begin(struct bzd_rows *rows, const struct bzd_tree *tree, size_t prefix_size,
                  struct bzd_ranks ranks) {
    rows->tree = tree;
    rows->ranks = ranks;
    rows->prefix_size = prefix_size;
    rows->is_backwards = rows->alternates = rows->can_step = false;
}

void bzd_rows_of_entries(struct bzd_rows *rows, const struct bzd_value *stream, blitzdb_stream_id min,
                         blitzdb_stream_id max) {
    static const struct bzd_row_name none;
    begin(rows, stream->trees, 0, bzd_row_span(stream->trees, &none, min, max));
}

void bzd_rows_of_pending(struct bzd_rows *rows, const struct bzd_value *stream, uint64_t group,
                         const struct bzd_stream_consumer *consumer, blitzdb_stream_id min,
                         blitzdb_stream_id max) {
    const struct bzd_tree *tree = &stream->trees[consumer != NULL];
    const struct bzd_row_name prefix =
        consumer != NULL ? bzd_row_owner(group, consumer->number) : bzd_row_section(BZD_ROW_PENDING + group);
    begin(rows, tree, prefix.size, bzd_row_span(tree, &prefix, min, max));
}

/** Iterates over all names that begin with a prefix, whose first byte must not be 0xFF. */
static void begin_with(struct bzd_rows *rows, const struct bzd_tree *tree, struct bzd_row_name prefix) {
    struct bzd_row_name behind = prefix;
    while (++behind.bytes[behind.size - 1] == 0)
        behind.size--;
    begin(rows, tree, prefix.size,
          (struct bzd_ranks){bzd_row_rank(tree, &prefix), bzd_row_rank(tree, &behind)});
}

void bzd_rows_of_name(struct bzd_rows *rows, const struct bzd_tree *tree, struct bzd_row_name name) {
    struct bzd_found found;
    if (name.rest.data == NULL) {
        begin_with(rows, tree, name);
        return;
    }
    bzd_row_find(tree, &name, &found);
    const uint64_t rank = bzd_place_rank(found.places);
    begin(rows, tree, name.size, (struct bzd_ranks){rank, rank + found.is_there});
}

void bzd_rows_of_groups(struct bzd_rows *rows, const struct bzd_value *stream) {
    begin_with(rows, stream->trees, bzd_row_section(BZD_ROW_GROUP));
}

void bzd_rows_of_consumers(struct bzd_rows *rows, const struct bzd_value *stream, unsigned section,
                           uint64_t group) {
    begin_with(rows, stream->trees, name_in(section, group));
}

bool bzd_rows_next(struct bzd_rows *rows) {
    if (bzd_rows_left(rows) == 0)
        return false;
    const uint64_t rank = rows->is_backwards ? --rows->ranks.end : rows->ranks.begin++;
    if (rows->can_step)
        return bzd_place_step(&rows->place, rows->is_backwards);
    bzd_place_at_rank(&rows->place, rows->tree, rank);
    rows->can_step = !rows->alternates;
    rows->is_backwards ^= rows->alternates;
    return true;
}

/* -- Entries ----------------------------------------------------------------------------------------- */

void bzd_entry_of_row(const struct bzd_value *stream, const blitzdb_element *row,
                      struct bzd_stream_entry *entry) {
    const unsigned number = bzd_row_list_number(row), number_size = row->value_size > 0;
    entry->values = bzd_slice_of((const uint8_t *)row->value + number_size, row->value_size - number_size);
    if (number == 0) {
        struct bzd_cursor cursor = bzd_cursor_over(entry->values);
        entry->list = bzd_cursor_sized(&cursor, BLITZDB_SIZE_MAX);
        entry->values = bzd_slice_of(cursor.at, bzd_cursor_left(&cursor));
        /* The lists follow the head row, so the number of a list is its rank. */
    } else if (number != entry->list_number) {
        struct bzd_decoded list;
        bzd_value_at(stream, number < bzd_value_count(stream) ? number : 0, &list);
        entry->list = bzd_row_value(&list.element);
    }
    entry->id = bzd_row_id(bzd_element_name(row), 0);
    entry->list_number = number;
}

int bzd_stream_entry_show(const struct bzd_stream_entry *entry, blitzdb_stream_entry_fn see, void *user) {
    struct bzd_cursor names = bzd_cursor_over(entry->list), values = bzd_cursor_over(entry->values);
    const uint64_t count = bzd_cursor_varint(&names);
    blitzdb_stream_entry shown = {entry->id,
                                  count < entry->list.size ? (size_t)count : 0,
                                  {names.at, names.end, values.at, values.end}};
    return see(user, &shown);
}

int blitzdb_stream_next_field(blitzdb_stream_entry *entry, blitzdb_element *field_out) {
    if (entry == NULL || field_out == NULL || entry->field_count == 0)
        return 0;
    struct bzd_cursor names = {entry->opaque[0], entry->opaque[1], false};
    struct bzd_cursor values = {entry->opaque[2], entry->opaque[3], false};
    const struct bzd_slice name = bzd_cursor_sized(&names, BLITZDB_SIZE_MAX);
    const struct bzd_slice value = --entry->field_count > 0
                                       ? bzd_cursor_sized(&values, BLITZDB_SIZE_MAX)
                                       : bzd_slice_of(values.at, bzd_cursor_left(&values));
    entry->opaque[0] = names.at;
    entry->opaque[2] = values.at;
    *field_out = (blitzdb_element){name.data, name.size, value.data, value.size, 0, 0};
    return 1;
}
