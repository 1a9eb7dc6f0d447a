/*
 * Compares random calls on a stream with plain arrays: through every kind of handle, across restarts, with a
 * read view open, and with each allocation failing in turn.
 */
#include <errno.h>

#include "base/alloc.h"
#include "collections/scope.h"
#include "rng.h"

#include "../collections/collection_fixture.h"

TestSuite(stream_model, .init = fixture_open, .fini = fixture_close, .timeout = 300);

enum { ENTRIES = 6000, GROUPS = 3, CONSUMERS = 20, IDS = 4 };

/** Entries are numbered from 1. */
static struct model {
    unsigned last;
    bool has[ENTRIES];
    struct group {
        bool is_there, knows[CONSUMERS + 1];
        unsigned read;
        struct pending {
            unsigned consumer, deliveries; /**< `consumer` is 0 if the entry is not pending. */
            int64_t delivered_ms;
        } pending[ENTRIES];
    } groups[GROUPS];
} model;

enum kind {
    ADD,
    TRIM,
    REMOVE,
    ACKNOWLEDGE,
    DELIVER,
    CLAIM,
    REWIND,
    REMOVE_CONSUMER,
    CREATE_GROUP,
    REMOVE_GROUP
};

static struct step {
    enum kind kind;
    unsigned group, consumer, flags, number, count, entries[IDS];
} step;

static struct rng rng = {3};
static char text[4000];
static bool counts_blocks;

blitzdb_status real_alloc(struct bzd_arena *arena, size_t size,
                          bzd_ref *ref_out) __asm__("__real_bzd_arena_alloc");
blitzdb_status counted_alloc(struct bzd_arena *arena, size_t size,
                             bzd_ref *ref_out) __asm__("__wrap_bzd_arena_alloc");

/** Makes each block an allocation of the environment, which may fail. */
blitzdb_status counted_alloc(struct bzd_arena *arena, size_t size, bzd_ref *ref_out) {
    void *token = counts_blocks ? bzd_alloc(arena->env, 1) : NULL;
    if (counts_blocks && token == NULL)
        return BLITZDB_NO_MEMORY;
    bzd_free(arena->env, token);
    return real_alloc(arena, size, ref_out);
}

/** Returns an id that grows with the entry's number, through every encoded width of both its parts. The
 * factor is irregular, because zero bytes would hide a wrong mask. */
static blitzdb_stream_id id_of(unsigned entry) {
    const uint64_t tick = entry / 320, rest = entry % 320;
    return (blitzdb_stream_id){tick * tick * tick * 0x81C3A5976B,
                               rest < 264 ? rest : ((uint64_t)2 << (rest - 257)) + 8};
}

/**
 * Returns an entry's fields. There are more lists of names than can be shared, with empty and long names and
 * values.
 */
static size_t fields_of(unsigned entry, blitzdb_element fields[3]) {
    for (unsigned i = 0; i < 3; i++)
        fields[i] = (blitzdb_element){text + i,
                                      entry % 97 == 0 ? 2100 : entry % 13,
                                      text + entry % 200,
                                      entry % 31 == 0 ? 400 : (entry + i) % 40,
                                      0,
                                      0};
    return 1 + entry % 3;
}

static blitzdb_stream_reader reader_of(unsigned group, unsigned consumer) {
    return (blitzdb_stream_reader){text, (size_t)group * group * 300, consumer > 0 ? text : NULL,
                                   consumer > 0 ? consumer - 1 : 0};
}

static unsigned below(unsigned count) {
    return (unsigned)(rng_next(&rng) % count);
}

static void choose_step(void) {
    static const unsigned minds[] = {0, BLITZDB_STREAM_DROP_PENDING, BLITZDB_STREAM_ONLY_ACKED};
    step =
        (struct step){.kind = below(2) == 0 ? ADD : (enum kind)below(below(6) == 0 ? CREATE_GROUP : REWIND)};
    step.group = below(GROUPS);
    step.consumer = 1 + below(CONSUMERS);
    step.count = below(2) == 0 ? 1 : 1 + below(IDS);
    for (unsigned i = 0; i < IDS; i++)
        step.entries[i] = below(model.last + 2);
    if (!model.groups[step.group].is_there || below(step.group == 2 ? 100 : 1500) == 0)
        step.kind = model.groups[step.group].is_there ? REMOVE_GROUP : CREATE_GROUP;
    if (step.kind == REMOVE_CONSUMER && !model.groups[step.group].knows[step.consumer])
        step.kind = DELIVER;
    const unsigned dice = below(4), mind = minds[below(3)];
    const unsigned trims = mind | (dice == 0 ? BLITZDB_STREAM_MIN_ID : BLITZDB_STREAM_MAX_LENGTH);
    const unsigned flags[REMOVE_GROUP + 1] = {[ADD] = BLITZDB_STREAM_GIVEN_ID | (dice < 3 ? trims : 0),
                                              [TRIM] = trims,
                                              [REMOVE] = mind,
                                              [ACKNOWLEDGE] = dice == 0 ? BLITZDB_STREAM_REMOVE | mind : 0,
                                              [DELIVER] = dice == 0       ? BLITZDB_STREAM_AGAIN
                                                          : below(8) == 0 ? BLITZDB_STREAM_NO_ACK
                                                                          : 0,
                                              [CLAIM] = dice == 0 ? BLITZDB_STREAM_FORCE : 0};
    step.flags = flags[step.kind];
    step.number = step.kind > TRIM ? 1 + below(below(2) == 0 ? 3 : 60)
                  : dice == 0      ? model.last / 40 * 8
                                   : model.last * 2 / 3;
}

/* -- The model --------------------------------------------------------------------------------------- */

static bool has(unsigned flag) {
    return (step.flags & flag) != 0;
}

static unsigned length_of_model(void) {
    unsigned count = 0;
    for (unsigned i = 1; i <= model.last; i++)
        count += model.has[i];
    return count;
}

static bool remove_from_model(unsigned entry) {
    for (struct group *group = model.groups; group < model.groups + GROUPS; group++) {
        if (has(BLITZDB_STREAM_DROP_PENDING))
            group->pending[entry].consumer = 0;
        if (has(BLITZDB_STREAM_ONLY_ACKED) && group->is_there &&
            (group->read < entry || group->pending[entry].consumer != 0))
            return false;
    }
    model.has[entry] = false;
    return true;
}

static void trim_model(void) {
    for (unsigned i = 1, left = length_of_model();
         i <= model.last &&
         (has(BLITZDB_STREAM_MIN_ID) ? i : step.number) < (has(BLITZDB_STREAM_MIN_ID) ? step.number : left);
         i++)
        left -= model.has[i] && remove_from_model(i);
}

static void give(struct pending *pending, unsigned deliveries) {
    *pending = (struct pending){step.consumer, deliveries, mem_env_now_ms(disk)};
}

static void deliver_in_model(struct group *group) {
    const bool again = has(BLITZDB_STREAM_AGAIN);
    for (unsigned i = 1 + (again ? step.entries[0] : group->read), left = step.number;
         i <= model.last && left > 0; i++) {
        if (again ? group->pending[i].consumer != step.consumer : !model.has[i])
            continue;
        left--;
        group->read = again ? group->read : i;
        if (model.has[i] && !has(BLITZDB_STREAM_NO_ACK))
            give(&group->pending[i], again ? group->pending[i].deliveries + 1 : 1);
    }
}

static void name_in_model(struct pending *pending, unsigned entry) {
    const bool is_pending = pending->consumer != 0;
    if (step.kind == ACKNOWLEDGE || (step.kind == CLAIM && !model.has[entry]))
        pending->consumer = 0;
    else if (step.kind == CLAIM && (is_pending ? mem_env_now_ms(disk) - pending->delivered_ms >= step.number
                                               : has(BLITZDB_STREAM_FORCE)))
        give(pending, is_pending ? pending->deliveries + 1 : 2);
    if (step.kind == REMOVE || (is_pending && has(BLITZDB_STREAM_REMOVE)))
        (void)remove_from_model(entry);
}

static void step_in_model(void) {
    struct group *group = &model.groups[step.group];
    if (step.kind == ADD)
        model.has[++model.last] = true;
    if (has(BLITZDB_STREAM_MIN_ID | BLITZDB_STREAM_MAX_LENGTH))
        trim_model();
    for (unsigned i = 0; i < step.count; i++)
        name_in_model(&group->pending[step.entries[i]], step.entries[i]);
    if (step.kind == DELIVER)
        deliver_in_model(group);
    if (step.kind == DELIVER || step.kind == CLAIM || step.kind == REMOVE_CONSUMER)
        group->knows[step.consumer] = step.kind != REMOVE_CONSUMER;
    for (unsigned i = 0; step.kind == REMOVE_CONSUMER && i <= model.last; i++)
        if (group->pending[i].consumer == step.consumer)
            group->pending[i].consumer = 0;
    if (step.kind >= CREATE_GROUP)
        memset(group, 0, sizeof *group);
    group->is_there = step.kind != REMOVE_GROUP;
    if (step.kind == REWIND || step.kind == CREATE_GROUP)
        group->read = step.entries[0];
}

/* -- Comparing --------------------------------------------------------------------------------------- */

static uint64_t sum;

static void mix(uint64_t one, uint64_t other) {
    sum = ((sum ^ sum >> 29 ^ one) * 0x100000001B3 + other + 1) * 0x9E3779B97F4A7C15;
}

/** All byte strings are ranges of `text`, so their ends identify them. */
static void mix_bytes(const uint8_t *bytes, size_t size) {
    mix(size, size > 0 ? bytes[0] * 256u + bytes[size - 1] : 0);
}

static void mix_field(const blitzdb_element *field) {
    mix_bytes(field->data, field->size);
    mix_bytes(field->value, field->value_size);
}

static int mix_entry(void *user, blitzdb_stream_entry *entry) {
    mix(entry->id.ms, entry->id.sequence);
    for (blitzdb_element field; blitzdb_stream_next_field(entry, &field);)
        mix_field(&field);
    return user != NULL;
}

static int mix_pending(void *user, const blitzdb_stream_pending *pending) {
    mix(pending->id.ms, pending->id.sequence);
    mix_bytes(pending->consumer, pending->consumer_size);
    mix((uint64_t)pending->delivered_ms, pending->deliveries);
    return user != NULL;
}

static int mix_group(void *handle, const blitzdb_stream_group *group) {
    mix(group->last_id.ms, group->last_id.sequence);
    for (unsigned consumer = 0; consumer <= CONSUMERS; consumer++) {
        blitzdb_stream_reader reader = reader_of(0, consumer);
        reader.group_size = group->name_size;
        sum += blitzdb_stream_list_pending(handle, NULL, 0, &reader, NULL, mix_pending, NULL, NULL) !=
               BLITZDB_OK;
    }
    mix(group->consumers, group->pending);
    return 0;
}

static uint64_t sum_of_value(blitzdb_value *value) {
    blitzdb *handle = blitzdb_value_handle(value);
    blitzdb_stream_info info;
    cr_assert(bzd_tree_is_valid(&value->value.trees[0]) && bzd_tree_is_valid(&value->value.trees[1]));
    OK(blitzdb_stream_describe(handle, NULL, 0, &info));
    sum = info.added << 32 | info.length;
    mix(info.last_id.ms, info.last_id.sequence);
    OK(blitzdb_stream_range(handle, NULL, 0, NULL, mix_entry, NULL, NULL));
    OK(blitzdb_stream_list_groups(handle, NULL, 0, NULL, 0, mix_group, handle, NULL));
    return sum + bzd_tree_count(value->value.trees->home.heap, value->value.trees[1].root);
}

/** Adds a group of the model to the checksum, and returns the number of its pending entries. */
static unsigned mix_model_group(const struct group *group) {
    unsigned consumers = 0, count = 0;
    mix(id_of(group->read).ms, id_of(group->read).sequence);
    for (unsigned consumer = 0; consumer <= CONSUMERS; consumers += group->knows[consumer++])
        for (unsigned i = 1; i <= model.last; i++) {
            const struct pending *it = &group->pending[i];
            if (it->consumer == 0 || (consumer != 0 && consumer != it->consumer))
                continue;
            (void)mix_pending(NULL, &(blitzdb_stream_pending){id_of(i), text, it->consumer - 1,
                                                              it->delivered_ms, it->deliveries});
            count += consumer == 0;
        }
    mix(consumers, count);
    return count;
}

static uint64_t sum_of_model(void) {
    unsigned pending = 0;
    sum = (uint64_t)model.last << 32 | length_of_model();
    mix(id_of(model.last).ms, id_of(model.last).sequence);
    for (unsigned i = 1; i <= model.last; i++) {
        blitzdb_element fields[3];
        if (model.has[i])
            mix(id_of(i).ms, id_of(i).sequence);
        for (size_t k = 0; model.has[i] && k < fields_of(i, fields); k++)
            mix_field(&fields[k]);
    }
    for (unsigned i = 0; i < GROUPS; i++)
        pending += model.groups[i].is_there ? mix_model_group(&model.groups[i]) : 0;
    return sum + pending;
}

/* -- The database ------------------------------------------------------------------------------------ */

static blitzdb_status step_through(blitzdb *on) {
    const blitzdb_stream_reader reader = reader_of(step.group, step.consumer);
    const blitzdb_stream_id ids[IDS] = {id_of(step.entries[0]), id_of(step.entries[1]),
                                        id_of(step.entries[2]), id_of(step.entries[3])};
    const blitzdb_stream_group group = {.name = text, .name_size = reader.group_size, .last_id = ids[0]};
    const blitzdb_stream_options options = {sizeof options,     step.flags,  0, id_of(model.last + 1),
                                            id_of(step.number), step.number, 0, 0};
    const blitzdb_stream_delivery delivery = {sizeof delivery, step.flags, .limit = step.number,
                                              .after = ids[0], .min_idle_ms = step.number};
    blitzdb_element fields[3];
    switch (step.kind) {
    case ADD:
        return blitzdb_stream_add(on, T("s"), fields_of(model.last + 1, fields), fields, &options, NULL);
    case TRIM:
        return blitzdb_stream_trim(on, T("s"), &options, NULL);
    case REMOVE:
        return blitzdb_stream_remove(on, T("s"), step.count, ids, step.flags, NULL, NULL);
    case ACKNOWLEDGE:
        return blitzdb_stream_acknowledge(on, T("s"), text, reader.group_size, step.count, ids, step.flags,
                                          NULL, NULL);
    case DELIVER:
        return blitzdb_stream_deliver(on, T("s"), &reader, &delivery, mix_entry, NULL, NULL);
    case CLAIM:
        return blitzdb_stream_claim(on, T("s"), &reader, step.count, ids, &delivery, mix_entry, NULL, NULL);
    case REWIND:
        return blitzdb_stream_set_group(on, T("s"), &group, 0);
    case REMOVE_CONSUMER:
        return blitzdb_stream_remove_consumer(on, T("s"), &reader, NULL);
    case CREATE_GROUP:
        return blitzdb_stream_create_group(on, T("s"), &group, 0);
    default:
        return blitzdb_stream_remove_group(on, T("s"), text, reader.group_size);
    }
}

static blitzdb_status step_in_batch(void) {
    blitzdb_batch *batch = NULL;
    blitzdb *inside = NULL;
    blitzdb_status status = blitzdb_batch_create(db, &batch);
    status = status == BLITZDB_OK ? blitzdb_batch_handle(batch, &inside) : status;
    status = status == BLITZDB_OK ? step_through(inside) : status;
    status = status == BLITZDB_OK ? blitzdb_batch_commit(batch, 0, NULL) : status;
    blitzdb_batch_destroy(batch);
    return status;
}

/** Makes the step and rolls it back, in both of the ways that exist. */
static void rehearse(void) {
    const blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    const blitzdb_key key = {"s", 1, 0};
    blitzdb_section *section;
    blitzdb_txn *txn;
    blitzdb *inside;
    OK(blitzdb_section_begin_optimistic(db, &options, &section));
    OK(blitzdb_section_handle(section, 0, &inside));
    OK(blitzdb_section_add_keys(section, &key, 1));
    OK(step_through(inside));
    OK(blitzdb_section_rollback(section));
    OK(blitzdb_txn_begin(db, &key, 1, &txn));
    OK(blitzdb_txn_handle(txn, 0, &inside));
    OK(step_through(inside));
    blitzdb_txn_abort(txn);
}

/** With faults, the step is retried until the fault comes too late to hit it, or is sometimes abandoned. */
static void take_step(void) {
    const unsigned way = below(8);
    blitzdb_status status = BLITZDB_NO_MEMORY;
    choose_step();
    if (has(BLITZDB_STREAM_MAX_LENGTH) && below(3) == 0)
        step.number = length_of_model();
    mem_env_advance_ms(disk, below(2));
    if (way == 0)
        rehearse();
    blitzdb_value *view = NULL; /* With a read view, every changed path has to be copied. */
    if (way >= 6)
        OK(blitzdb_value_freeze(db, T("s"), ANY, &view));
    for (unsigned nth = 1; status == BLITZDB_NO_MEMORY && (nth == 1 || below(30) > 0); nth++) {
        if (counts_blocks)
            mem_env_fail(disk,
                         &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = nth, .error = ENOMEM});
        status = way == 1 ? step_in_batch() : step_through(db);
        mem_env_disarm(disk);
    }
    blitzdb_value_destroy(view);
    if (status == BLITZDB_OK)
        step_in_model();
    else
        cr_assert(counts_blocks && status == BLITZDB_NO_MEMORY, "step %d: %d", step.kind, status);
}

static void assert_no_page_is_lost(void) {
    struct bzd_heap *heap = &db->core->store.heap;
    OK(del_text(db, "s"));
    bzd_heap_collect_bytes(heap, UINT64_MAX);
    for (unsigned i = 0; i < BZD_HEAP_ARENAS; i++)
        cr_assert_eq(atomic_load(&heap->arenas[i].used_bytes), 0);
}

static void play(unsigned rounds) {
    for (size_t i = 0; i < sizeof text; i++)
        text[i] = (char)(i % 251);
    OK(blitzdb_stream_set_ids(db, T("s"), &(blitzdb_stream_info){0}, 0));
    for (unsigned round = 1; round <= rounds; round++) {
        const uint64_t expected = sum_of_model();
        blitzdb_value *frozen;
        OK(blitzdb_value_freeze(db, T("s"), ANY, &frozen));
        for (unsigned i = 0; i < 100; i++)
            take_step();
        cr_assert_eq(sum_of_value(frozen), expected, "round %u", round);
        blitzdb_value_destroy(frozen);
        if (round % 13 == 0)
            OK(blitzdb_snapshot(db, NULL));
        if (round % 20 == 10)
            reopen();
    }
    assert_no_page_is_lost();
}

/* The stream grows until its tree has two levels of nodes. */
Test(stream_model, agrees) {
    play(55);
}

/* A call that fails has changed nothing, in memory or in the log. */
Test(stream_model, agrees_without_memory) {
    counts_blocks = true;
    play(25);
}
