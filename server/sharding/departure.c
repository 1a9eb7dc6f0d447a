#include "sharding/departure.h"

#include <stdlib.h>

#include "protocol/rdb/libraries.h"
#include "sharding/envoy.h"
#include "telemetry/messages.h"

enum {
    ATTEMPTS_MAX = 5,
    ROUNDS_MAX = 16, /* of sending again what was written meanwhile */
    FEW_KEYS = 128,
    BATCH_BYTES = 256 << 10,
    BATCH_BYTES_MAX = 1023 << 20, /* leaves room for the atlas in a note */
};

/** An attempt. */
struct departure {
    struct bzs_office *office;
    struct bzs_move move;
    struct bzs_rdb_payload batch;
};

static bool ask(struct departure *departure, enum bzs_purpose kind, const void *body, size_t size) {
    const struct bzs_atlas_group *partner = &departure->office->atlas.groups[departure->move.partner];
    return bzs_envoy_ask(departure->office, partner->members[0].address, kind,
                         (struct bzs_slice){body, size});
}

static bool guard(struct departure *departure, enum bzs_guard guard) {
    return bzs_office_guard(departure->office, guard, departure->move.slots);
}

static bool send_batch(struct departure *departure) {
    size_t size = departure->batch.size;
    departure->batch.size = 0;
    if (size > BATCH_BYTES_MAX)
        return bzs_office_refuse(departure->office, "a key is larger than 1 GiB");
    return bzs_office_is_undisturbed(departure->office) &&
           (size == 0 || ask(departure, BZS_ASK_STORE, departure->batch.data, size));
}

static blitzdb_status pack(struct departure *departure, struct bzs_slice key) {
    struct bzs_cluster *cluster = departure->office->cluster;
    struct bzs_note_parcel parcel = {.key = key};
    void *payload = NULL;
    blitzdb_status status = blitzdb_dump(cluster->place.db, key.data, key.size, NULL, &payload,
                                         &parcel.payload.size, &parcel.expire_at_ms);
    parcel.payload.data = payload;
    bzs_note_put_parcel(&departure->batch, &parcel);
    blitzdb_free(cluster->place.db, payload);
    cluster->moved_keys++;
    if (departure->batch.data == NULL)
        return BLITZDB_NO_MEMORY;
    return status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status;
}

static bool send_keys(struct departure *departure, const struct bzs_key_set *keys) {
    for (const struct bzs_key_name *key = keys->first; key != NULL; key = key->next)
        if (!bzs_office_check(departure->office, pack(departure, (struct bzs_slice){key->data, key->size})) ||
            (departure->batch.size >= BATCH_BYTES && !send_batch(departure)))
            return false;
    return !keys->is_incomplete || bzs_office_check(departure->office, BLITZDB_NO_MEMORY);
}

static bool is_leaving(const void *user, int slot) {
    const struct departure *departure = user;
    return bzs_slots_have(departure->move.slots, slot);
}

static bool send_all(struct departure *departure) {
    struct bzs_office *office = departure->office;
    struct bzs_key_set keys = {.secret = &office->cluster->secret};
    struct bzs_slot_walk walk = {office->cluster->place.db, is_leaving, departure, 0};
    bool is_good;
    do {
        bzs_envoy_attend(office);
        is_good = bzs_office_lasts(office) && bzs_office_check(office, bzs_key_set_gather(&keys, &walk)) &&
                  send_keys(departure, &keys);
        bzs_key_set_clear(&keys);
    } while (is_good && walk.cursor != 0);
    return is_good && send_batch(departure);
}

/** A key is noted before it is written, so the writes are waited for before it is read. */
static bool catch_up(struct departure *departure) {
    bool is_good = true;
    for (size_t round = 0, count = SIZE_MAX; is_good && round < ROUNDS_MAX && count > FEW_KEYS; round++) {
        struct bzs_key_set keys = bzs_cluster_take_noted(departure->office->cluster);
        count = keys.map.count;
        is_good = guard(departure, BZS_GUARD_NOTES) && send_keys(departure, &keys) && send_batch(departure);
        bzs_key_set_clear(&keys);
    }
    return is_good;
}

static bool send_rest(struct departure *departure) {
    if (!guard(departure, BZS_GUARD_HOLDS) || !guard(departure, BZS_GUARD_CLOSES))
        return false;
    struct bzs_key_set keys = bzs_cluster_take_noted(departure->office->cluster);
    bool is_sent = send_keys(departure, &keys) && send_batch(departure);
    bzs_key_set_clear(&keys);
    return is_sent && ask(departure, BZS_ASK_SEAL, NULL, 0);
}

static bool send_functions(struct departure *departure) {
    blitzdb *db = departure->office->cluster->place.db;
    void *libraries = NULL;
    size_t size = 0;
    blitzdb_status status = blitzdb_attachment_get(db, BZS_LIBRARIES_ATTACHMENT, &libraries, &size);
    bool is_sent = (status == BLITZDB_NOT_FOUND || bzs_office_check(departure->office, status)) &&
                   bzs_office_agree(departure->office) && ask(departure, BZS_ASK_BEGIN, libraries, size);
    blitzdb_free(db, libraries);
    return is_sent;
}

static bool begin(struct departure *departure) {
    struct bzs_office *office = departure->office;
    office->atlas.move.attempt = bzs_office_advance(office);
    office->request = (struct bzs_note){.attempt = office->atlas.move.attempt};
    office->cluster->is_disturbed = false;
    office->cluster->moved_keys = 0;
    if (!bzs_office_save(office) || !guard(departure, BZS_GUARD_NONE))
        return false;
    bzs_office_lift(office); /* drops what latecomers have noted for an earlier move */
    return send_functions(departure) && guard(departure, BZS_GUARD_NOTES);
}

static bool decide(struct departure *departure) {
    struct bzs_atlas *atlas = &departure->office->atlas;
    if (!bzs_atlas_owns(atlas, BZS_OWN_GROUP, departure->move.slots)) /* learnt after a recovery */
        return bzs_office_refuse(departure->office, "the slots are another group's already");
    bzs_atlas_give(atlas, departure->move.slots, departure->move.partner);
    atlas->move = (struct bzs_move){.stage = BZS_MOVE_NONE};
    return bzs_office_save(departure->office);
}

static bool attempt(struct bzs_office *office) {
    struct departure departure = {office, office->atlas.move, bzs_note_blank()};
    bool has_moved = begin(&departure) && send_all(&departure) && catch_up(&departure) &&
                     send_rest(&departure) && decide(&departure);
    free(departure.batch.data);
    bzs_office_lift(office);
    if (has_moved)
        (void)ask(&departure, BZS_ASK_CLOSE, NULL, 0); /* if it is not heard, the news will be */
    return has_moved;
}

bool bzs_departure_run(struct bzs_office *office) {
    struct bzs_cluster *cluster = office->cluster;
    struct bzs_slots slots = office->atlas.move.slots;
    office->is_hopeless = false;
    for (int i = 0; i < ATTEMPTS_MAX && !office->is_hopeless; i++) {
        if (attempt(office)) {
            bzs_say(cluster->place.messages, BZS_NOTICE, "slots %d to %d have moved", slots.first,
                    slots.last);
            return true;
        }
        if (!bzs_office_lasts(office))
            return false;
        bzs_say(cluster->place.messages, BZS_WARNING, "an attempt to move slots %d to %d has failed: %s",
                slots.first, slots.last, office->error);
    }
    bzs_cluster_set_move_error(cluster, office->error);
    office->atlas.move = (struct bzs_move){.stage = BZS_MOVE_NONE};
    return bzs_office_save(office);
}
