/*
 * The bytes of a message. Integers are little-endian, and raft_message.h defines the kinds and flags.
 *
 *     offset  size   field
 *     0       4 x 1  version (1), kind, flags, kind of the entry or 0
 *     4       4 x 8  group id, sender id, receiver id, the sender's term
 *     36      2 x 8  the sender's clock, and the last clock value that it received from the receiver, in ms
 *     52      2 x 8  an index and its term
 *     68      8      the commit index, a rejected index, or the index of a snapshot's membership
 *     76      2 x 8  term and position of the entry, or the position that a follower has applied
 *     92      8      a snapshot's size, an offset in it, or a duration in milliseconds
 *     100     8      a snapshot's checksum, or a member id
 *     108     ..     the sender's address and a zero byte; then up to 1 MiB of an entry, a snapshot or its
 *                    member list
 *
 * The flag 32 means that the sender can apply format 7, and the flag 64 that its hard state has version 2.
 */
#include "raft/consensus/raft_message.h"

#include <endian.h>

#include "raft/storage/raft_log.h"
#include "raft/storage/raft_snapshot.h"

#define AT(field) offsetof(struct bzs_raft_message, field)

static const size_t numbers[] = {AT(group_id), AT(from),  AT(to),         AT(term),         AT(timestamp_ms),
                                 AT(echo_ms),  AT(index), AT(index_term), AT(commit_index), AT(entry_term),
                                 AT(position), AT(size),  AT(checksum)};

enum {
    VERSION = 1,
    NUMBERS = sizeof(numbers) / sizeof(numbers[0]),
    NUMBERS_AT = 4,
    ADDRESS_AT = NUMBERS_AT + 8 * NUMBERS
};
_Static_assert(ADDRESS_AT + BZS_MEMBER_ADDRESS_SIZE == BZS_RAFT_HEADER_SIZE_MAX, "the head has grown");

static uint64_t load(const char *from) {
    uint64_t number;
    memcpy(&number, from, sizeof(number));
    return le64toh(number);
}

/** Copies a number and converts it between host byte order and little endian. */
static void copy_number(char *to, const char *from) {
    uint64_t number = load(from);
    memcpy(to, &number, sizeof(number));
}

struct bzs_slice bzs_raft_message_encode_header(const struct bzs_raft_message *message, char *header) {
    size_t address_size = strlen(message->address) + 1;
    memcpy(header, (uint8_t[]){VERSION, message->kind, message->flags, message->entry_kind}, NUMBERS_AT);
    for (size_t i = 0; i < NUMBERS; i++)
        copy_number(header + NUMBERS_AT + 8 * i, (const char *)message + numbers[i]);
    memcpy(header + ADDRESS_AT, message->address, address_size);
    return (struct bzs_slice){header, ADDRESS_AT + address_size};
}

/** Skips `at` bytes and the address after them. Returns false if there is no valid address. */
static bool skip_address(struct bzs_slice *rest, size_t at) {
    *rest = bzs_slice_from(*rest, at);
    size_t size = strnlen(rest->data, rest->size) + 1;
    bool is_there = size > 1 && size <= rest->size && size <= BZS_MEMBER_ADDRESS_SIZE;
    *rest = bzs_slice_from(*rest, size);
    return is_there;
}

/* The encoding is a format byte and a count, followed by the id, address and role of each member. */
bool bzs_configuration_is_valid(struct bzs_slice bytes) {
    uint64_t count = bytes.size > 9 && bytes.size <= BZS_CONFIGURATION_SIZE_MAX ? load(bytes.data + 1) : 0;
    struct bzs_slice rest = bzs_slice_from(bytes, 9);
    for (uint64_t i = 0; i < count; i++) {
        if (!skip_address(&rest, 8) || rest.size == 0)
            return false;
        rest = bzs_slice_from(rest, 1);
    }
    return count > 0 && count <= BZS_MEMBERS_MAX;
}

static bool is_valid(const struct bzs_raft_message *message) {
    uint64_t counts = message->term | message->index | message->commit_index;
    bool has_members =
        message->kind == BZS_RAFT_INSTALL_SNAPSHOT || message->entry_kind == BZS_ENTRY_CONFIGURATION;
    if (message->entry_kind != 0 && (message->entry_term == 0 || message->entry_term < message->index_term))
        return false;
    if (message->kind == BZS_RAFT_INSTALL_SNAPSHOT && message->index_term == 0)
        return false;
    if (message->kind == BZS_RAFT_APPEND_ENTRIES && (message->index == 0) != (message->index_term == 0))
        return false;
    return message->from != 0 && counts <= INT64_MAX / 2 && message->entry_kind <= BZS_ENTRY_PART &&
           message->entry_term <= message->term && message->index_term <= message->term &&
           message->body.size <= BZS_ENTRY_SIZE_MAX &&
           (!has_members || bzs_configuration_is_valid(message->body));
}

bool bzs_raft_message_decode(struct bzs_slice bytes, struct bzs_raft_message *message_out) {
    const uint8_t *header = (const uint8_t *)bytes.data;
    struct bzs_slice body = bytes;
    if (bytes.size < ADDRESS_AT || header[0] != VERSION || !skip_address(&body, ADDRESS_AT))
        return false;
    *message_out = (struct bzs_raft_message){.kind = header[1],
                                             .flags = header[2],
                                             .entry_kind = header[3],
                                             .address = bytes.data + ADDRESS_AT,
                                             .body = body};
    for (size_t i = 0; i < NUMBERS; i++)
        copy_number((char *)message_out + numbers[i], bytes.data + NUMBERS_AT + 8 * i);
    return is_valid(message_out);
}
