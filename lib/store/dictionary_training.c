#include "store/dictionary_training.h"

#include "store/compressible.h"

enum {
    SAMPLE_BYTES = 4 << 20,
    SUFFICIENT_SAMPLE_BYTES = 256 << 10,
    SAMPLE_BUCKETS = 1024,       /* This many buckets are sampled in all shards together. */
    SAMPLED_VALUE_MAX = 8 << 10, /* A dictionary helps only at the start of a longer value. */
    TEST_SHARE = 8,              /* One value in this many is held back to test the dictionaries. */
    GAIN_SHARE = 24,             /* A new dictionary must save 1/GAIN_SHARE over the current state. */
    /* Once the number of keys has grown by a quarter, a saving of one part in this many is enough. Such
     * growth is rare, so it causes few changes of the dictionary. */
    GAIN_SHARE_AFTER_GROWTH = 128,
    CHANGED_SHARE = 8,
    LOAD_GROWTH_SHARE = 64, /* See has_missed_end_of_load(). */
};

/* The pause between two trainings doubles whenever a training leaves the current dictionary unchanged. */
#define PAUSE_MIN_NS UINT64_C(1000000000)
#define PAUSE_MAX_NS (64 * PAUSE_MIN_NS)

struct training_sample {
    struct bzd_shard *shard;
    struct bzd_compressible value;
    struct bzd_buffer bytes, sizes;
    uint64_t keys;   /**< the number of keys in the store when the sampling began */
    bool has_failed; /**< An allocation or the codec's training has failed. */
};

static void add_to_sample(void *user, bzd_ref ref) {
    struct training_sample *sample = user;
    struct bzd_entry entry;
    bzd_entry_decode_general(bzd_arena_at(sample->shard->arena, ref), &entry);
    if (sample->bytes.size >= SAMPLE_BYTES || !bzd_compressible_read(&sample->value, sample->shard, &entry))
        return;
    const struct bzd_slice bytes = sample->value.bytes;
    const size_t size = bytes.size < SAMPLED_VALUE_MAX ? bytes.size : SAMPLED_VALUE_MAX;
    if (bzd_buffer_reserve(&sample->sizes, sizeof size) == BLITZDB_OK &&
        bzd_buffer_append(&sample->bytes, bytes.data, size) == BLITZDB_OK)
        (void)bzd_buffer_append(&sample->sizes, &size, sizeof size);
    else
        sample->has_failed = true;
}

/**
 * Samples about `buckets` buckets of a shard. Each keyspace gets a share in proportion to its number of keys.
 */
static void sample_shard(struct training_sample *sample, uint64_t buckets, uint64_t dice) {
    struct bzd_shard *shard = sample->shard;
    bzd_rwlock_read_acquire(&shard->lock);
    const uint64_t keys = bzd_shard_total(shard, BZD_TOTAL_KEYS);
    for (const struct bzd_partition *at = &shard->first; at != NULL && keys > 0;
         at = bzd_partition_next(at)) {
        const struct bzd_table *table = &at->table;
        const uint64_t share = (table->entry_count * buckets + dice % keys) / keys;
        for (uint64_t i = 0; i < share && i < table->bucket_count; i++)
            bzd_table_visit_bucket(table, (uint32_t)((dice / 2 + i) % table->bucket_count), add_to_sample,
                                   sample);
    }
    bzd_rwlock_read_release(&shard->lock);
}

/**
 * Returns the bytes that the samples from `first` on would take. A NULL dictionary leaves them plain. With
 * `is_thorough`, it recompresses the samples that maintenance would recompress.
 */
static uint64_t rate(struct training_sample *sample, size_t first, const blitzdb_codec *codec,
                     void *dictionary, bool is_thorough) {
    const size_t *sizes = (const void *)sample->sizes.data;
    const uint8_t *at = sample->bytes.data + sample->bytes.size;
    uint64_t total = 0;
    for (size_t i = sample->sizes.size / sizeof *sizes; i-- > first;) {
        at -= sizes[i];
        const size_t room = bzd_compressible_room(sizes[i]);
        size_t size = 0;
        if (dictionary != NULL && is_thorough && bzd_is_worth_recompressing(codec, sizes[i]))
            size = codec->recompress(dictionary, at, sizes[i], sample->value.buffer.data, room);
        else if (dictionary != NULL)
            size = codec->compress(dictionary, at, sizes[i], sample->value.buffer.data, room);
        total += size != 0 ? size : sizes[i];
    }
    return total;
}

static bool gains(uint64_t bytes, uint64_t other_bytes, unsigned share) {
    return bytes < other_bytes - other_bytes / share;
}

/**
 * Returns true if the last training produced a new dictionary, and keys have been added since its sample was
 * taken.
 */
static bool has_missed_end_of_load(const struct bzd_dictionaries *all, uint64_t keys) {
    return all->current != 0 && all->was_renewed &&
           keys > all->adopted_keys + all->adopted_keys / LOAD_GROWTH_SHARE;
}

/**
 * Returns N such that a new dictionary must save 1/N more than the current one. The required saving falls as
 * keys are added, because a dictionary that was trained during a load has not seen the rest of the data.
 */
static unsigned required_gain_share(const struct bzd_dictionaries *all, uint64_t keys) {
    const uint64_t adopted_keys = all->adopted_keys, added = keys > adopted_keys ? keys - adopted_keys : 0;
    if (4 * added >= adopted_keys || has_missed_end_of_load(all, keys))
        return GAIN_SHARE_AFTER_GROWTH;
    return GAIN_SHARE + (unsigned)(4 * added * (GAIN_SHARE_AFTER_GROWTH - GAIN_SHARE) / adopted_keys);
}

/** Trains on a sample that is not empty, and returns true if the current dictionary has changed. */
static bool train_on(struct bzd_store *store, struct training_sample *sample,
                     const struct bzd_dictionary_use *use) {
    struct bzd_dictionaries *all = &store->dictionaries;
    const size_t count = sample->sizes.size / sizeof(size_t), tested = count - 1 - count / TEST_SHARE;
    size_t memory_bytes = 0;
    sample->value.buffer.size = 0;
    if (bzd_buffer_reserve(&sample->value.buffer, SAMPLED_VALUE_MAX) != BLITZDB_OK) {
        sample->has_failed = true;
        return false;
    }
    void *trained = use->codec.train(use->codec.user, sample->bytes.data, (const void *)sample->sizes.data,
                                     tested, &memory_bytes);
    sample->has_failed |= trained == NULL;
    void *current = use->number != 0 ? all->slots[use->number - 1].handle : NULL;
    /* Compare two dictionaries with `recompress`, because the fast `compress` hides much of their difference.
     */
    const bool is_thorough = current != NULL;
    const uint64_t before = rate(sample, tested, &use->codec, current, is_thorough);
    if (gains(rate(sample, tested, &use->codec, trained, is_thorough), before,
              current != NULL ? required_gain_share(all, sample->keys) : GAIN_SHARE) &&
        bzd_dictionaries_adopt(all, use, trained, memory_bytes)) {
        all->adopted_keys = sample->keys;
        all->adopted_bytes = memory_bytes;
        store->table_claim += memory_bytes;
        store->observer_bytes += memory_bytes;
        return true;
    }
    if (trained != NULL)
        use->codec.destroy(trained);
    return current != NULL && !gains(before, rate(sample, tested, NULL, NULL, false), GAIN_SHARE) &&
           bzd_dictionaries_adopt(all, use, NULL, 0);
}

/** Returns true if the current dictionary has changed. Sets `is_full_out` if the sample was large enough. */
static bool sample_and_train(struct bzd_store *store, const struct bzd_dictionary_use *use, uint64_t seed,
                             bool *is_full_out) {
    const blitzdb_env *env = store->env;
    struct training_sample sample = {.value.buffer.env = env, .bytes.env = env, .sizes.env = env};
    sample.keys = bzd_store_count_all(store, NULL);
    const uint64_t dice = bzd_store_hash(store, 0, bzd_slice_of(&seed, sizeof seed));
    for (uint32_t i = 0; i < store->shard_count && sample.bytes.size < SAMPLE_BYTES; i++) {
        sample.shard = &store->shards[(dice + i) % store->shard_count];
        sample_shard(&sample, SAMPLE_BUCKETS / store->shard_count, dice >> 16);
    }
    *is_full_out = sample.bytes.size >= SUFFICIENT_SAMPLE_BYTES;
    const bool has_changed = sample.bytes.size > 0 && train_on(store, &sample, use);
    store->dictionaries.has_failed = sample.has_failed;
    bzd_buffer_deinit(&sample.value.buffer);
    bzd_buffer_deinit(&sample.bytes);
    bzd_buffer_deinit(&sample.sizes);
    return has_changed;
}

/** Returns true if the last training has failed, or if much of the data has changed since then. */
static bool may_gain(const struct bzd_store *store, uint64_t writes, uint64_t bytes) {
    const struct bzd_dictionaries *all = &store->dictionaries;
    const uint64_t keys = bzd_store_count_all(store, NULL);
    return all->has_failed || writes - all->trained_writes > keys / CHANGED_SHARE ||
           bytes > all->trained_bytes + all->trained_bytes / CHANGED_SHARE ||
           has_missed_end_of_load(all, keys);
}

bool bzd_dictionary_train_if_due(struct bzd_store *store, bool only_urgent) {
    struct bzd_dictionaries *all = &store->dictionaries;
    const uint64_t now_ns = store->env->monotonic_ns(store->env->user);
    const uint64_t writes = bzd_store_count_writes(store), bytes = bzd_store_data_bytes(store);
    struct bzd_dictionary_use use;
    bool is_full = true;
    const uint64_t pause_ns = all->needs_room ? PAUSE_MIN_NS : all->pause_ns;
    if (bytes < all->urgent_bytes &&
        (only_urgent || now_ns - all->trained_ns < pause_ns || !may_gain(store, writes, bytes)))
        return false;
    all->has_failed = false;
    bzd_dictionaries_acquire(all, false, &use);
    const bool has_changed = (use.codec.train != NULL && sample_and_train(store, &use, now_ns, &is_full)) ||
                             use.codec_changes != all->trained_changes;
    bzd_dictionaries_release(all, &use);
    all->trained_changes = use.codec_changes;
    all->trained_writes = writes;
    all->trained_bytes = bytes;
    all->trained_ns = now_ns;
    all->needs_room = false;
    all->was_renewed = has_changed;
    if (has_changed || (!is_full && !all->has_failed))
        all->pause_ns = PAUSE_MIN_NS;
    else if (all->pause_ns < PAUSE_MAX_NS)
        all->pause_ns *= 2;
    bzd_mutex_acquire(&all->mutex);
    /* After a small sample, train again as soon as the data has doubled. Data that is being loaded needs as
     * good a dictionary as it had when it was saved, or it may not fit within the memory limit. */
    if (use.codec_changes == all->codec_changes)
        all->urgent_bytes = is_full && bytes >= SAMPLE_BYTES / 2 ? UINT64_MAX : 2 * bytes + 1;
    bzd_mutex_release(&all->mutex);
    return has_changed;
}
