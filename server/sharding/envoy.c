#include "sharding/envoy.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "sharding/arrival.h"
#include "telemetry/messages.h"

enum {
    LATER_MS = 20,
    WARNING_MS = 60000,
    BYTES_PER_MS = 4096, /* what a large request is granted to arrive and be agreed on */
};

static bool copy_group(struct bzs_cluster *cluster, unsigned index, struct bzs_atlas_group *group_out) {
    pthread_mutex_lock(&cluster->mutex);
    bool exists = index < cluster->atlas->count;
    group_out->count = 0;
    if (exists && bzs_atlas_lists(cluster->atlas, index))
        *group_out = cluster->atlas->groups[index];
    pthread_mutex_unlock(&cluster->mutex);
    return exists;
}

void bzs_envoy_spread(struct bzs_cluster *cluster, enum bzs_bus_kind kind, struct bzs_slice bytes) {
    struct bzs_atlas_group group;
    for (unsigned index = 1; cluster->is_split && copy_group(cluster, index, &group); index++)
        for (unsigned i = 0; i < group.count; i++)
            bzs_group_send_bus(cluster->group, group.members[i].address, kind, bytes);
}

/** To everybody if the address is NULL. Without memory the note is lost, as it may be anyway. */
static void send_note(struct bzs_office *office, const char *address, const struct bzs_note *note) {
    struct bzs_rdb_payload encoded = bzs_note_encode(note, &office->atlas);
    struct bzs_slice bytes = {encoded.data, encoded.size};
    if (bytes.data != NULL && address != NULL)
        bzs_group_send_bus(office->cluster->group, address, BZS_BUS_SLOTS, bytes);
    else if (bytes.data != NULL)
        bzs_envoy_spread(office->cluster, BZS_BUS_SLOTS, bytes);
    free(encoded.data);
}

static void answer(struct bzs_office *office, const struct bzs_note *request, enum bzs_purpose kind) {
    if (!bzs_office_lasts(office))
        return;
    const struct bzs_note note = {kind, request->attempt, request->step,
                                  bzs_slice_of(kind >= BZS_SAY_ANEW ? office->error : "")};
    bool is_alone = office->atlas.cluster_id == 0;
    if (is_alone)
        bzs_office_found(office); /* a refusal needs a sender, too */
    send_note(office, office->heard.groups[BZS_OWN_GROUP].members[0].address, &note);
    if (is_alone)
        bzs_office_revert(office);
}

/* ---- Listening ---- */

/** Who is met again outbids any other that has borne its name. */
static bool reissue(struct bzs_office *office) {
    struct bzs_atlas *atlas = &office->atlas;
    int told = bzs_atlas_find(&office->heard, atlas->groups[BZS_OWN_GROUP].name);
    if (told >= 0 && office->heard.groups[told].edition > atlas->serial)
        atlas->serial = office->heard.groups[told].edition;
    atlas->groups[BZS_OWN_GROUP].edition = bzs_office_advance(office);
    return bzs_office_save(office);
}

/** At the addresses of a group that is lost, it takes that one's name, and so its slots. */
static bool inherit(struct bzs_office *office) {
    struct bzs_atlas_group *own = &office->atlas.groups[BZS_OWN_GROUP];
    for (unsigned i = 0; i < own->count; i++) {
        int known = bzs_atlas_find_address(&office->heard, own->members[i].address);
        if (known < 0)
            continue;
        if (!office->heard.groups[known].is_silent)
            return bzs_office_refuse(office, "it has an address of a group that has not failed");
        own->name = office->heard.groups[known].name;
    }
    return true;
}

static bool enter(struct bzs_office *office) {
    struct bzs_atlas *atlas = &office->atlas;
    (void)bzs_office_describe(office);
    if (!inherit(office)) {
        bzs_office_revert(office);
        return false;
    }
    atlas->cluster_id = office->heard.cluster_id;
    atlas->count = 1;
    memset(atlas->versions, 0, sizeof(atlas->versions));
    (void)bzs_atlas_merge(atlas, &office->heard);
    atlas->has_strays = false;
    return reissue(office);
}

static bool has_no_keys(struct bzs_office *office) {
    return bzs_office_is_empty(office, 0) || bzs_office_refuse(office, "it is not empty");
}

static bool join(struct bzs_office *office, int sender) {
    if (office->atlas.cluster_id == office->heard.cluster_id)
        return sender >= 0 ? reissue(office)
                           : bzs_office_refuse(office, "it knows this group elsewhere: MEET from there");
    if (office->cluster->is_split || office->request.kind == BZS_ASK_JOIN)
        return bzs_office_refuse(office, "it is a part of another cluster");
    if (office->heard.count == BZS_GROUPS_MAX)
        return bzs_office_refuse(office, "there is no room for one more");
    bool has_joined = has_no_keys(office) &&
                      bzs_office_guard(office, BZS_GUARD_HOLDS, (struct bzs_slots){0, BZS_SLOTS - 1}) &&
                      has_no_keys(office) && enter(office);
    bzs_office_lift(office);
    return has_joined;
}

/** Why the atlas that was heard must not be merged; or NULL. */
static const char *distrust(const struct bzs_office *office, const struct bzs_note *note) {
    bool is_invited = office->request.kind == BZS_ASK_JOIN && note->attempt == office->request.attempt;
    if (office->heard.cluster_id != office->atlas.cluster_id)
        return "counts this group to its cluster, of which nothing is known here: both may serve the same "
               "slots";
    if (!is_invited && bzs_atlas_doubts(&office->atlas, &office->heard.groups[BZS_OWN_GROUP]))
        return "claims the place of a known group, and is ignored; CLUSTER MEET would give it that place";
    return NULL;
}

static bool trusts(struct bzs_office *office, const struct bzs_note *note) {
    const char *reason = distrust(office, note);
    int64_t now_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    if (reason != NULL && note->kind == BZS_TELL_NEWS && now_ms >= office->warning_due_ms) {
        office->warning_due_ms = now_ms + WARNING_MS;
        bzs_say(office->cluster->place.messages, BZS_WARNING, "%s %s",
                office->heard.groups[BZS_OWN_GROUP].members[0].address, reason);
    }
    return reason == NULL;
}

/** Merges the atlas that was heard. Returns its group; or -1, and then the note has to be ignored. */
static int learn(struct bzs_office *office) {
    struct bzs_atlas *atlas = &office->atlas;
    bool is_news = bzs_atlas_merge(atlas, &office->heard);
    int sender = bzs_atlas_find(atlas, office->heard.groups[BZS_OWN_GROUP].name);
    if (bzs_arrival_is_over(office, (unsigned)sender)) {
        bzs_arrival_end(office);
        is_news = true;
    }
    if ((is_news && !bzs_office_save(office)) || sender <= BZS_OWN_GROUP)
        return -1;
    office->heard_ms[sender] = bzs_clock_ms(CLOCK_MONOTONIC);
    return sender;
}

static bool is_open(const struct bzs_note *request) {
    return request->kind != BZS_TELL_NEWS && request->kind < BZS_SAY_DONE;
}

static void take_answer(struct bzs_office *office, unsigned sender, const struct bzs_note *note) {
    struct bzs_note *request = &office->request;
    if (!is_open(request) || note->attempt != request->attempt || note->step != request->step)
        return;
    request->kind = note->kind;
    office->respondent = sender;
    snprintf(office->objection, sizeof(office->objection), "the other group: %.*s", (int)note->body.size,
             note->body.data);
    office->objection[strcspn(office->objection, "\r\n")] = '\0';
}

static void take(struct bzs_office *office, const struct bzs_note *note) {
    int sender = trusts(office, note) ? learn(office) : -1;
    if (note->kind == BZS_ASK_JOIN)
        answer(office, note, join(office, sender) ? BZS_SAY_DONE : BZS_SAY_REFUSED);
    else if (is_open(note) && sender >= 0)
        answer(office, note, bzs_arrival_serve(office, (unsigned)sender, note));
    else if (note->kind == BZS_SAY_REFUSED || (note->kind >= BZS_SAY_DONE && sender >= 0))
        take_answer(office, (unsigned)sender, note);
}

/** True if the atlas has changed. Keys that are still arriving may be dropped: nothing was promised. */
static bool notice_silence(struct bzs_office *office, int64_t now_ms) {
    struct bzs_atlas *atlas = &office->atlas;
    bool is_news = false;
    for (unsigned i = 1; i < atlas->count; i++) {
        office->heard_ms[i] = office->heard_ms[i] != 0 ? office->heard_ms[i] : now_ms;
        bool is_silent = now_ms - office->heard_ms[i] > BZS_SILENT_TIMEOUTS * office->cluster->election_ms;
        is_news |= atlas->groups[i].is_silent != is_silent;
        atlas->groups[i].is_silent = is_silent;
    }
    if (atlas->move.stage != BZS_MOVE_ARRIVING ||
        now_ms - office->heard_ms[atlas->move.partner] <= 2 * bzs_office_patience_ms(office))
        return is_news;
    bzs_arrival_end(office);
    return true;
}

static void keep_in_touch(struct bzs_office *office) {
    int64_t now_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    if (office->atlas.cluster_id == 0)
        return;
    bool is_news = notice_silence(office, now_ms);
    if (bzs_office_describe(office) || is_news)
        (void)bzs_office_save(office);
    if (now_ms < office->news_due_ms)
        return;
    office->news_due_ms = now_ms + office->cluster->election_ms;
    send_note(office, NULL, &(struct bzs_note){.kind = BZS_TELL_NEWS});
}

void bzs_envoy_attend(struct bzs_office *office) {
    struct bzs_received *received;
    if (office->atlas.move.stage == BZS_MOVE_ARRIVING &&
        office->stored_step == 0) { /* under an earlier leader */
        bzs_arrival_end(office);
        (void)bzs_office_save(office);
    }
    while (bzs_office_lasts(office) && (received = bzs_cluster_next_note(office->cluster)) != NULL) {
        struct bzs_note note;
        if (bzs_note_decode((struct bzs_slice){received->bytes, received->size}, &note, &office->heard))
            take(office, &note);
        free(received);
    }
    keep_in_touch(office);
}

void bzs_envoy_pass_on(struct bzs_cluster *cluster) {
    for (struct bzs_received *received; (received = bzs_cluster_next_note(cluster)) != NULL; free(received)) {
        struct bzs_slice bytes = {received->bytes, received->size};
        struct bzs_group_view view;
        if (bzs_note_purpose(bytes) != BZS_ASK_JOIN)
            continue;
        bzs_raft_status_view(cluster->place.raft_status, &view);
        for (unsigned i = 0; i < view.count; i++)
            if (view.peers[i].id == view.leader_id && view.leader_id != view.id)
                bzs_group_send_bus(cluster->group, view.peers[i].address, BZS_BUS_SLOTS, bytes);
    }
}

/* ---- Asking ---- */

/** Sends the request, from a moment on, until there is an answer or the patience ends. */
static void insist(struct bzs_office *office, const char *address, int64_t delay_ms) {
    struct bzs_cluster *cluster = office->cluster;
    int64_t way_ms = (int64_t)(office->request.body.size / BYTES_PER_MS);
    int64_t now_ms = bzs_clock_ms(CLOCK_MONOTONIC), due_ms = now_ms + delay_ms;
    int64_t until_ms = due_ms + way_ms + bzs_office_patience_ms(office);
    while (is_open(&office->request) && now_ms < until_ms && bzs_office_lasts(office)) {
        if (now_ms >= due_ms) {
            send_note(office, address, &office->request);
            due_ms = now_ms + way_ms + cluster->election_ms / 2;
        }
        bzs_cluster_rest(cluster, LATER_MS);
        now_ms = bzs_clock_ms(CLOCK_MONOTONIC);
        bzs_cluster_answer(cluster, bzs_cluster_next_order(cluster), BZS_CLUSTER_BUSY);
        bzs_envoy_attend(office);
    }
}

bool bzs_envoy_ask(struct bzs_office *office, const char *address, enum bzs_purpose kind,
                   struct bzs_slice body) {
    struct bzs_note *request = &office->request;
    *request = (struct bzs_note){kind, request->attempt, request->step + 1, body};
    insist(office, address, 0);
    while (request->kind == BZS_SAY_LATER) {
        request->kind = kind;
        insist(office, address, LATER_MS);
    }
    enum bzs_purpose said = request->kind;
    request->kind = BZS_TELL_NEWS;
    if (!bzs_office_lasts(office))
        return false;
    if (said == BZS_SAY_DONE)
        return true;
    const char *error = said == kind ? "the other group does not answer" : office->objection;
    bool is_hopeless = said == BZS_SAY_REFUSED || said == BZS_ASK_BEGIN;
    return is_hopeless ? bzs_office_refuse(office, error) : bzs_office_fail(office, error);
}
