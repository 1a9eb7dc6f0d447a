/**
 * @file
 * @brief An operator who changes the replicated users, and the job with which each member follows them.
 *
 * Both use the server's acl/user_log.h. The users are modeled as one number, and a change adds to it. Members
 * that have put the same entry of the log in force must have the same number, which fails if an uncommitted
 * change takes effect anywhere. A leader with a lease must know every change that was ever in force.
 */
#ifndef BLITZDB_TESTS_USERS_H
#define BLITZDB_TESTS_USERS_H

/** Starts the actor in every other run, after machines_begin(). */
void users_begin(void);

#endif
