#include "sharding/arrival.h"

#include "protocol/rdb/libraries.h"

/* ---- Functions ---- */

static bool has_library(struct bzs_slice payload, struct bzs_slice wanted) {
    struct bzs_rdb_libraries libraries;
    bool has_it = false;
    bzs_rdb_libraries_open(&libraries, payload);
    for (struct bzs_slice code; !has_it && bzs_rdb_libraries_next(&libraries, &code);)
        has_it = bzs_slice_equals(code, wanted);
    return bzs_rdb_libraries_close(&libraries) == BLITZDB_OK && has_it;
}

static bool has_all(struct bzs_slice payload, struct bzs_slice wanted) {
    struct bzs_rdb_libraries libraries;
    bool has_them = true;
    bzs_rdb_libraries_open(&libraries, wanted);
    for (struct bzs_slice code; has_them && bzs_rdb_libraries_next(&libraries, &code);)
        has_them = has_library(payload, code);
    return bzs_rdb_libraries_close(&libraries) == BLITZDB_OK && has_them;
}

struct offer {
    const struct bzs_cluster_place *place;
    struct bzs_slice libraries;
    bool is_at_odds;
};

/** Keeps the larger set. A mixture is not made: only Lua could tell whether the names in it collide. */
static blitzdb_status adopt(blitzdb *db, void *user) {
    struct offer *offer = user;
    void *bytes = NULL;
    size_t size = 0;
    blitzdb_status status = blitzdb_attachment_get(db, BZS_LIBRARIES_ATTACHMENT, &bytes, &size);
    struct bzs_slice own = {bytes, size};
    bool lacks_some = status == BLITZDB_OK ? !has_all(own, offer->libraries) : status == BLITZDB_NOT_FOUND;
    offer->is_at_odds = status == BLITZDB_OK && lacks_some && !has_all(offer->libraries, own);
    blitzdb_free(db, bytes);
    if (!lacks_some || offer->is_at_odds)
        return status;
    status =
        blitzdb_attachment_set(db, BZS_LIBRARIES_ATTACHMENT, offer->libraries.data, offer->libraries.size);
    offer->place->renew_functions(offer->place->user);
    return status;
}

static bool take_functions(struct bzs_office *office, struct bzs_slice libraries) {
    struct offer offer = {&office->cluster->place, libraries, false};
    if (libraries.size > 0 && !bzs_office_write(office, NULL, adopt, &offer))
        return false;
    return !offer.is_at_odds || bzs_office_refuse(office, "it has other functions: load the same into both");
}

/* ---- Keys ---- */

struct delivery {
    struct bzs_note_parcel parcel;
    blitzdb_value *collection; /**< NULL for a string */
};

/** Decodes a collection before its key is locked, because that can take long. */
static blitzdb_status prepare(blitzdb *db, struct delivery *delivery) {
    const struct bzs_slice payload = delivery->parcel.payload;
    blitzdb_rdb_value value;
    if (blitzdb_rdb_type((uint8_t)payload.data[0], BLITZDB_RDB_REDIS_8_8) == BLITZDB_TYPE_STRING)
        return BLITZDB_OK;
    blitzdb_status status = blitzdb_rdb_verify(payload.data, payload.size, &value);
    return status == BLITZDB_OK ? blitzdb_rdb_load(db, &value, &delivery->collection) : status;
}

static blitzdb_status put(blitzdb *db, void *user) {
    const struct delivery *delivery = user;
    const struct bzs_note_parcel *parcel = &delivery->parcel;
    const blitzdb_restore_options how = {sizeof(how), .replace = 1, .expire_at_ms = parcel->expire_at_ms};
    if (delivery->collection != NULL)
        return blitzdb_value_store(db, parcel->key.data, parcel->key.size, delivery->collection,
                                   parcel->expire_at_ms, BLITZDB_COPY_REPLACE);
    return blitzdb_restore(db, parcel->key.data, parcel->key.size, parcel->payload.data, parcel->payload.size,
                           &how, NULL);
}

static bool store_next(struct bzs_office *office, struct bzs_rdb_cursor *body) {
    struct delivery delivery = {.collection = NULL};
    struct bzs_note_parcel *parcel = &delivery.parcel;
    if (!bzs_note_take_parcel(body, parcel) ||
        !bzs_slots_have(office->atlas.move.slots, bzs_slot_of(parcel->key)))
        return bzs_office_check(office, BLITZDB_CORRUPT);
    office->cluster->moved_keys++;
    if (parcel->payload.size == 0)
        return bzs_office_delete(office, parcel->key);
    blitzdb_status status = prepare(office->cluster->place.db, &delivery);
    bool is_stored =
        bzs_office_check(office, status) && bzs_office_write(office, &parcel->key, put, &delivery);
    blitzdb_value_destroy(delivery.collection);
    return is_stored;
}

/* ---- Requests ---- */

static bool begin(struct bzs_office *office, unsigned sender, const struct bzs_note *request) {
    struct bzs_atlas *atlas = &office->atlas;
    const struct bzs_move *told = &office->heard.move;
    if (atlas->move.stage != BZS_MOVE_NONE)
        return bzs_office_refuse(office, "it takes part in another move");
    if (office->heard.groups[told->partner].name != atlas->groups[BZS_OWN_GROUP].name ||
        !bzs_atlas_owns(atlas, sender, told->slots))
        return bzs_office_refuse(office, "the request is outdated");
    office->cluster->is_disturbed = false;
    office->cluster->is_crowded = false;
    office->cluster->moved_keys = 0;
    if (!bzs_office_guard(office, BZS_GUARD_NONE, told->slots) || !take_functions(office, request->body))
        return false;
    atlas->move = (struct bzs_move){BZS_MOVE_ARRIVING, sender, told->slots, request->attempt};
    return bzs_office_save(office);
}

static bool has_all_keys(struct bzs_office *office) {
    return office->cluster->is_crowded ? bzs_office_refuse(office, "it lacks memory, and evicts what arrives")
                                       : bzs_office_is_undisturbed(office);
}

static bool store(struct bzs_office *office, struct bzs_slice parcels) {
    for (struct bzs_rdb_cursor body = bzs_rdb_over(parcels); body.at != body.end;)
        if (!store_next(office, &body))
            return false;
    return has_all_keys(office) && bzs_office_agree(office);
}

static bool seal(struct bzs_office *office) {
    struct bzs_move *move = &office->atlas.move;
    bool is_sealed = bzs_office_guard(office, BZS_GUARD_SEALS, move->slots) && has_all_keys(office);
    if (is_sealed) {
        move->stage = BZS_MOVE_ARRIVED;
        is_sealed = bzs_office_save(office);
    }
    bzs_office_lift(office);
    return is_sealed;
}

enum bzs_purpose bzs_arrival_serve(struct bzs_office *office, unsigned sender,
                                   const struct bzs_note *request) {
    const struct bzs_move *move = &office->atlas.move;
    bool is_begun =
        move->stage >= BZS_MOVE_ARRIVING && move->partner == sender && move->attempt == request->attempt;
    bool is_repeated = is_begun && (move->stage == BZS_MOVE_ARRIVED || request->step <= office->stored_step);
    if (is_repeated || request->kind == BZS_ASK_CLOSE)
        return BZS_SAY_DONE;
    if (request->kind == BZS_ASK_BEGIN && move->stage == BZS_MOVE_NONE && office->atlas.has_strays)
        return BZS_SAY_LATER;
    bool is_done;
    if (request->kind == BZS_ASK_BEGIN)
        is_done = begin(office, sender, request);
    else if (!is_begun || request->step != office->stored_step + 1)
        is_done = bzs_office_fail(office, "its leader has changed");
    else
        is_done = request->kind == BZS_ASK_STORE ? store(office, request->body) : seal(office);
    if (!is_done)
        return office->is_hopeless ? BZS_SAY_REFUSED : BZS_SAY_ANEW;
    office->stored_step = request->step;
    return BZS_SAY_DONE;
}

bool bzs_arrival_is_over(const struct bzs_office *office, unsigned sender) {
    const struct bzs_move *move = &office->atlas.move, *told = &office->heard.move;
    if (move->stage < BZS_MOVE_ARRIVING)
        return false;
    bool goes_on = told->stage == BZS_MOVE_LEAVING && told->attempt == move->attempt;
    return office->atlas.owners[move->slots.first] != move->partner ||
           (sender == move->partner && office->heard.serial >= move->attempt && !goes_on);
}

void bzs_arrival_end(struct bzs_office *office) {
    struct bzs_atlas *atlas = &office->atlas;
    atlas->has_strays |= !bzs_atlas_owns(atlas, BZS_OWN_GROUP, atlas->move.slots);
    atlas->move = (struct bzs_move){.stage = BZS_MOVE_NONE};
}
