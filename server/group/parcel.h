/**
 * @file
 * @brief Messages that wait to be sent, in queues of bounded length. No locks.
 */
#ifndef BLITZDB_SERVER_PARCEL_H
#define BLITZDB_SERVER_PARCEL_H

#include <stdint.h>

#include "base/slice.h"

/** The kind of the member's messages; all others are notes (::bzs_note_kind). */
enum { BZS_PARCEL_LETTER = 0 };

/** A message and whom it is for, in one block of malloc(). */
struct bzs_parcel {
    struct bzs_parcel *next;
    const char *address;
    size_t size, sent;
    uint8_t kind;
    char bytes[];
};

/** Parcels in their order. Zeroed is initialized. */
struct bzs_parcels {
    struct bzs_parcel *first, *last;
    size_t weight;
};

/** The largest message of a kind. */
size_t bzs_parcel_size_max(uint8_t kind);

/** Copies a message; NULL if it is too large or memory ran out. */
struct bzs_parcel *bzs_parcel_create(const char *address, uint8_t kind, struct bzs_slice message);

/** Takes a parcel over. If the queue is crowded it is freed, and the answer is false. */
bool bzs_parcels_add(struct bzs_parcels *parcels, struct bzs_parcel *parcel);

/** Hands the first one out; NULL: there is none. */
struct bzs_parcel *bzs_parcels_take(struct bzs_parcels *parcels);

/** Frees all. */
void bzs_parcels_clear(struct bzs_parcels *parcels);

#endif
