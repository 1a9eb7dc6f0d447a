#include "store/shard_deadlines.h"

#include "base/prefetch.h"

/** A visit of the entries in a range. */
struct visit {
    const struct bzd_shard *shard;
    enum bzd_deadline_kind kind;
    int64_t now_ms;
    int64_t earliest_ms; /**< the earliest deadline of the entries that are not listed */
    struct bzd_due_entries *due;
};

static void prefetch_entry(void *user, bzd_ref ref) {
    const struct visit *visit = user;
    bzd_prefetch(bzd_arena_at(visit->shard->arena, ref));
}

static void sort_entry(void *user, bzd_ref ref) {
    struct visit *visit = user;
    int64_t deadline_ms = bzd_shard_deadline_of(visit->shard, ref, visit->kind);
    if (deadline_ms <= visit->now_ms && visit->due->count < BZD_DUE_MAX)
        visit->due->refs[visit->due->count++] = ref;
    else if (deadline_ms < visit->earliest_ms)
        visit->earliest_ms = deadline_ms;
}

void bzd_shard_take_due(struct bzd_shard *shard, struct bzd_partition *partition, enum bzd_deadline_kind kind,
                        uint32_t range, int64_t now_ms, struct bzd_due_entries *due_out) {
    const struct bzd_table *table = &partition->table;
    struct bzd_deadlines *index = &partition->deadlines[kind];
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

uint32_t bzd_partition_distance_to_expiring(const struct bzd_partition *partition, uint32_t bucket) {
    const struct bzd_deadlines *index = &partition->deadlines[BZD_KEY_DEADLINES];
    uint32_t bucket_count = partition->table.bucket_count, range = bzd_deadlines_range_of(index, bucket);
    if (bzd_deadlines_earliest(index) == BZD_NEVER)
        return bucket_count;
    uint32_t next = bzd_deadlines_find(index, range, BZD_NEVER - 1);
    if (next == index->range_count)
        next += bzd_deadlines_find(index, 0, BZD_NEVER - 1);
    uint32_t distance = next - range, to_end = bucket_count - bucket;
    return distance < to_end ? distance : to_end + bzd_deadlines_find(index, 0, BZD_NEVER - 1);
}

void bzd_shard_recheck_bucket(struct bzd_shard *shard, struct bzd_partition *partition, uint32_t bucket) {
    const struct bzd_deadlines *index = &partition->deadlines[BZD_KEY_DEADLINES];
    struct bzd_due_entries none;
    /* An index that could not be enlarged has large ranges, which are not worth reading for one bucket. */
    if (partition->table.bucket_count / index->range_count < 2)
        bzd_shard_take_due(shard, partition, BZD_KEY_DEADLINES, bzd_deadlines_range_of(index, bucket),
                           INT64_MIN, &none);
}

/* The low 32 bits of a report are those of the hash. The high 32 bits are the keyspace plus one. */
bool bzd_shard_report_expired(struct bzd_shard *shard, unsigned keyspace, uint64_t hash) {
    /* If this overwrites another report, that key is still removed later, because it is also in the index of
     * deadlines. */
    _Atomic uint64_t *place = &shard->reported[(hash >> 32) % BZD_REPORTED_MAX];
    uint64_t report = (uint64_t)(keyspace + 1) << 32 | (uint32_t)hash;
    if (atomic_load_explicit(place, memory_order_relaxed) == report)
        return false;
    atomic_store_explicit(place, report, memory_order_relaxed);
    atomic_store(&shard->has_reports, true);
    return true;
}

struct bzd_partition *bzd_shard_take_report(struct bzd_shard *shard, unsigned place, uint32_t *hash_out) {
    uint64_t report = atomic_exchange(&shard->reported[place], 0);
    *hash_out = (uint32_t)report;
    return report != 0 ? bzd_shard_partition(shard, (unsigned)(report >> 32) - 1) : NULL;
}

/**
 * Sets the time of a range of the schedule to the earliest deadline of its partitions, and returns the
 * partition with that deadline. A range covers one keyspace, unless the schedule is small or could not be
 * enlarged.
 */
static struct bzd_partition *correct_schedule(struct bzd_shard *shard, uint32_t range) {
    struct bzd_partition *earliest = NULL;
    int64_t earliest_ms = BZD_NEVER;
    for (uint32_t keyspace = range; keyspace < shard->schedule_size;
         keyspace += shard->schedule.range_count) {
        struct bzd_partition *partition = bzd_shard_partition(shard, keyspace);
        int64_t due_ms = bzd_partition_due_ms(partition);
        if (due_ms < earliest_ms) {
            earliest = partition;
            earliest_ms = due_ms;
        }
    }
    bzd_deadlines_set(&shard->schedule, range, earliest_ms);
    atomic_store_explicit(&shard->due_ms, bzd_deadlines_earliest(&shard->schedule), memory_order_relaxed);
    return earliest;
}

struct bzd_partition *bzd_shard_find_due(struct bzd_shard *shard, int64_t now_ms) {
    while (bzd_deadlines_earliest(&shard->schedule) <= now_ms) {
        struct bzd_partition *partition =
            correct_schedule(shard, bzd_deadlines_find_earliest(&shard->schedule));
        if (partition != NULL && bzd_partition_due_ms(partition) <= now_ms)
            return partition;
    }
    return NULL;
}

void bzd_shard_reschedule(struct bzd_shard *shard, unsigned keyspace) {
    (void)correct_schedule(shard, bzd_deadlines_range_of(&shard->schedule, keyspace));
}
