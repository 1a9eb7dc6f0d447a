#include "store/dictionaries.h"

blitzdb_status bzd_dictionaries_init(struct bzd_dictionaries *all) {
    blitzdb_status status = bzd_mutex_init(&all->mutex);
    if (status != BLITZDB_OK)
        return status;
    status = bzd_mutex_init(&all->training);
    if (status != BLITZDB_OK)
        bzd_mutex_deinit(&all->mutex);
    return status;
}

/** Frees the dictionary in a slot, if there is one, and returns the bytes freed. */
static uint64_t destroy_slot(struct bzd_dictionary *slot) {
    if (slot->handle == NULL)
        return 0;
    slot->codec.destroy(slot->handle);
    slot->handle = NULL;
    return slot->memory_bytes;
}

void bzd_dictionaries_deinit(struct bzd_dictionaries *all) {
    for (unsigned i = 0; i < BZD_ENTRY_DICTIONARIES; i++)
        (void)destroy_slot(&all->slots[i]);
    bzd_mutex_deinit(&all->training);
    bzd_mutex_deinit(&all->mutex);
}

/** Returns the number of a codec's dictionary with the most values, or 0. A NULL `codec` matches any. */
static unsigned most_used_dictionary(const struct bzd_dictionaries *all, const blitzdb_codec *codec) {
    unsigned number = 0;
    uint64_t most = 0;
    for (unsigned i = 0; i < BZD_ENTRY_DICTIONARIES; i++) {
        const uint64_t values = all->slots[i].values;
        if (values > most && (codec == NULL || memcmp(codec, &all->slots[i].codec, sizeof *codec) == 0)) {
            most = values;
            number = i + 1;
        }
    }
    return number;
}

void bzd_dictionaries_set_codec(struct bzd_dictionaries *all, const blitzdb_codec *codec) {
    const blitzdb_codec wanted = codec != NULL ? *codec : (blitzdb_codec){0};
    bzd_mutex_acquire(&all->mutex);
    if (memcmp(&wanted, &all->codec, sizeof wanted) != 0) {
        all->codec = wanted;
        all->codec_changes++;
        /* Reuse a remaining dictionary of this codec. Otherwise a few quick changes would use up the slots.
         */
        all->current = most_used_dictionary(all, &wanted);
        all->urgent_bytes = 0;
        all->is_active = true;
    }
    bzd_mutex_release(&all->mutex);
}

void bzd_dictionaries_acquire(struct bzd_dictionaries *all, bool even_if_off,
                              struct bzd_dictionary_use *use_out) {
    bzd_mutex_acquire(&all->mutex);
    *use_out = (struct bzd_dictionary_use){all->current, all->codec, all->codec_changes};
    if (even_if_off && all->codec.train == NULL) {
        use_out->number = most_used_dictionary(all, NULL);
        all->has_leftover = true; /* These values must be decompressed when there is room. */
    }
    if (use_out->number != 0) {
        use_out->codec = all->slots[use_out->number - 1].codec;
        all->users[use_out->number - 1]++;
    }
    bzd_mutex_release(&all->mutex);
}

void bzd_dictionaries_release(struct bzd_dictionaries *all, const struct bzd_dictionary_use *use) {
    if (use->number == 0)
        return;
    bzd_mutex_acquire(&all->mutex);
    all->users[use->number - 1]--;
    bzd_mutex_release(&all->mutex);
}

bool bzd_dictionaries_adopt(struct bzd_dictionaries *all, const struct bzd_dictionary_use *use, void *handle,
                            size_t memory_bytes) {
    unsigned index = 0;
    bzd_mutex_acquire(&all->mutex);
    while (handle != NULL && index < BZD_ENTRY_DICTIONARIES && all->slots[index].handle != NULL)
        index++;
    const bool adopts = use->codec_changes == all->codec_changes && index < BZD_ENTRY_DICTIONARIES;
    if (adopts)
        all->current = handle != NULL ? index + 1 : 0;
    if (adopts && handle != NULL) {
        all->slots[index].codec = use->codec;
        all->slots[index].handle = handle;
        all->slots[index].memory_bytes = memory_bytes;
    }
    bzd_mutex_release(&all->mutex);
    return adopts;
}

uint64_t bzd_dictionaries_collect(struct bzd_dictionaries *all, bool *any_out) {
    uint64_t bytes = 0;
    *any_out = false;
    bzd_mutex_acquire(&all->mutex);
    for (unsigned i = 0; i < BZD_ENTRY_DICTIONARIES; i++) {
        if (i + 1 != all->current && all->users[i] == 0 && all->slots[i].values == 0)
            bytes += destroy_slot(&all->slots[i]);
        *any_out |= all->slots[i].handle != NULL;
    }
    if (!*any_out && all->codec.train == NULL && !all->shards_mark)
        all->is_active = false;
    bzd_mutex_release(&all->mutex);
    return bytes;
}
