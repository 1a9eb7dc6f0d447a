/**
 * @file
 * @brief The server as one of a group: the thread that hosts its member (consensus/member.h) and its links.
 *
 * Between start and stop any thread may call. The clock of the standing is ::BZS_LEASE_CLOCK.
 */
#ifndef BLITZDB_SERVER_GROUP_H
#define BLITZDB_SERVER_GROUP_H

#include "base/slice.h"
#include "consensus/member.h"

struct bzs_config;
struct bzs_messages;
struct bzs_tls;

/** What servers tell each other beside their agreement. */
enum bzs_bus_kind { BZS_BUS_PUBLISH = 1, BZS_BUS_SLOTS };

/** What a group works with; borrowed. The functions are called in its thread, and must not wait. */
struct bzs_group_context {
    struct bzs_config *config;
    struct bzs_messages *messages;
    struct bzs_tls *tls;
    struct bzs_raft_status *raft_status;
    void (*notify)(void *user, bool is_progress_only); /**< as of ::bzs_member_host */
    void (*receive_bus)(void *user, const char *from, enum bzs_bus_kind kind, struct bzs_slice message);
    void (*fail_server)(void *user); /**< the member has failed, and the server must end */
    void *user;
};

struct bzs_group_thread;

/** Opens the member's files and its port, and starts. NULL: see `error`. */
struct bzs_group_thread *bzs_group_start(const struct bzs_group_context *context, blitzdb *db,
                                         blitzdb_error *error);
/** Ends the threads and frees everything; NULL does nothing. */
void bzs_group_stop(struct bzs_group_thread *group);

/** Carries out `group-recover` on the directory of a member that does not run. False: see `error`. */
bool bzs_group_recover(struct bzs_config *config, struct bzs_messages *messages, blitzdb_error *error);

/** The own address. */
const char *bzs_group_address(const struct bzs_group_thread *group);

/** Has all proposed that was written so far, for which so many more `clients` wait. A system call only if the
 * thread sleeps. */
void bzs_group_propose(struct bzs_group_thread *group, unsigned clients);

/** Has an image written soon. */
void bzs_group_save(struct bzs_group_thread *group);

/** Has an order carried out and waits for its end; returns NULL, or why it failed. The address is as an
 * operator writes it. */
const char *bzs_group_admin_request(struct bzs_group_thread *group, enum bzs_admin_op op,
                                    const char *address);

/** Sends a note of up to 1 GiB to a member of this or another group. Notes keep their order, and are lost if
 * the link breaks or is crowded. */
void bzs_group_send_bus(struct bzs_group_thread *group, const char *address, enum bzs_bus_kind kind,
                        struct bzs_slice message);

#endif
