#include "consensus/draft.h"

#include <errno.h>

#include <blitzdb/agreed.h>
#include <blitzdb/stats.h>

#include "consensus/replica.h"
#include "consensus/steps.h"

enum {
    ENTRY_BYTES = 64, /* about what one takes in the journal beyond its changes */
    RETRY_BEATS = 10 * BZS_TIMEOUT_BEATS,
    PATIENCE_BEATS = 4 * BZS_TIMEOUT_BEATS, /* with a member that fetches or catches up */
    ASK_AGAIN_BEATS = 3,
};

/* ---- Beside the turns ---- */

static int take_snapshot_bytes(void *user, const void *bytes, size_t size) {
    struct bzs_draft *draft = user;
    draft->error = draft->is_abandoned ? ECANCELED : bzs_image_append(&draft->image, bytes, size);
    return draft->error;
}

static void write_snapshot(struct bzs_draft *draft, const struct bzs_member_setup *setup) {
    draft->error = bzs_image_begin(&draft->image, setup->env, setup->dir);
    if (draft->error != 0)
        return;
    blitzdb_status status =
        blitzdb_agreed_snapshot(setup->db, take_snapshot_bytes, draft, &draft->begin, &draft->end);
    if (status != BLITZDB_OK && draft->error == 0)
        draft->error = status == BLITZDB_NO_MEMORY ? ENOMEM : ECANCELED;
}

void bzs_draft_work(struct bzs_member *member) {
    if (member->draft.stage == BZS_DRAFT_WRITING)
        write_snapshot(&member->draft, &member->setup);
    else
        bzs_image_close(&member->draft.image);
    member->draft.is_at_work = false;
}

static void begin_work(struct bzs_member *member, enum bzs_draft_stage stage) {
    member->draft.stage = stage;
    member->draft.is_at_work = true;
    member->setup.host->begin_work(member->setup.user);
}

/* ---- The end of a draft ---- */

static void rest(struct bzs_member *member, int beats) {
    member->next_image_ms = member->now_ms + beats * bzs_state_beat_ms(member);
}

/** True for 0; for an errno the draft is given up. */
static bool goes_on(struct bzs_member *member, int error) {
    if (error == 0)
        return true;
    if (error != ECANCELED) {
        bzs_state_say(member, true, "no image could be written in %s: %s", member->setup.dir,
                      strerror(error));
        member->view.has_failed_to_save = true;
        member->wants_image = false;
    }
    rest(member, error == ECANCELED ? 1 : RETRY_BEATS);
    if (member->draft.image.file != NULL)
        bzs_image_discard(&member->draft.image);
    begin_work(member, BZS_DRAFT_CLOSING);
    return false;
}

static void note_saved(struct bzs_member *member) {
    const blitzdb_env *env = member->setup.env;
    member->wants_image = false;
    member->view.has_failed_to_save = false;
    member->view.images++;
    member->view.image_writes = member->draft.writes;
    member->view.image_unix_ms = env->now_ms(env->user);
}

static bool publish(struct bzs_member *member) {
    struct bzs_image old = member->image, *draft = &member->draft.image;
    if (!goes_on(member, bzs_image_seal(draft)) ||
        !bzs_state_check(member, "replacing the image", bzs_image_publish(draft)))
        return false;
    member->image = *draft;
    *draft = old;
    note_saved(member);
    begin_work(member, BZS_DRAFT_CLOSING);
    return true;
}

/* ---- From the own data ---- */

static uint64_t bytes_between(const struct bzs_member *member, uint64_t first, uint64_t last) {
    return bzs_state_entry(member, last).position - bzs_state_entry(member, first).position +
           (last - first) * ENTRY_BYTES;
}

/** Entries before an image that stay, for members that are briefly away or are catching up. */
static unsigned trailing(struct bzs_member *member, uint64_t index) {
    const struct raft_configuration *members = &member->raft.configuration;
    uint64_t oldest = member->image.label.index, first = index;
    while (first > oldest && bytes_between(member, first, index) < member->setup.journal_bytes / 4)
        first--;
    for (unsigned i = 0; i < members->n && bzs_state_is_elected(member); i++) {
        uint64_t id = members->servers[i].id, match = bzs_state_match(member, id);
        if (match >= oldest && match < first &&
            bzs_state_is_within(member, bzs_state_follower(member, id)->heard_ms, PATIENCE_BEATS))
            first = match;
    }
    return (unsigned)(index - first + 1);
}

static bool write_label(struct bzs_member *member, uint64_t index) {
    struct bzs_image_label *label = &member->draft.image.label;
    *label = member->image.label;
    label->index = index;
    label->term = bzs_state_entry(member, index).term;
    label->position = bzs_state_entry(member, index).position;
    while (index > member->image.label.index && bzs_state_entry(member, index).kind != BZS_ENTRY_MEMBERS)
        index--;
    if (index == member->image.label.index)
        return true;
    label->members_index = index;
    label->members_size = bzs_state_entry(member, index).size;
    return bzs_state_read(member, index, label->members);
}

static void finish(struct bzs_member *member) {
    uint64_t index = member->draft.index;
    struct raft_event event = {.type = RAFT_SNAPSHOT, .snapshot.trailing = trailing(member, index)};
    if (write_label(member, index) && publish(member) &&
        bzs_steps_describe_image(member, &event.snapshot.metadata))
        (void)bzs_steps_take(member, &event, NULL);
}

/** The nearest entry up to an index that is no change of the members. */
static uint64_t pass_members(const struct bzs_member *member, uint64_t index) {
    while (index > member->image.label.index && bzs_state_entry(member, index).kind == BZS_ENTRY_MEMBERS)
        index--;
    return index;
}

static bool is_amid_frame(const struct bzs_member *member, uint64_t index) {
    return bzs_state_entry(member, pass_members(member, index)).kind == BZS_ENTRY_PART;
}

static bool add_entry(struct bzs_member *member, uint64_t index) {
    struct bzs_entry entry = bzs_state_entry(member, index);
    if (entry.kind == BZS_ENTRY_MEMBERS || bzs_state_entry(member, index - 1).position < member->draft.begin)
        return true;
    if (entry.kind == BZS_ENTRY_BARRIER)
        return goes_on(member, is_amid_frame(member, index - 1) ? ECANCELED : 0);
    return bzs_state_read(member, index, member->body) &&
           goes_on(member, bzs_image_append(&member->draft.image, member->body, entry.size));
}

/** A leader's snapshot has seen changes early: it counts once they are agreed on. */
static bool complete(struct bzs_member *member) {
    struct bzs_draft *draft = &member->draft;
    for (uint64_t first = draft->index; bzs_state_entry(member, draft->index).position < draft->end;) {
        if (bytes_between(member, first, draft->index) >= member->setup.piece_bytes)
            return true;
        if (draft->index == member->replica.applied || !add_entry(member, ++draft->index))
            return false;
    }
    if (member->now_ms >= member->next_image_ms)
        finish(member);
    return false;
}

static void begin_if_due(struct bzs_member *member) {
    uint64_t index = member->replica.applied, bytes = member->view.journal_bytes;
    bool is_due =
        member->wants_image || (bytes >= member->setup.journal_bytes && bytes >= member->image.size);
    if (!is_due || member->now_ms < member->draft.offered_until_ms ||
        member->now_ms < member->next_image_ms || member->setup.standing->duty == BZS_DUTY_NONE)
        return;
    blitzdb_stats_info stats = BLITZDB_STATS_INFO_INIT;
    if (blitzdb_stats(member->setup.db, &stats) == BLITZDB_OK)
        member->draft.writes = stats.writes;
    while (is_amid_frame(member, index))
        index--;
    if (bzs_state_entry(member, index).position > member->image.label.position) {
        member->draft.index = index;
        member->draft.is_abandoned = false;
        begin_work(member, BZS_DRAFT_WRITING);
    } else if (member->wants_image) {
        note_saved(member);
    }
}

bool bzs_draft_advance(struct bzs_member *member) {
    struct bzs_draft *draft = &member->draft;
    member->view.journal_bytes = bytes_between(member, member->image.label.index, member->commit);
    if (draft->is_at_work)
        return false;
    if (draft->stage == BZS_DRAFT_NONE || draft->stage == BZS_DRAFT_CLOSING) {
        draft->stage = BZS_DRAFT_NONE;
        begin_if_due(member);
        return false;
    }
    if (draft->stage == BZS_DRAFT_FETCHING) {
        (void)goes_on(member, bzs_state_is_within(member, draft->asked_ms, PATIENCE_BEATS) ? 0 : ECANCELED);
        return false;
    }
    draft->stage = BZS_DRAFT_COMPLETING;
    return goes_on(member, draft->is_abandoned ? ECANCELED : draft->error) && complete(member);
}

/* ---- From the leader ---- */

static void ask(struct bzs_member *member, const struct bzs_letter *leader) {
    member->draft.asked_ms = member->now_ms;
    bzs_state_send(member, leader->address,
                   (struct bzs_letter){.kind = BZS_LETTER_FETCH,
                                       .to = leader->from,
                                       .index = leader->index,
                                       .offset = member->draft.image.size});
}

static bool is_fetched(const struct bzs_draft *draft, const struct bzs_letter *letter) {
    return draft->stage == BZS_DRAFT_FETCHING && draft->offer.from == letter->from &&
           draft->offer.index == letter->index;
}

static void begin_to_fetch(struct bzs_member *member, const struct bzs_letter *offer) {
    struct bzs_draft *draft = &member->draft;
    if (!goes_on(member, bzs_image_begin(&draft->image, member->setup.env, member->setup.dir)))
        return;
    bzs_state_say(member, false, "fetching an image of %.1f MiB from %s", (double)offer->size / (1 << 20),
                  offer->address);
    draft->stage = BZS_DRAFT_FETCHING;
    draft->offer = *offer;
    draft->image.label =
        (struct bzs_image_label){offer->index,         offer->index_term,          offer->position,
                                 offer->members_index, (uint32_t)offer->body.size, {0}};
    memcpy(draft->image.label.members, offer->body.data, offer->body.size);
    ask(member, offer);
}

void bzs_draft_take_offer(struct bzs_member *member, const struct bzs_letter *offer) {
    struct bzs_draft *draft = &member->draft;
    draft->offered_until_ms = member->now_ms + member->setup.election_ms;
    if (is_fetched(draft, offer)) {
        if (!bzs_state_is_within(member, draft->asked_ms, ASK_AGAIN_BEATS))
            ask(member, offer);
    } else if (draft->stage == BZS_DRAFT_FETCHING) {
        (void)goes_on(member, ECANCELED);
    } else if (draft->stage != BZS_DRAFT_NONE) {
        bzs_replica_abandon_draft(member);
    } else if (member->now_ms >= member->next_image_ms) {
        begin_to_fetch(member, offer);
    }
}

static void install(struct bzs_member *member, const struct bzs_letter *leader) {
    const struct bzs_image_label *label = &member->image.label;
    struct raft_message message = {
        .type = RAFT_INSTALL_SNAPSHOT,
        .server_id = leader->from,
        .server_address = leader->address,
        .install_snapshot = {.term = leader->term, .last_index = label->index, .last_term = label->term}};
    struct raft_event done = {.type = RAFT_PERSISTED_SNAPSHOT, .persisted_snapshot.last = true};
    bzs_journal_restart(member->journal, label->index + 1);
    bzs_replica_reload(member);
    if (bzs_steps_take(member, &(struct raft_event){.type = RAFT_RECEIVE, .receive = {&message}}, NULL) &&
        bzs_steps_describe_image(member, &done.persisted_snapshot.metadata))
        (void)bzs_steps_take(member, &done, NULL);
}

void bzs_draft_take_piece(struct bzs_member *member, const struct bzs_letter *piece) {
    struct bzs_draft *draft = &member->draft;
    if (!is_fetched(draft, piece) || piece->offset != draft->image.size)
        return;
    bool is_needed = piece->index > member->commit &&
                     bzs_state_entry(member, piece->index).term != draft->offer.index_term;
    if (!goes_on(member,
                 is_needed ? bzs_image_append(&draft->image, piece->body.data, piece->body.size) : ECANCELED))
        return;
    if (draft->image.size < draft->offer.size)
        ask(member, piece);
    else if (goes_on(member, draft->image.checksum == draft->offer.checksum ? 0 : EBADMSG) && publish(member))
        install(member, piece);
}

void bzs_draft_give_piece(struct bzs_member *member, const struct bzs_letter *fetch) {
    if (fetch->index != member->image.label.index || fetch->offset >= member->image.size)
        return;
    uint64_t left = member->image.size - fetch->offset;
    struct bzs_letter piece = {.kind = BZS_LETTER_PIECE,
                               .to = fetch->from,
                               .index = fetch->index,
                               .offset = fetch->offset,
                               .body.size =
                                   left < member->setup.piece_bytes ? left : member->setup.piece_bytes};
    rest(member, PATIENCE_BEATS); /* with a new image the other would have to begin again */
    if (bzs_state_check(member, "reading the image",
                        bzs_image_read(&member->image, piece.offset, member->body, piece.body.size)))
        bzs_state_send(member, fetch->address, piece);
}
