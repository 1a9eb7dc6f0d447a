#include "sharding/atlas.h"

void bzs_atlas_copy(struct bzs_atlas *atlas, const struct bzs_atlas *from) {
    memcpy(atlas, from, offsetof(struct bzs_atlas, groups) + from->count * sizeof(from->groups[0]));
}

int bzs_atlas_find(const struct bzs_atlas *atlas, uint64_t name) {
    for (unsigned i = 0; i < atlas->count; i++)
        if (atlas->groups[i].name == name)
            return (int)i;
    return -1;
}

int bzs_atlas_find_address(const struct bzs_atlas *atlas, const char *address) {
    size_t size = strcspn(address, "@") + 1;
    for (unsigned i = 0; i < atlas->count; i++)
        for (unsigned k = 0; k < atlas->groups[i].count; k++)
            if (strncmp(atlas->groups[i].members[k].address, address, size) == 0 && bzs_atlas_lists(atlas, i))
                return (int)i;
    return -1;
}

bool bzs_atlas_lists(const struct bzs_atlas *atlas, unsigned group) {
    return !atlas->groups[group].is_forgotten || bzs_atlas_has_slots(atlas, group);
}

bool bzs_atlas_has_slots(const struct bzs_atlas *atlas, unsigned group) {
    return memchr(atlas->owners, (int)group, BZS_SLOTS) != NULL;
}

bool bzs_atlas_owns(const struct bzs_atlas *atlas, unsigned group, struct bzs_slots slots) {
    return atlas->owners[slots.first] == group && bzs_atlas_run_end(atlas, slots.first) >= slots.last;
}

int bzs_atlas_run_end(const struct bzs_atlas *atlas, int first) {
    int last = first;
    while (last + 1 < BZS_SLOTS && atlas->owners[last + 1] == atlas->owners[first])
        last++;
    return last;
}

bool bzs_atlas_doubts(const struct bzs_atlas *atlas, const struct bzs_atlas_group *group) {
    int known = bzs_atlas_find(atlas, group->name);
    return known >= 0 && atlas->groups[known].id != group->id &&
           bzs_atlas_find_address(atlas, group->members[0].address) != known;
}

static enum bzs_health health_of(const struct bzs_raft_peer *peer, int64_t election_ms) {
    if (peer->silent_ms > BZS_SILENT_TIMEOUTS * election_ms)
        return BZS_HEALTH_FAILED;
    return peer->votes ? BZS_HEALTH_ONLINE : BZS_HEALTH_LOADING;
}

bool bzs_atlas_describe(struct bzs_atlas *atlas, const struct bzs_group_view *view, int64_t election_ms) {
    struct bzs_atlas_group *own = &atlas->groups[BZS_OWN_GROUP];
    uint64_t first_id = view->leader_id != 0 ? view->leader_id : view->id;
    bool differs = own->count != view->count || own->id != view->group_id;
    unsigned first = 0;
    while (first < view->count && view->peers[first].id != first_id)
        first++;
    own->name = own->name != 0 ? own->name : view->group_id;
    own->id = view->group_id;
    own->count = view->count;
    for (unsigned i = 0; i < view->count; i++) {
        const struct bzs_raft_peer *peer = &view->peers[(first + i) % view->count];
        struct bzs_atlas_member *member = &own->members[i];
        enum bzs_health health = health_of(peer, election_ms);
        differs |=
            member->id != peer->id || member->health != health || strcmp(member->address, peer->address) != 0;
        *member = (struct bzs_atlas_member){.id = peer->id, .health = health};
        memcpy(member->address, peer->address, sizeof(member->address));
    }
    return differs;
}

static void assign(struct bzs_atlas *atlas, int slot, unsigned group, uint32_t version) {
    if (atlas->owners[slot] == BZS_OWN_GROUP && group != BZS_OWN_GROUP) {
        atlas->losses++;
        atlas->has_strays = true;
    }
    atlas->owners[slot] = (uint8_t)group;
    atlas->versions[slot] = version;
}

void bzs_atlas_give(struct bzs_atlas *atlas, struct bzs_slots slots, unsigned group) {
    for (int slot = slots.first; slot <= slots.last; slot++)
        assign(atlas, slot, group, atlas->versions[slot] + 1);
}

static bool merge_group(struct bzs_atlas_group *group, const struct bzs_atlas_group *other) {
    bool is_news = other->edition > group->edition || (other->is_forgotten && !group->is_forgotten);
    group->is_forgotten |= other->is_forgotten;
    if (other->edition > group->edition) {
        group->edition = other->edition;
        group->id = other->id;
        group->count = other->count;
        memcpy(group->members, other->members, sizeof(group->members));
    }
    return is_news;
}

bool bzs_atlas_merge(struct bzs_atlas *atlas, const struct bzs_atlas *other) {
    int places[BZS_GROUPS_MAX] = {0};
    bool is_news = false;
    for (unsigned i = 0; i < other->count; i++) {
        places[i] = bzs_atlas_find(atlas, other->groups[i].name);
        if (places[i] < 0 && atlas->count < BZS_GROUPS_MAX) {
            places[i] = (int)atlas->count++;
            atlas->groups[places[i]] = (struct bzs_atlas_group){.name = other->groups[i].name};
        }
        if (places[i] > BZS_OWN_GROUP)
            is_news |= merge_group(&atlas->groups[places[i]], &other->groups[i]);
    }
    for (int slot = 0; slot < BZS_SLOTS; slot++)
        if (other->versions[slot] > atlas->versions[slot] && places[other->owners[slot]] >= 0) {
            assign(atlas, slot, (unsigned)places[other->owners[slot]], other->versions[slot]);
            is_news = true;
        }
    return is_news;
}
