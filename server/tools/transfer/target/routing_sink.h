/**
 * @file
 * @brief A sink that writes each entry to the group that owns its slot, and function libraries to all groups.
 *
 * It works for any deployment, including a single server. It keeps each entry until the reply has arrived, so
 * after a change of leader or a slot migration it sends the unacknowledged entries again.
 */
#ifndef BLITZDB_TRANSFER_ROUTING_SINK_H
#define BLITZDB_TRANSFER_ROUTING_SINK_H

#include "entry_source.h"
#include "put_mode.h"
#include "target/deployment.h"

/** Creates the sink. The deployment is borrowed, and must outlive the sink. */
struct bzx_sink *bzx_routing_sink(struct bzx_deployment *deployment, enum bzx_put_mode mode,
                                  struct bzx_tally *tally, struct bzx_failure *failure);

#endif
