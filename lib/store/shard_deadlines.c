#include "store/shard_deadlines.h"

/** A visit of the entries in a range. */
struct visit {
    const struct bzd_shard *shard;
    enum bzd_deadline_kind kind;
    int64_t now_ms;
    int64_t earliest_ms; /**< of the entries that are not listed */
    struct bzd_due_entries *due;
};

static void prefetch_entry(void *user, bzd_ref ref) {
    const struct visit *visit = user;
    __builtin_prefetch(bzd_arena_at(visit->shard->arena, ref));
}

static void sort_entry(void *user, bzd_ref ref) {
    struct visit *visit = user;
    int64_t deadline_ms = bzd_shard_deadline_of(visit->shard, ref, visit->kind);
    if (deadline_ms <= visit->now_ms && visit->due->count < BZD_DUE_MAX)
        visit->due->refs[visit->due->count++] = ref;
    else if (deadline_ms < visit->earliest_ms)
        visit->earliest_ms = deadline_ms;
}

void bzd_shard_take_due(struct bzd_shard *shard, enum bzd_deadline_kind kind, uint32_t range, int64_t now_ms,
                        struct bzd_due_entries *due_out) {
    const struct bzd_table *table = &shard->table;
    struct bzd_deadlines *index = &shard->deadlines[kind];
    struct visit visit = {shard, kind, now_ms, BZD_NEVER, due_out};
    bzd_rwlock_assert_write_held(&shard->lock);
    BZD_ASSERT(index->range_count == 1 || index->range_count <= table->bucket_count);
    due_out->count = 0;
    for (uint64_t bucket = range; bucket < table->bucket_count; bucket += index->range_count)
        bzd_table_visit_bucket(table, (uint32_t)bucket, prefetch_entry, &visit);
    for (uint64_t bucket = range; bucket < table->bucket_count; bucket += index->range_count)
        bzd_table_visit_bucket(table, (uint32_t)bucket, sort_entry, &visit);
    bzd_deadlines_set(index, range, visit.earliest_ms);
}

uint32_t bzd_shard_distance_to_expiring(const struct bzd_shard *shard, uint32_t bucket) {
    const struct bzd_deadlines *index = &shard->deadlines[BZD_KEY_DEADLINES];
    uint32_t bucket_count = shard->table.bucket_count, range = bzd_deadlines_range_of(index, bucket);
    if (bzd_deadlines_earliest(index) == BZD_NEVER)
        return bucket_count;
    uint32_t next = bzd_deadlines_find(index, range, BZD_NEVER - 1);
    if (next == index->range_count)
        next += bzd_deadlines_find(index, 0, BZD_NEVER - 1);
    uint32_t distance = next - range, to_end = bucket_count - bucket;
    return distance < to_end ? distance : to_end + bzd_deadlines_find(index, 0, BZD_NEVER - 1);
}

void bzd_shard_recheck_bucket(struct bzd_shard *shard, uint32_t bucket) {
    const struct bzd_deadlines *index = &shard->deadlines[BZD_KEY_DEADLINES];
    struct bzd_due_entries none;
    /* An index that was refused memory has large ranges, which are not worth reading for one bucket. */
    if (shard->table.bucket_count / index->range_count < 2)
        bzd_shard_take_due(shard, BZD_KEY_DEADLINES, bzd_deadlines_range_of(index, bucket), INT64_MIN, &none);
}

bool bzd_shard_report_expired(struct bzd_shard *shard, uint64_t hash) {
    /* A key that is pushed out of its slot is removed in its turn, because it is in the index too. */
    _Atomic uint32_t *slot = &shard->reported[(hash >> 32) % BZD_REPORTED_MAX];
    uint32_t mark = (uint32_t)hash | UINT32_C(1) << 31;
    if (atomic_load_explicit(slot, memory_order_relaxed) == mark)
        return false;
    atomic_store_explicit(slot, mark, memory_order_relaxed);
    atomic_store(&shard->has_ranges_to_visit, true);
    return true;
}
