#include "consensus/state.h"

#include <errno.h>
#include <stdarg.h>

enum { NAG_MS = 10000, TEXT_SIZE = 1024 };

void bzs_state_read_clock(struct bzs_member *member) {
    const blitzdb_env *env = member->setup.env;
    member->now_ms = (int64_t)(env->monotonic_ns(env->user) / 1000000);
}

uint64_t bzs_state_draw(struct bzs_member *member) {
    const blitzdb_env *env = member->setup.env;
    uint64_t number = 0;
    (void)bzs_state_check(member, "drawing a number", env->random(env->user, &number, sizeof(number)));
    return number | 1;
}

void bzs_state_say(struct bzs_member *member, bool is_warning, const char *format, ...) {
    char text[TEXT_SIZE];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    member->setup.host->say(member->setup.user, is_warning, text);
}

bool bzs_state_may_nag(struct bzs_member *member) {
    if (member->now_ms < member->next_warning_ms)
        return false;
    member->next_warning_ms = member->now_ms + NAG_MS;
    return true;
}

bool bzs_state_fail(struct bzs_member *member, const char *doing, const char *why) {
    if (!member->has_failed)
        bzs_state_say(member, true, "%s: %s", doing, why);
    member->has_failed = true;
    return false;
}

bool bzs_state_check(struct bzs_member *member, const char *doing, int error) {
    if (error == 0)
        return true;
    char why[TEXT_SIZE / 2];
    snprintf(why, sizeof(why),
             "a file is damaged. If the others have a leader, remove %s: they fill it again",
             member->setup.dir);
    return bzs_state_fail(member, doing, error == EBADMSG ? why : strerror(error));
}

struct bzs_entry bzs_state_entry(const struct bzs_member *member, uint64_t index) {
    const struct bzs_image_label *label = &member->image.label;
    if (index >= bzs_journal_first(member->journal) && index <= bzs_journal_last(member->journal))
        return bzs_journal_entry(member->journal, index);
    return index == label->index ? (struct bzs_entry){.term = label->term, .position = label->position}
                                 : (struct bzs_entry){0};
}

bool bzs_state_read(struct bzs_member *member, uint64_t index, void *bytes_out) {
    return !member->has_failed && bzs_state_check(member, "reading the journal",
                                                  bzs_journal_read(member->journal, index, bytes_out));
}

bool bzs_state_flush(struct bzs_member *member) {
    if (member->has_failed)
        return false;
    int error = bzs_journal_flush(member->journal);
    bool lacks_space = error == ENOSPC;
    if (!lacks_space && !bzs_state_check(member, "writing the journal", error))
        return false;
    if (lacks_space != member->view.lacks_space)
        bzs_state_say(member, true,
                      lacks_space ? "the disk of %s is full: this member rests until there is room"
                                  : "%s has room again",
                      member->setup.dir);
    member->view.lacks_space = lacks_space;
    return !lacks_space;
}

struct raft_server *bzs_state_find(const struct raft_configuration *members, uint64_t id) {
    for (unsigned i = 0; i < members->n; i++)
        if (members->servers[i].id == id)
            return &members->servers[i];
    return NULL;
}

unsigned bzs_state_voters(const struct raft_configuration *members) {
    unsigned count = 0;
    for (unsigned i = 0; i < members->n; i++)
        count += members->servers[i].role == RAFT_VOTER;
    return count;
}

struct bzs_contact *bzs_state_follower(struct bzs_member *member, uint64_t id) {
    for (unsigned i = 0; i < BZS_MEMBERS_MAX; i++)
        if (member->followers[i].id == id)
            return &member->followers[i];
    struct bzs_contact *unused = member->followers;
    while (unused->id != 0 && bzs_state_find(&member->raft.configuration, unused->id) != NULL)
        unused++;
    *unused = (struct bzs_contact){.id = id, .heard_ms = member->now_ms};
    return unused;
}

uint64_t bzs_state_match(const struct bzs_member *member, uint64_t id) {
    raft_index index;
    return raft_match_index(&member->raft, id, &index) == 0 ? index : 0;
}

int64_t bzs_state_echoed_ms(const struct bzs_member *member, const struct bzs_letter *letter) {
    uint64_t then_ms = letter->echo_ms - member->origin_ms;
    return letter->echo_ms != 0 && then_ms <= (uint64_t)member->now_ms ? (int64_t)then_ms : 0;
}

void bzs_state_pass_on(struct bzs_member *member, const char *address, const struct bzs_letter *letter) {
    const char *head = bzs_letter_encode_head(letter, member->body);
    if (bzs_state_is_well(member))
        member->setup.host->send(member->setup.user, address, head,
                                 (size_t)(member->body - head) + letter->body.size);
}

void bzs_state_send(struct bzs_member *member, const char *address, struct bzs_letter letter) {
    struct bzs_ballot ballot = bzs_journal_ballot(member->journal);
    letter.group_id = ballot.group_id;
    letter.from = ballot.id;
    letter.flags |= BZS_LETTER_UPGRADED | (bzs_journal_is_raised(member->journal) ? BZS_LETTER_RAISED : 0);
    letter.term = ballot.term;
    letter.stamp_ms = member->origin_ms + (uint64_t)member->now_ms;
    letter.address = member->setup.address;
    bzs_state_pass_on(member, address, &letter);
}
