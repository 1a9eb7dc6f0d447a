#include "consensus/outbox.h"

#include "consensus/replica.h"

enum {
    SILENT_BEATS = 3, /* from when on a follower gets no entries: libraft would repeat them with each beat */
    PROMISE_PERCENT =
        80 /* of the time for which a follower keeps its word; the rest is for clocks that differ */
};

/** A letter for each entry: libraft misplaces a change of the members that is not the first of a message. */
static void send_entries(struct bzs_member *member, const struct raft_message *message) {
    const struct raft_append_entries *append = &message->append_entries;
    const struct bzs_contact *follower = bzs_state_follower(member, message->server_id);
    bool is_sure = bzs_state_reigns(member) && member->now_ms < member->setup.standing->fresh_until_ms;
    unsigned count = bzs_state_is_within(member, follower->heard_ms, SILENT_BEATS) ? append->n_entries : 0;
    struct bzs_letter letter = {.kind = BZS_LETTER_APPEND,
                                .to = message->server_id,
                                .echo_ms = is_sure ? follower->stamp_ms : 0,
                                .index = append->prev_log_index,
                                .index_term = append->prev_log_term,
                                .commit = member->commit};
    if (count == 0)
        bzs_state_send(member, message->server_address, letter);
    for (; count > 0 && bzs_state_read(member, letter.index + 1, member->body); count--) {
        struct bzs_entry entry = bzs_state_entry(member, letter.index + 1);
        letter.entry_kind = (uint8_t)entry.kind;
        letter.entry_term = entry.term;
        letter.position = entry.position;
        letter.body.size = entry.size;
        bzs_state_send(member, message->server_address, letter);
        letter.index++;
        letter.index_term = entry.term;
    }
}

static struct bzs_letter receipt_of(const struct bzs_member *member,
                                    const struct raft_append_entries_result *result) {
    return (struct bzs_letter){.kind = BZS_LETTER_RECEIPT,
                               .flags = bzs_replica_is_ready(member) ? BZS_LETTER_READY : 0,
                               .echo_ms = member->leader.stamp_ms,
                               .promise_ms = member->setup.election_ms * PROMISE_PERCENT / 100,
                               .index = result->last_log_index,
                               .rejected = result->rejected};
}

static struct bzs_letter offer_of(struct bzs_member *member) {
    const struct bzs_image_label *label = &member->image.label;
    memcpy(member->body, label->members, label->members_size);
    return (struct bzs_letter){.kind = BZS_LETTER_OFFER,
                               .index = label->index,
                               .index_term = label->term,
                               .members_index = label->members_index,
                               .position = label->position,
                               .size = member->image.size,
                               .checksum = member->image.checksum,
                               .body.size = label->members_size};
}

static struct bzs_letter letter_of(struct bzs_member *member, const struct raft_message *message) {
    const struct raft_request_vote *canvass = &message->request_vote;
    const struct raft_request_vote_result *vote = &message->request_vote_result;
    switch (message->type) {
    case RAFT_APPEND_ENTRIES_RESULT:
        return receipt_of(member, &message->append_entries_result);
    case RAFT_REQUEST_VOTE:
        return (struct bzs_letter){.kind = BZS_LETTER_CANVASS,
                                   .flags = canvass->pre_vote         ? BZS_LETTER_TRIAL
                                            : canvass->disrupt_leader ? BZS_LETTER_HANDED
                                                                      : 0,
                                   .index = canvass->last_log_index,
                                   .index_term = canvass->last_log_term};
    case RAFT_REQUEST_VOTE_RESULT:
        return (struct bzs_letter){.kind = BZS_LETTER_VOTE,
                                   .flags = (uint8_t)((vote->pre_vote ? BZS_LETTER_TRIAL : 0) |
                                                      (vote->vote_granted ? BZS_LETTER_GRANTED : 0))};
    case RAFT_INSTALL_SNAPSHOT:
        return offer_of(member);
    default:
        return (struct bzs_letter){.kind = BZS_LETTER_TAKE_OVER,
                                   .index = message->timeout_now.last_log_index,
                                   .index_term = message->timeout_now.last_log_term};
    }
}

/** An empty member stops asking with the first letter that it gets, so none is sent while it may be unlisted
 * again. */
static bool is_listed_for_good(const struct bzs_member *member, uint64_t id) {
    return bzs_state_find(&member->raft.configuration_committed, id) != NULL;
}

void bzs_outbox_send(struct bzs_member *member, const struct raft_message *message) {
    if (message->type == RAFT_APPEND_ENTRIES) {
        if (is_listed_for_good(member, message->server_id))
            send_entries(member, message);
    } else if (message->server_id != member->raft.id) {
        struct bzs_letter letter = letter_of(member, message);
        letter.to = message->server_id;
        bzs_state_send(member, message->server_address, letter);
    }
}

void bzs_outbox_send_news(struct bzs_member *member) {
    const struct bzs_fellow *all = member->view.fellows, *end = all + member->view.count;
    for (const struct bzs_fellow *to = all; to < end; to++)
        for (const struct bzs_fellow *about = all; about < end && to->id != member->raft.id; about++)
            bzs_state_send(member, to->address,
                           (struct bzs_letter){.kind = BZS_LETTER_NEWS,
                                               .to = to->id,
                                               .about = about->id,
                                               .position = about->position,
                                               .silent_ms = about->silent_ms});
}
