/**
 * @file
 * @brief Carries out what an operator has asked for, a stage at a time.
 */
#ifndef BLITZDB_SERVER_ORDERS_H
#define BLITZDB_SERVER_ORDERS_H

#include "consensus/state.h"

/** Goes on with the order, if there is one, and answers it when it is over. */
void bzs_orders_advance(struct bzs_member *member, bool is_beat);

#endif
