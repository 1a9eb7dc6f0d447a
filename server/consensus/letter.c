#include "consensus/letter.h"

#include <endian.h>

#include "journal/image.h"
#include "journal/journal.h"

#define AT(field) offsetof(struct bzs_letter, field)

static const size_t numbers[] = {AT(group_id), AT(from),  AT(to),         AT(term),   AT(stamp_ms),
                                 AT(echo_ms),  AT(index), AT(index_term), AT(commit), AT(entry_term),
                                 AT(position), AT(size),  AT(checksum)};

enum {
    VERSION = 1,
    NUMBERS = sizeof(numbers) / sizeof(numbers[0]),
    NUMBERS_AT = 4,
    ADDRESS_AT = NUMBERS_AT + 8 * NUMBERS
};
_Static_assert(ADDRESS_AT + BZS_MEMBER_ADDRESS_SIZE == BZS_LETTER_HEAD_MAX, "the head has grown");

static uint64_t load(const char *from) {
    uint64_t number;
    memcpy(&number, from, sizeof(number));
    return le64toh(number);
}

/** From the machine's order of bytes to the letter's, or back. */
static void copy_number(char *to, const char *from) {
    uint64_t number = load(from);
    memcpy(to, &number, sizeof(number));
}

char *bzs_letter_encode_head(const struct bzs_letter *letter, char *body) {
    size_t address_size = strlen(letter->address) + 1;
    char *head = body - address_size - ADDRESS_AT;
    memcpy(head, (uint8_t[]){VERSION, letter->kind, letter->flags, letter->entry_kind}, NUMBERS_AT);
    for (size_t i = 0; i < NUMBERS; i++)
        copy_number(head + NUMBERS_AT + 8 * i, (const char *)letter + numbers[i]);
    memcpy(head + ADDRESS_AT, letter->address, address_size);
    return head;
}

/** Passes so many bytes, and the address behind them. */
static bool pass_address(struct bzs_slice *rest, size_t at) {
    *rest = bzs_slice_from(*rest, at);
    size_t size = strnlen(rest->data, rest->size) + 1;
    bool is_there = size > 1 && size <= rest->size && size <= BZS_MEMBER_ADDRESS_SIZE;
    *rest = bzs_slice_from(*rest, size);
    return is_there;
}

/* A format and a count; then of each member id, address and role. */
bool bzs_members_are_sound(struct bzs_slice bytes) {
    uint64_t count = bytes.size > 9 && bytes.size <= BZS_MEMBERS_SIZE_MAX ? load(bytes.data + 1) : 0;
    struct bzs_slice rest = bzs_slice_from(bytes, 9);
    for (uint64_t i = 0; i < count; i++) {
        if (!pass_address(&rest, 8) || rest.size == 0)
            return false;
        rest = bzs_slice_from(rest, 1);
    }
    return count > 0 && count <= BZS_MEMBERS_MAX;
}

static bool is_sound(const struct bzs_letter *letter) {
    uint64_t counts = letter->term | letter->index | letter->commit;
    bool has_members = letter->kind == BZS_LETTER_OFFER || letter->entry_kind == BZS_ENTRY_MEMBERS;
    if (letter->entry_kind != 0 && (letter->entry_term == 0 || letter->entry_term < letter->index_term))
        return false;
    if (letter->kind == BZS_LETTER_OFFER && letter->index_term == 0)
        return false;
    return letter->from != 0 && counts <= INT64_MAX / 2 && letter->entry_kind <= BZS_ENTRY_PART &&
           letter->entry_term <= letter->term && letter->index_term <= letter->term &&
           letter->body.size <= BZS_ENTRY_SIZE_MAX && (!has_members || bzs_members_are_sound(letter->body));
}

bool bzs_letter_decode(struct bzs_slice bytes, struct bzs_letter *letter_out) {
    const uint8_t *head = (const uint8_t *)bytes.data;
    struct bzs_slice body = bytes;
    if (bytes.size < ADDRESS_AT || head[0] != VERSION || !pass_address(&body, ADDRESS_AT))
        return false;
    *letter_out = (struct bzs_letter){.kind = head[1],
                                      .flags = head[2],
                                      .entry_kind = head[3],
                                      .address = bytes.data + ADDRESS_AT,
                                      .body = body};
    for (size_t i = 0; i < NUMBERS; i++)
        copy_number((char *)letter_out + numbers[i], bytes.data + NUMBERS_AT + 8 * i);
    return is_sound(letter_out);
}
