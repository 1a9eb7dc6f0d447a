/**
 * @file
 * @brief BlitzDB: an in-memory key-value database with a log, in your process. This header gives all of it.
 *
 * A database lives in memory and, if it was opened on a directory, in a write-ahead log and a snapshot there.
 * Keys and values are byte strings of 0 to 512 MiB; any byte may occur, an empty key is legal.
 *
 *     char value[64];
 *     size_t size = 0;
 *     blitzdb *db;
 *     blitzdb_status status = blitzdb_open("data", NULL, &db);
 *     if (status != BLITZDB_OK)
 *         return status;
 *     status = blitzdb_set(db, "greeting", 8, "hello", 5);
 *     if (status == BLITZDB_OK)
 *         status = blitzdb_get(db, "greeting", 8, value, sizeof value, &size);
 *     blitzdb_status closed = blitzdb_close(db);
 *     return status != BLITZDB_OK ? status : closed;
 *
 * **Threads.** Every call is safe from any thread unless it says otherwise. Each call is atomic, those on
 * many keys too: no other thread sees a part of it. A thread that is cancelled (pthread_cancel(), deferred)
 * while it is in a call ends the call first; a callback must not be a place where it may be cancelled.
 *
 * **Ownership.** What you pass in is copied or used during the call only. What you get is copied into your
 * memory, allocated for you (release it with blitzdb_free()), or visible only inside a callback.
 *
 * **Statuses.** Each function lists the statuses that it returns, and status.h says what to do about them.
 *
 * **Durability.** A write without an option is as durable as the database was opened for. By default, mode
 * interval, it is in the log's buffer when the call returns, and on disk within a second **if somebody does
 * what falls due with time**: a thread of the library (`options.background = BLITZDB_BACKGROUND_THREAD`), or
 * you with blitzdb_pump(). With neither it stays in the buffer until a write two intervals later,
 * blitzdb_sync() or blitzdb_close(), however long that takes; automatic snapshots and the repair of a failed
 * log do not happen either (docs/durability.md).
 */
#ifndef BLITZDB_BLITZDB_H
#define BLITZDB_BLITZDB_H

/* Every day: what most programs need, and all of it on one screen each. */
#include <blitzdb/open.h>      /* open, close, keyspaces, free */
#include <blitzdb/options.h>   /* how a database is opened */
#include <blitzdb/read.h>      /* get, exists, mget, values in place */
#include <blitzdb/read_view.h> /* the whole database as of one moment */
#include <blitzdb/status.h>    /* what a call answers, and what to do about it */
#include <blitzdb/write.h>     /* set, del, increment, append, conditions */

/* Collections. */
#include <blitzdb/collection.h> /* shared by all types: bulk calls, ranges, iteration */
#include <blitzdb/geo.h>        /* members with a position on the earth */
#include <blitzdb/hash.h>       /* maps from fields to values */
#include <blitzdb/json.h>       /* documents, read and changed by path */
#include <blitzdb/list.h>       /* sequences of elements */
#include <blitzdb/set.h>        /* sets of distinct members */
#include <blitzdb/sort.h>       /* elements sorted by themselves or by other keys */
#include <blitzdb/sorted_set.h> /* members in the order of their scores */
#include <blitzdb/stream.h>     /* append-only logs with consumer groups */
#include <blitzdb/value.h>      /* read views, copies, unions */
#include <blitzdb/wait.h>       /* blocking pops and stream reads */

/* Strings with a structure. */
#include <blitzdb/bitmap.h>        /* arrays of bits and of small integers */
#include <blitzdb/decimal.h>       /* sums with the precision of Redis */
#include <blitzdb/hyperloglog.h>   /* estimates of the number of distinct elements */
#include <blitzdb/lcs.h>           /* the longest common subsequence */
#include <blitzdb/string_update.h> /* read or compare, then delete or expire */

/* Now and then: more than one key, more than one moment. */
#include <blitzdb/aggregate.h>    /* pipelines with expressions, as in FT.AGGREGATE */
#include <blitzdb/alias.h>        /* other names for indexes */
#include <blitzdb/attachment.h>   /* named bytes outside the keyspaces */
#include <blitzdb/batch.h>        /* changes done together or not at all */
#include <blitzdb/buffer.h>       /* store a large string without copying it */
#include <blitzdb/dump.h>         /* one value in the format of DUMP and RESTORE */
#include <blitzdb/expiry.h>       /* keys that end by themselves */
#include <blitzdb/index.h>        /* secondary indexes over hashes, documents and structs */
#include <blitzdb/keyspace.h>     /* count, empty or exchange keyspaces */
#include <blitzdb/optimistic.h>   /* optimistic transactions, with rollback */
#include <blitzdb/order.h>        /* keys in order: ranges and prefixes */
#include <blitzdb/packed.h>       /* many keys and values in one piece of memory, for bindings */
#include <blitzdb/piece.h>        /* a large key, copied to another database in pieces */
#include <blitzdb/query.h>        /* queries: filters, sorting and aggregates */
#include <blitzdb/rename.h>       /* give a key another name or keyspace */
#include <blitzdb/scan.h>         /* walk over the keys, glob patterns */
#include <blitzdb/search.h>       /* queries as text, in the language of FT.SEARCH */
#include <blitzdb/section.h>      /* many calls as one, watched keys */
#include <blitzdb/stemmer.h>      /* libstemmer through function pointers, for bindings */
#include <blitzdb/string_range.h> /* read and write a part of a string */
#include <blitzdb/transaction.h>  /* read and change named keys in one step */

/* Running it: disk, memory and what can be seen of both. */
#include <blitzdb/changes.h>      /* asynchronous replication */
#include <blitzdb/check.h>        /* verify and salvage a directory */
#include <blitzdb/checksum.h>     /* CRC-32C and SipHash */
#include <blitzdb/compression.h>  /* compressed values in memory */
#include <blitzdb/consensus.h>    /* a state machine for Raft */
#include <blitzdb/durability.h>   /* when a write is safe, sync, pump */
#include <blitzdb/env.h>          /* your own allocator, clock or files */
#include <blitzdb/events.h>       /* be told of created, expired and evicted keys */
#include <blitzdb/eviction.h>     /* the memory limit */
#include <blitzdb/format.h>       /* the format of the log, for older readers */
#include <blitzdb/history.h>      /* point-in-time recovery */
#include <blitzdb/large_change.h> /* keeping large changes from delaying other writes */
#include <blitzdb/rdb.h>          /* values in RDB files, for tools */
#include <blitzdb/snapshot.h>     /* snapshots, copies of a running database */
#include <blitzdb/stats.h>        /* sizes and counters */
#include <blitzdb/types.h>        /* the handle and the limits */
#include <blitzdb/version.h>      /* which version this is */

/* The names of version 0.1.1, which remain as aliases. */
#include <blitzdb/agreed.h>    /* now consensus.h */
#include <blitzdb/question.h>  /* now query.h */
#include <blitzdb/tentative.h> /* now optimistic.h */

#endif
