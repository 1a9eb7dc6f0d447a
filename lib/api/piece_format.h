/**
 * @file
 * @brief The format of the pieces of blitzdb/piece.h (v = varint).
 *
 *     0xFF   t   v base   for a collection: edits (types/edit.h), at least one
 *                         for a string:     v size   ranges   0   (as in a PATCH record, types/record.h)
 *
 * No payload of DUMP begins with 0xFF. `t` is the ::blitzdb_type. If `base` is 0, the piece replaces the key.
 * Otherwise it is one more than the number of bytes or elements that the key must have. That number is not
 * checked for a hash, whose fields may expire. A string is extended with zeros to `size`, and no range goes
 * beyond that.
 */
#ifndef BZD_PIECE_FORMAT_H
#define BZD_PIECE_FORMAT_H

#include "base/codec.h"

enum { BZD_PIECE_HEADER_MAX = 2 + 2 * BZD_VARINT_MAX };

#endif
