#include "sharding/directory.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "sharding/slot_map.h"

enum {
    /* There is room for the largest cluster and for as many former members. */
    ENTRIES_MAX = 2 * BZS_SHARDS_MAX * BZS_MEMBERS_MAX,
    OWN = 0,
    AWAIT_TIMEOUTS = 2,
    /* The settings of a member are not compared after this many election timeouts without an announcement. */
    SILENT_TIMEOUTS = 10,
};

struct entry {
    /** When the member itself sent this announcement, or 0 if another member relayed it. */
    int64_t heard_ms;
    struct bzs_announcement announcement;
};

struct bzs_directory {
    /* These fields are constant. */
    struct bzs_config *config;
    bzs_users_describer *describe_users;
    void *user;
    int64_t created_ms;

    /* `mutex` guards these fields. */
    pthread_mutex_t mutex;
    unsigned count;
    struct entry *entries[ENTRIES_MAX];
};

static void renew_own(struct bzs_directory *directory, struct bzs_announcement *own_out) {
    char users[BZS_ANNOUNCED_VALUE_SIZE];
    directory->describe_users(directory->user, users);
    bzs_announcement_init(own_out, directory->config, users);
    pthread_mutex_lock(&directory->mutex);
    *directory->entries[OWN] = (struct entry){INT64_MAX, *own_out};
    pthread_mutex_unlock(&directory->mutex);
}

struct bzs_directory *bzs_directory_create(struct bzs_config *config, bzs_users_describer *describe_users,
                                           void *user) {
    struct bzs_announcement own;
    struct bzs_directory *directory = calloc(1, sizeof(*directory));
    if (directory == NULL || (directory->entries[OWN] = malloc(sizeof(struct entry))) == NULL) {
        free(directory);
        return NULL;
    }
    directory->config = config;
    directory->describe_users = describe_users;
    directory->user = user;
    directory->created_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    directory->count = 1;
    pthread_mutex_init(&directory->mutex, NULL);
    renew_own(directory, &own);
    return directory;
}

void bzs_directory_destroy(struct bzs_directory *directory) {
    if (directory == NULL)
        return;
    for (unsigned i = 0; i < directory->count; i++)
        free(directory->entries[i]);
    pthread_mutex_destroy(&directory->mutex);
    free(directory);
}

/* ---- Sending and receiving ---- */

void bzs_directory_announce(struct bzs_directory *directory, struct bzs_reply *message) {
    struct bzs_announcement own;
    renew_own(directory, &own);
    bzs_announcement_encode(&own, true, message);
}

void bzs_directory_greet(struct bzs_directory *directory, struct bzs_reply *message) {
    pthread_mutex_lock(&directory->mutex);
    for (unsigned i = 0; i < directory->count; i++)
        bzs_announcement_encode(&directory->entries[i]->announcement, i == OWN, message);
    pthread_mutex_unlock(&directory->mutex);
}

/** Returns the entry for an address, or NULL. The caller holds the mutex. */
static struct entry *find(const struct bzs_directory *directory, const char *address) {
    for (unsigned i = 0; i < directory->count; i++)
        if (strcmp(directory->entries[i]->announcement.address, address) == 0)
            return directory->entries[i];
    return NULL;
}

/**
 * Returns a new entry. If the directory is full, it reuses the entry with the oldest announcement. Returns
 * NULL if memory ran out, in which case the member's next announcement tries again. The caller holds the
 * mutex.
 */
static struct entry *add(struct bzs_directory *directory) {
    if (directory->count < ENTRIES_MAX) {
        struct entry *entry = malloc(sizeof(*entry));
        if (entry != NULL)
            directory->entries[directory->count++] = entry;
        return entry;
    }
    struct entry *oldest = directory->entries[OWN + 1];
    for (unsigned i = OWN + 2; i < directory->count; i++)
        if (directory->entries[i]->heard_ms < oldest->heard_ms)
            oldest = directory->entries[i];
    return oldest;
}

/** Stores an announcement. A relayed one never replaces an entry. Returns true if the member was unknown. */
static bool store(struct bzs_directory *directory, const struct entry *received) {
    pthread_mutex_lock(&directory->mutex);
    struct entry *entry = find(directory, received->announcement.address);
    bool is_new = entry == NULL;
    if (is_new)
        entry = add(directory);
    if (entry != NULL && entry != directory->entries[OWN] && (is_new || received->heard_ms != 0))
        *entry = *received;
    pthread_mutex_unlock(&directory->mutex);
    return is_new;
}

bool bzs_directory_receive(struct bzs_directory *directory, const char *from, struct bzs_slice message) {
    struct entry received;
    bool has_changed = false;
    for (unsigned i = 0; i < ENTRIES_MAX && bzs_announcement_decode(&message, &received.announcement); i++) {
        bool is_of_sender = strcmp(received.announcement.address, from) == 0;
        received.heard_ms = is_of_sender ? bzs_clock_ms(CLOCK_MONOTONIC) : 0;
        has_changed |= store(directory, &received);
    }
    return has_changed;
}

/* ---- Endpoints ---- */

/**
 * Finds what a member has announced. This member's own endpoint is read from its settings, so that CONFIG SET
 * takes effect at once.
 */
static bool look_up(struct bzs_directory *directory, const char *address,
                    struct bzs_announced *announced_out) {
    if (strcmp(address, directory->config->group.address) == 0) {
        bzs_endpoint_announced(directory->config, announced_out);
        return true;
    }
    pthread_mutex_lock(&directory->mutex);
    const struct entry *entry = find(directory, address);
    if (entry != NULL)
        *announced_out = entry->announcement.endpoint;
    pthread_mutex_unlock(&directory->mutex);
    return entry != NULL;
}

void bzs_directory_endpoint(struct bzs_directory *directory, const char *address, bool speaks_tls,
                            struct bzs_endpoint *endpoint_out) {
    struct bzs_announced announced;
    bool is_known = directory != NULL && look_up(directory, address, &announced);
    int64_t type = directory != NULL ? directory->config->announce.endpoint_type : BZS_ENDPOINT_IP;
    bzs_endpoint_choose(address, is_known ? &announced : NULL, (enum bzs_endpoint_type)type, speaks_tls,
                        endpoint_out);
}

bool bzs_directory_awaits(struct bzs_directory *directory, const char *address) {
    struct bzs_announced announced;
    return directory != NULL &&
           bzs_clock_ms(CLOCK_MONOTONIC) - directory->created_ms <
               AWAIT_TIMEOUTS * directory->config->group.election_ms &&
           !look_up(directory, address, &announced);
}

/* ---- Settings ---- */

/**
 * Collects the members' values of the setting that `difference` names, and returns true if they differ. The
 * caller holds the mutex.
 */
static bool differs(const struct bzs_directory *directory, const struct bzs_group_view *view,
                    struct bzs_difference *difference) {
    int64_t since_ms = bzs_clock_ms(CLOCK_MONOTONIC) - SILENT_TIMEOUTS * directory->config->group.election_ms;
    const char *first_value = NULL;
    bool has_other_value = false;
    difference->count = 0;
    for (unsigned i = 0; i < view->count; i++) {
        const struct entry *entry = find(directory, view->peers[i].address);
        const char *value = entry != NULL && entry->heard_ms > since_ms
                                ? bzs_announcement_value(&entry->announcement, difference->name)
                                : NULL;
        if (value == NULL)
            continue;
        difference->members[difference->count].address = view->peers[i].address;
        memcpy(difference->members[difference->count++].value, value, BZS_ANNOUNCED_VALUE_SIZE);
        if (first_value == NULL)
            first_value = value;
        has_other_value |= strcmp(value, first_value) != 0;
    }
    return has_other_value;
}

bool bzs_directory_next_difference(struct bzs_directory *directory, const struct bzs_group_view *view,
                                   unsigned *cursor, struct bzs_difference *difference_out) {
    bool is_found = false;
    pthread_mutex_lock(&directory->mutex);
    const struct bzs_announcement *own = &directory->entries[OWN]->announcement;
    while (!is_found && *cursor < own->setting_count) {
        memcpy(difference_out->name, own->settings[(*cursor)++].name, sizeof(difference_out->name));
        is_found = differs(directory, view, difference_out);
    }
    pthread_mutex_unlock(&directory->mutex);
    return is_found;
}
