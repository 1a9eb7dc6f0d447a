/**
 * @file
 * @brief A move as the group sees it that gets the slots; migration_source.h has the whole.
 */
#ifndef BLITZDB_SERVER_MIGRATION_TARGET_H
#define BLITZDB_SERVER_MIGRATION_TARGET_H

#include "sharding/leader.h"

/** Carries out a request of a group whose atlas was heard and merged, and returns the answer. */
enum bzs_cluster_message_kind bzs_migration_handle_request(struct bzs_leader *leader, unsigned sender,
                                                           const struct bzs_cluster_message *request);

/** Whether the atlas that was heard and merged shows that the attempt is over, in one way or the other. */
bool bzs_migration_import_is_over(const struct bzs_leader *leader, unsigned sender);

/** Ends it in the atlas, which has to be saved. */
void bzs_migration_end_import(struct bzs_leader *leader);

#endif
