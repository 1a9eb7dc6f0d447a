#include "acl/fingerprint.h"

#include "base/keyed_hash.h"

/** Adds a text and a number to the hash. The hash so far and the number form the key for hashing the text. */
static void add_text(struct bzs_hash_key *state, struct bzs_slice text, uint64_t number) {
    state->words[1] = number;
    state->words[0] = bzs_hash(state, text.data, text.size);
}

static void add_rules(struct bzs_hash_key *state, const struct bzs_rules *rules) {
    add_text(state, bzs_slice_of(rules->has_all ? "all" : "none"), rules->count);
    for (size_t i = 0; i < rules->count; i++)
        add_text(state, rules->items[i].text, rules->items[i].rights);
}

static void add_user(struct bzs_hash_key *state, const struct bzs_user *user) {
    add_text(state, user->name, user->selector_count);
    add_text(state, bzs_slice_of(user->is_on ? "on" : "off"), user->password_count);
    add_text(state, bzs_slice_of("nopass"), user->needs_no_password);
    for (size_t i = 0; i < user->selector_count; i++) {
        add_rules(state, &user->selectors[i].commands);
        add_rules(state, &user->selectors[i].keys);
        add_rules(state, &user->selectors[i].channels);
    }
}

bool bzs_fingerprint_users(struct bzs_access *access, uint64_t *hash_out) {
    struct bzs_users users = {0};
    struct bzs_hash_key state = {{0}};
    bool is_listed = bzs_access_list(access, &users);
    for (size_t i = 0; i < users.count; i++)
        add_user(&state, users.items[i]);
    bzs_users_deinit(&users);
    *hash_out = state.words[0];
    return is_listed;
}
