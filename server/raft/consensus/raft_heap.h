/**
 * @file
 * @brief An allocator for libraft that never fails, because libraft does a double free after a failed
 * allocation.
 *
 * libraft's allocations are few and small. When malloc() fails, they come from a static reserve that is never
 * reused. When the reserve is exhausted the process exits, which Raft tolerates at any moment.
 */
#ifndef BLITZDB_SERVER_RAFT_HEAP_H
#define BLITZDB_SERVER_RAFT_HEAP_H

/** Installs the allocator. raft_free() still accepts memory from malloc(). */
void bzs_raft_heap_install(void);

#endif
