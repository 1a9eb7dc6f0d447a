/**
 * Each partition has an index of its deadlines (store/deadlines.h), so only the ranges of keys that have
 * something due are visited, earliest first. A *piece* is a few ranges under one hold of the write lock. The
 * shards take turns, so that the same lock is not wanted again at once.
 *
 * A removal needs no record, because the deadline is in the log. It is logged only in consensus mode, where
 * followers remove nothing by themselves, and so stay equal to the leader whatever their clocks say.
 */
#include "write/expire.h"

#include "store/key_events.h"
#include "store/shard_deadlines.h"
#include "write/txn_log.h"

enum {
    /* Work is counted in units of reading one entry. */
    COST_RANGE = 16,
    COST_REMOVAL = 8,
    COST_PAGE = 128,
    COST_MAPPING = 8192,
    BYTES_PER_COST = 256,
    PIECE_COST_MAX = 256,   /* A reader may wait for one piece, some tens of microseconds. */
    ROUND_COST_MAX = 32768, /* This is about half a millisecond. */
    PAGES_PER_PIECE = 16,   /* the most pages of one collection that a piece processes */
};

struct piece {
    struct bzd_core *core;
    struct bzd_shard *shard;
    struct bzd_partition *partition; /**< the partition that is being visited, or NULL */
    int64_t now_ms;
    /** The arena's count of mapped and unmapped regions when their cost was last added to `cost`. */
    uint64_t mappings;
    uint32_t cost;
    uint32_t removed; /**< the number of keys removed from `partition` */
    bool has_failed;  /**< A removal failed for memory or in the log, so an immediate retry is useless. */
};

/** Reports that expired elements were removed, and removes the entry if they were its last elements. */
static void note_expired_elements(struct piece *piece, bzd_ref ref, bool is_empty) {
    const struct bzd_store *store = &piece->core->store;
    struct bzd_shard *shard = piece->shard;
    struct bzd_entry entry;
    bzd_entry_decode(bzd_arena_at(shard->arena, ref), &entry);
    uint64_t hash = bzd_store_hash(store, entry.keyspace, entry.key);
    bzd_shard_notify(shard, hash, BZD_WATCHED_PUT);
    if (bzd_key_events_wanted(shard))
        bzd_key_events_tell(store, shard, entry.keyspace, entry.key, BLITZDB_KEY_FIELDS_EXPIRED);
    if (bzd_key_events_wanted(shard) && is_empty)
        bzd_key_events_tell(store, shard, entry.keyspace, entry.key, BLITZDB_KEY_EMPTIED);
    if (is_empty)
        bzd_shard_remove(shard, hash, ref);
    piece->removed += is_empty;
}

/** Appends a REMOVE for each expired element in the page that bzd_tree_expire() takes next. */
static blitzdb_status list_expired(const struct bzd_value *value, int64_t now_ms, struct bzd_buffer *edits) {
    struct bzd_place place;
    blitzdb_status status = BLITZDB_OK;
    if (!bzd_place_at_due(&place, value->trees, now_ms))
        return status;
    do {
        struct bzd_decoded it;
        value->type->decode(bzd_place_item(&place), &it);
        const struct bzd_edit edit = {.kind = BZD_EDIT_REMOVE,
                                      .element = {.data = it.element.data, .size = it.element.size}};
        if (bzd_is_past(it.element.expire_at_ms, now_ms))
            status = bzd_edit_append(edits, &edit);
    } while (status == BLITZDB_OK && place.index + 1 < place.page->head.count &&
             bzd_place_step(&place, false));
    return status;
}

/**
 * Calls bzd_tree_expire(), and logs `record`, which lists the removed elements. Returns false, and logs
 * nothing, if the log refuses the record or bzd_tree_expire() returns false.
 */
static bool expire_as_recorded(const struct piece *piece, struct bzd_value *value,
                               const struct bzd_record *record) {
    struct bzd_log *log = &piece->core->log;
    size_t size = bzd_record_size(record);
    if (size > BZD_LOG_RECORD_MAX ||
        bzd_txn_log_need_format(&piece->core->handles[0][0], bzd_record_format_of(record)) != BLITZDB_OK ||
        bzd_log_promise(log, size) != BLITZDB_OK)
        return false;
    if (!bzd_tree_expire(value->trees, piece->now_ms)) {
        bzd_log_withdraw(log, size);
        return false;
    }
    (void)bzd_record_encode(bzd_log_append_anyway(log, size), record);
    (void)bzd_log_append_end(log, size, 1);
    value->version++;
    return true;
}

/** Works like bzd_tree_expire(), but also logs the removals, as consensus mode requires. */
static __attribute__((cold)) bool expire_logged(const struct piece *piece, bzd_ref ref,
                                                struct bzd_value *value) {
    struct bzd_buffer edits = {.env = &piece->core->env};
    struct bzd_entry entry;
    bzd_entry_decode(bzd_arena_at(piece->shard->arena, ref), &entry);
    bool goes_on = list_expired(value, piece->now_ms, &edits) == BLITZDB_OK;
    const struct bzd_record record = {.type = BZD_RECORD_EDIT,
                                      .keyspace = entry.keyspace,
                                      .key = entry.key,
                                      .value = {edits.data, edits.size},
                                      .version = value->version,
                                      .collection = entry.collection};
    if (goes_on)
        goes_on = edits.size > 0 ? expire_as_recorded(piece, value, &record)
                                 : bzd_tree_expire(value->trees, piece->now_ms);
    bzd_buffer_deinit(&edits);
    return goes_on;
}

/** Removes the expired elements from some pages of a collection. */
static void expire_elements(struct piece *piece, bzd_ref ref) {
    struct bzd_value value;
    bzd_shard_value(piece->shard, ref, &value);
    bzd_ref edited = bzd_shard_begin_edit(piece->shard, ref);
    if (edited == 0) {
        bzd_shard_add_deadlines(piece->shard, ref);
        piece->has_failed = true;
        return;
    }
    uint64_t count = bzd_value_count(&value);
    unsigned pages = 0;
    while (pages < PAGES_PER_PIECE &&
           (piece->core->uses_consensus ? expire_logged(piece, ref, &value)
                                        : bzd_tree_expire(value.trees, piece->now_ms)))
        pages++;
    piece->cost += COST_PAGE * pages;
    piece->has_failed |= pages == 0;
    ref = bzd_shard_end_edit(piece->shard, ref, edited, &value);
    uint64_t left = bzd_value_count(&value);
    atomic_fetch_add_explicit(&piece->shard->expired_elements, count - left, memory_order_relaxed);
    if (left < count)
        note_expired_elements(piece, ref, left == 0);
}

static void expire_key(struct piece *piece, bzd_ref ref) {
    const struct bzd_store *store = &piece->core->store;
    struct bzd_shard *shard = piece->shard;
    struct bzd_entry entry;
    bzd_entry_decode(bzd_arena_at(shard->arena, ref), &entry);
    if (piece->core->uses_consensus && bzd_txn_log_append_removal(piece->core, &entry) != BLITZDB_OK) {
        bzd_shard_add_deadlines(shard, ref);
        piece->has_failed = true;
        return;
    }
    uint64_t bytes_cost = bzd_shard_memory_of(shard, ref) / BYTES_PER_COST;
    piece->cost += COST_REMOVAL + (bytes_cost < PIECE_COST_MAX ? (uint32_t)bytes_cost : PIECE_COST_MAX);
    if (bzd_key_events_wanted(shard))
        bzd_key_events_tell(store, shard, entry.keyspace, entry.key, BLITZDB_KEY_EXPIRED);
    bzd_shard_remove(shard, bzd_store_hash(store, entry.keyspace, entry.key), ref);
    bzd_shard_count_expired(shard);
    piece->removed++;
}

/** Returns true if the piece has taken long enough. Unmapping a region costs more than anything else here. */
static bool is_over(struct piece *piece) {
    uint64_t mappings = bzd_arena_mappings(piece->shard->arena);
    piece->cost += mappings != piece->mappings ? COST_MAPPING : 0;
    piece->mappings = mappings;
    return piece->cost >= PIECE_COST_MAX;
}

/** Removes what is due in a range. Entries for which the piece has no time left go back into the index. */
static void visit_range(struct piece *piece, enum bzd_deadline_kind kind, uint32_t range) {
    struct bzd_shard *shard = piece->shard;
    struct bzd_due_entries due;
    bzd_shard_take_due(shard, piece->partition, kind, range, piece->now_ms, &due);
    for (size_t i = 0; i < due.count; i++)
        if (i > 0 && is_over(piece))
            bzd_shard_add_deadlines(shard, due.refs[i]);
        else if (bzd_entry_is_live(bzd_entry_expire_at(bzd_arena_at(shard->arena, due.refs[i])),
                                   piece->now_ms))
            expire_elements(piece, due.refs[i]);
        else
            expire_key(piece, due.refs[i]);
    piece->cost += COST_RANGE;
}

/** Adjusts the table and the schedule to the removals from the current partition, and switches to `next`. */
static void switch_partition(struct piece *piece, struct bzd_partition *next) {
    struct bzd_partition *partition = piece->partition;
    if (partition != NULL) {
        for (uint32_t i = 0; i < piece->removed && bzd_shard_maintain(piece->shard, partition->keyspace); i++)
            continue;
        bzd_partition_fit_deadlines(partition);
        bzd_shard_reschedule(piece->shard, partition->keyspace);
    }
    piece->partition = next;
    piece->removed = 0;
}

/** Returns true if removals from a partition would need records that blitzdb_format_limit() forbids. */
static bool is_postponed(const struct piece *piece, const struct bzd_partition *partition) {
    return partition != NULL && partition->keyspace >= BZD_NARROW_KEYSPACES && piece->core->uses_consensus &&
           piece->core->logs_whole_values;
}

/** Returns the partition that is due first among those whose expiry is not postponed, or NULL. */
static struct bzd_partition *find_due(struct piece *piece) {
    struct bzd_partition *first = bzd_shard_find_due(piece->shard, piece->now_ms);
    if (!is_postponed(piece, first))
        return first;
    first = NULL;
    int64_t until_ms = piece->now_ms;
    for (unsigned keyspace = 0; keyspace < BZD_NARROW_KEYSPACES; keyspace++) {
        struct bzd_partition *partition = bzd_shard_partition(piece->shard, keyspace);
        const int64_t due_ms = bzd_partition_due_ms(partition);
        if (due_ms <= until_ms) {
            first = partition;
            until_ms = due_ms;
        }
    }
    return first;
}

/** Visits the ranges in which reads have met expired keys. They come before all others that are due. */
static void visit_reported(struct piece *piece) {
    for (unsigned i = 0; i < BZD_REPORTED_MAX; i++) {
        uint32_t hash;
        struct bzd_partition *reported = bzd_shard_take_report(piece->shard, i, &hash);
        switch_partition(piece, is_postponed(piece, reported) ? NULL : reported);
        for (unsigned kind = 0; piece->partition != NULL && kind < BZD_DEADLINE_KINDS; kind++) {
            const struct bzd_deadlines *index = &piece->partition->deadlines[kind];
            if (bzd_deadlines_earliest(index) <= piece->now_ms)
                visit_range(piece, kind, bzd_deadlines_range_of(index, hash));
        }
    }
    switch_partition(piece, NULL);
}

/**
 * Expires what is due in one range of hash buckets. It picks the range with the earliest deadline if that is
 * due, or else a range whose time was inherited when the deadline index was resized. Returns false if there
 * is neither.
 */
static bool visit_next(struct piece *piece, enum bzd_deadline_kind kind) {
    struct bzd_deadlines *index = &piece->partition->deadlines[kind];
    uint32_t range;
    if (bzd_deadlines_earliest(index) <= piece->now_ms)
        range = bzd_deadlines_find_earliest(index);
    else if (!bzd_deadlines_take_unchecked(index, &range))
        return false;
    visit_range(piece, kind, range);
    return true;
}

/** Returns the time up to which expired entries may be removed. */
static int64_t removal_ms(const struct bzd_core *core, int64_t now_ms) {
    if (core->store.attachments.keeps_expired)
        return 0;
    /* A replica must not use its own clock, or it could remove a key whose expiry the primary has extended in
     * a change that is still in transit. */
    return core->is_replica ? core->replica.sweep_ms : now_ms;
}

static void begin_piece(struct piece *piece, struct bzd_core *core, struct bzd_shard *shard, int64_t now_ms) {
    bzd_rwlock_write_acquire(&shard->lock);
    *piece = (struct piece){.core = core,
                            .shard = shard,
                            .now_ms = removal_ms(core, now_ms),
                            .mappings = bzd_arena_mappings(shard->arena)};
}

static void end_piece(struct piece *piece) {
    switch_partition(piece, NULL);
    bzd_rwlock_write_release(&piece->shard->lock);
}

enum outcome {
    FINISHED,   /**< Nothing else can be removed from the shard now. */
    UNFINISHED, /**< The piece has used up its time. */
    FAILED,     /**< A removal has failed for lack of memory or in the log. */
};

/** Does one piece and adds its cost to the round. */
static enum outcome expire_in_shard(struct bzd_core *core, struct bzd_shard *shard, int64_t now_ms,
                                    uint32_t *cost) {
    struct piece piece;
    begin_piece(&piece, core, shard, now_ms);
    if (atomic_exchange(&shard->has_reports, false))
        visit_reported(&piece);
    while (!piece.has_failed && !is_over(&piece) && (piece.partition = find_due(&piece)) != NULL) {
        for (bool has_more = true; has_more && !piece.has_failed && !is_over(&piece);) {
            has_more = visit_next(&piece, BZD_KEY_DEADLINES);
            has_more |= visit_next(&piece, BZD_ELEMENT_DEADLINES);
        }
        switch_partition(&piece, NULL);
    }
    end_piece(&piece);
    *cost += COST_RANGE + piece.cost;
    return piece.has_failed ? FAILED : piece.cost >= PIECE_COST_MAX ? UNFINISHED : FINISHED;
}

bool bzd_expire_round(struct bzd_core *core) {
    const struct bzd_store *store = &core->store;
    int64_t now_ms = removal_ms(core, bzd_now_ms(core));
    uint32_t cost = 0;
    bool has_failed = false;
    uint32_t index = atomic_load_explicit(&core->expire_shard, memory_order_relaxed);
    for (uint32_t idle = 0; idle < store->shard_count && cost < ROUND_COST_MAX;) {
        struct bzd_shard *shard = &store->shards[index++ % store->shard_count];
        const bool has_work = bzd_shard_due_ms(shard) <= now_ms || atomic_load(&shard->has_reports);
        const enum outcome outcome = has_work ? expire_in_shard(core, shard, now_ms, &cost) : FINISHED;
        has_failed |= outcome == FAILED;
        idle = outcome == UNFINISHED && !has_failed ? 0 : idle + 1;
    }
    atomic_store_explicit(&core->expire_shard, index, memory_order_relaxed);
    return cost >= ROUND_COST_MAX && !has_failed;
}

int64_t bzd_expire_next_ms(const struct bzd_core *core) {
    int64_t earliest_ms = BZD_NEVER;
    bool removes = !core->is_replica && !core->store.attachments.keeps_expired;
    for (uint32_t i = 0; i < core->store.shard_count && removes; i++) {
        int64_t due_ms = bzd_shard_due_ms(&core->store.shards[i]);
        earliest_ms = due_ms < earliest_ms ? due_ms : earliest_ms;
    }
    return earliest_ms;
}

void bzd_expire_elements(struct bzd_core *core) {
    int64_t now_ms = bzd_now_ms(core);
    for (uint32_t i = 0; i < core->store.shard_count; i++) {
        struct piece piece;
        begin_piece(&piece, core, &core->store.shards[i], now_ms);
        for (struct bzd_partition *at = &piece.shard->first; at != NULL; at = bzd_partition_next(at)) {
            switch_partition(&piece, at);
            while (!piece.has_failed && visit_next(&piece, BZD_ELEMENT_DEADLINES))
                piece.cost = 0; /* No other thread uses the database yet, so a piece may be long. */
        }
        end_piece(&piece);
    }
}
