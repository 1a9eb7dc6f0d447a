#include "sharding/note.h"

#include <stdlib.h>

#include "settings/member_address.h"

enum { FORMAT = 1, FIRST_CAPACITY = 512 };

struct bzs_rdb_payload bzs_note_blank(void) {
    return (struct bzs_rdb_payload){.data = malloc(FIRST_CAPACITY), .capacity = FIRST_CAPACITY};
}

static void put_slice(struct bzs_rdb_payload *to, struct bzs_slice bytes) {
    bzs_rdb_put_length(to, bytes.size);
    bzs_rdb_put_bytes(to, bytes.data, bytes.size);
}

static struct bzs_slice take_slice(struct bzs_rdb_cursor *from) {
    return bzs_rdb_take_bytes(from, bzs_rdb_take_length(from));
}

/** The least after a failure, so that it is fit for an index in any case. */
static uint64_t take_within(struct bzs_rdb_cursor *from, uint64_t least, uint64_t most) {
    uint64_t number = bzs_rdb_take_length(from);
    return bzs_rdb_require(from, number >= least && number <= most) ? number : least;
}

static int take_slot(struct bzs_rdb_cursor *from, int least) {
    return (int)take_within(from, (uint64_t)least, BZS_SLOTS - 1);
}

static void put_group(struct bzs_rdb_payload *to, const struct bzs_atlas_group *group) {
    bzs_rdb_put_length(to, group->name);
    bzs_rdb_put_length(to, group->id);
    bzs_rdb_put_length(to, group->edition);
    bzs_rdb_put_length(to, group->is_forgotten);
    bzs_rdb_put_length(to, group->is_silent);
    bzs_rdb_put_length(to, group->count);
    for (unsigned i = 0; i < group->count; i++) {
        bzs_rdb_put_length(to, group->members[i].id);
        bzs_rdb_put_length(to, group->members[i].health);
        put_slice(to, bzs_slice_of(group->members[i].address));
    }
}

static void take_member(struct bzs_rdb_cursor *from, struct bzs_atlas_member *member) {
    struct bzs_member_address parts;
    member->id = bzs_rdb_take_length(from);
    member->health = (enum bzs_health)take_within(from, 0, BZS_HEALTH_FAILED);
    struct bzs_slice address = take_slice(from);
    if (bzs_rdb_require(from, address.size < sizeof(member->address)))
        memcpy(member->address, address.data, address.size);
    bzs_rdb_require(from, bzs_member_address_parse(member->address, &parts) && parts.port != 0 &&
                              parts.group_port != 0);
}

static void take_group(struct bzs_rdb_cursor *from, struct bzs_atlas_group *group) {
    *group = (struct bzs_atlas_group){.name = bzs_rdb_take_length(from)};
    group->id = bzs_rdb_take_length(from);
    group->edition = take_within(from, 1, UINT64_MAX);
    group->is_forgotten = take_within(from, 0, 1);
    group->is_silent = take_within(from, 0, 1);
    group->count = (unsigned)take_within(from, 1, BZS_MEMBERS_MAX);
    for (unsigned i = 0; i < group->count; i++)
        take_member(from, &group->members[i]);
}

static void put_move(struct bzs_rdb_payload *to, const struct bzs_move *move) {
    bzs_rdb_put_length(to, move->stage);
    bzs_rdb_put_length(to, move->partner);
    bzs_rdb_put_length(to, (uint64_t)move->slots.first);
    bzs_rdb_put_length(to, (uint64_t)move->slots.last);
    bzs_rdb_put_length(to, move->attempt);
}

static void take_move(struct bzs_rdb_cursor *from, unsigned group_count, struct bzs_move *move) {
    move->stage = (enum bzs_move_stage)take_within(from, 0, BZS_MOVE_ARRIVED);
    move->partner = (unsigned)take_within(from, move->stage != BZS_MOVE_NONE, group_count - 1);
    move->slots.first = take_slot(from, 0);
    move->slots.last = take_slot(from, move->slots.first);
    move->attempt = bzs_rdb_take_length(from);
}

static void put_slots(struct bzs_rdb_payload *to, const struct bzs_atlas *atlas) {
    for (unsigned slot = 0; slot < BZS_SLOTS; slot++) {
        if (slot + 1 < BZS_SLOTS && atlas->owners[slot + 1] == atlas->owners[slot] &&
            atlas->versions[slot + 1] == atlas->versions[slot])
            continue;
        bzs_rdb_put_length(to, slot);
        bzs_rdb_put_length(to, atlas->owners[slot]);
        bzs_rdb_put_length(to, atlas->versions[slot]);
    }
}

static void take_slots(struct bzs_rdb_cursor *from, struct bzs_atlas *atlas) {
    for (int slot = 0; slot < BZS_SLOTS && bzs_rdb_is_good(from);) {
        int last = take_slot(from, slot);
        uint8_t owner = (uint8_t)take_within(from, 0, atlas->count - 1);
        uint32_t version = (uint32_t)take_within(from, 1, UINT32_MAX);
        for (; slot <= last; slot++) {
            atlas->owners[slot] = owner;
            atlas->versions[slot] = version;
        }
    }
}

struct bzs_rdb_payload bzs_note_encode(const struct bzs_note *note, const struct bzs_atlas *atlas) {
    const uint64_t head[] = {FORMAT,        atlas->serial,     note->kind,
                             note->attempt, note->step,        atlas->cluster_id,
                             atlas->losses, atlas->has_strays, atlas->count};
    struct bzs_rdb_payload bytes = bzs_note_blank();
    for (size_t i = 0; i < sizeof(head) / sizeof(head[0]); i++)
        bzs_rdb_put_length(&bytes, head[i]);
    for (unsigned i = 0; i < atlas->count; i++)
        put_group(&bytes, &atlas->groups[i]);
    put_move(&bytes, &atlas->move);
    put_slots(&bytes, atlas);
    bzs_rdb_put_bytes(&bytes, note->body.data, note->body.size);
    return bytes;
}

bool bzs_note_decode(struct bzs_slice bytes, struct bzs_note *note_out, struct bzs_atlas *atlas_out) {
    struct bzs_rdb_cursor from = bzs_rdb_over(bytes);
    (void)take_within(&from, FORMAT, FORMAT);
    atlas_out->serial = bzs_rdb_take_length(&from);
    note_out->kind = (enum bzs_purpose)take_within(&from, 0, BZS_SAY_REFUSED);
    note_out->attempt = bzs_rdb_take_length(&from);
    note_out->step = bzs_rdb_take_length(&from);
    atlas_out->cluster_id = take_within(&from, 1, UINT64_MAX);
    atlas_out->losses = bzs_rdb_take_length(&from);
    atlas_out->has_strays = take_within(&from, 0, 1);
    atlas_out->count = (unsigned)take_within(&from, 1, BZS_GROUPS_MAX);
    for (unsigned i = 0; i < atlas_out->count; i++) {
        take_group(&from, &atlas_out->groups[i]);
        bzs_rdb_require(&from, bzs_atlas_find(atlas_out, atlas_out->groups[i].name) == (int)i);
    }
    take_move(&from, atlas_out->count, &atlas_out->move);
    take_slots(&from, atlas_out);
    note_out->body = (struct bzs_slice){from.at, (size_t)(from.end - from.at)};
    return bzs_rdb_is_good(&from);
}

static uint64_t number_at(struct bzs_slice bytes, unsigned index) {
    struct bzs_rdb_cursor from = bzs_rdb_over(bytes);
    for (unsigned i = 0; i < index; i++)
        (void)bzs_rdb_take_length(&from);
    return bzs_rdb_take_length(&from);
}

uint64_t bzs_note_serial(struct bzs_slice bytes) {
    return number_at(bytes, 1);
}

uint64_t bzs_note_purpose(struct bzs_slice bytes) {
    return number_at(bytes, 2);
}

void bzs_note_put_parcel(struct bzs_rdb_payload *body, const struct bzs_note_parcel *parcel) {
    put_slice(body, parcel->key);
    bzs_rdb_put_length(body, (uint64_t)parcel->expire_at_ms);
    put_slice(body, parcel->payload);
}

bool bzs_note_take_parcel(struct bzs_rdb_cursor *body, struct bzs_note_parcel *parcel_out) {
    parcel_out->key = take_slice(body);
    parcel_out->expire_at_ms = (int64_t)take_within(body, 0, INT64_MAX);
    parcel_out->payload = take_slice(body);
    return bzs_rdb_is_good(body);
}
