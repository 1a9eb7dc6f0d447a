/**
 * @file
 * @brief Memory for libraft, which frees twice after an allocation was refused.
 *
 * Its blocks are few and small. What the system refuses comes from a reserve that is used once; when that is
 * spent the process ends, which is safe at any moment.
 */
#ifndef BLITZDB_SERVER_RAFT_HEAP_H
#define BLITZDB_SERVER_RAFT_HEAP_H

/** Makes this the allocator of libraft, whose raft_free() still takes blocks of malloc(). */
void bzs_raft_heap_install(void);

#endif
