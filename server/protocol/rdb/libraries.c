#include "protocol/rdb/libraries.h"

#include <stdlib.h>
#include <string.h>

#include <blitzdb/blitzdb.h>

#include "base/byte_order.h"
#include "base/words.h"

/* Payloads are written with the RDB version of Redis 7.0, which introduced functions. */
enum { VERSION = 10 };

void bzs_rdb_libraries_open(struct bzs_rdb_libraries *libraries, struct bzs_slice payload) {
    *libraries = (struct bzs_rdb_libraries){.cursor = bzs_rdb_cursor_of(payload)};
    if (blitzdb_rdb_verify(payload.data, payload.size, &(blitzdb_rdb_value){0}) == BLITZDB_OK)
        libraries->cursor.end -= BLITZDB_RDB_FOOTER_SIZE;
    else
        bzs_rdb_fail(&libraries->cursor, BZS_RDB_BAD_CHECKSUM);
}

void bzs_rdb_libraries_open_stored(struct bzs_rdb_libraries *libraries, blitzdb *db) {
    void *attachment = NULL;
    size_t size = 0;
    blitzdb_status status = blitzdb_attachment_get(db, BZS_LIBRARIES_ATTACHMENT, &attachment, &size);
    if (status == BLITZDB_OK)
        bzs_rdb_libraries_open(libraries, (struct bzs_slice){attachment, size});
    else
        *libraries = (struct bzs_rdb_libraries){
            .cursor.result = status == BLITZDB_NOT_FOUND ? BZS_RDB_OK : BZS_RDB_NO_MEMORY};
    libraries->db = db;
    libraries->attachment = attachment;
}

bool bzs_rdb_libraries_next(struct bzs_rdb_libraries *libraries, struct bzs_slice *code_out) {
    struct bzs_rdb_cursor *cursor = &libraries->cursor;
    if (cursor->at == cursor->end)
        return false;
    if (bzs_rdb_take_number(cursor, 1) != BZS_RDB_LIBRARY)
        bzs_rdb_fail(cursor, BZS_RDB_UNKNOWN);
    *code_out = bzs_rdb_take_string(cursor, &libraries->scratch);
    return bzs_rdb_is_good(cursor);
}

blitzdb_status bzs_rdb_libraries_close(struct bzs_rdb_libraries *libraries) {
    free(libraries->scratch.unpacked);
    if (libraries->attachment != NULL)
        blitzdb_free(libraries->db, libraries->attachment);
    if (bzs_rdb_is_good(&libraries->cursor))
        return BLITZDB_OK;
    return libraries->cursor.result == BZS_RDB_NO_MEMORY ? BLITZDB_NO_MEMORY : BLITZDB_CORRUPT;
}

void bzs_rdb_libraries_begin(struct bzs_rdb_payload *payload) {
    *payload = (struct bzs_rdb_payload){.data = malloc(BLITZDB_RDB_FOOTER_SIZE),
                                        .capacity = BLITZDB_RDB_FOOTER_SIZE};
}

void bzs_rdb_libraries_add(struct bzs_rdb_payload *payload, struct bzs_slice code) {
    bzs_rdb_put_number(payload, BZS_RDB_LIBRARY, 1);
    bzs_rdb_put_length(payload, code.size);
    bzs_rdb_put_bytes(payload, code.data, code.size);
}

bool bzs_rdb_libraries_end(struct bzs_rdb_payload *payload) {
    bzs_rdb_put_number(payload, VERSION, 2);
    if (payload->data != NULL)
        bzs_rdb_put_number(payload, blitzdb_rdb_crc(0, payload->data, payload->size), 8);
    return payload->data != NULL;
}

/**
 * Returns the checksum of a payload whose first `kept` bytes are all of `old` except its footer. The old
 * checksum includes the two bytes of the version. Since the CRC is linear, the CRC of a difference exchanges
 * them for the bytes that are there now.
 */
static uint64_t continue_crc(const struct bzs_rdb_payload *payload, const uint8_t *old, size_t kept) {
    const uint8_t *data = (const uint8_t *)payload->data;
    const uint64_t old_crc = kept > 0 ? bzs_load_u64(old + kept + 2) : 0;
    if (old_crc == 0)
        return blitzdb_rdb_crc(0, data, payload->size);
    const uint8_t difference[2] = {old[kept] ^ data[kept], old[kept + 1] ^ data[kept + 1]};
    return blitzdb_rdb_crc(old_crc ^ blitzdb_rdb_crc(0, difference, 2), data + kept + 2,
                           payload->size - kept - 2);
}

bool bzs_rdb_libraries_extend_stored(struct bzs_rdb_payload *payload_out, blitzdb *db,
                                     struct bzs_slice code) {
    enum { ADDED_BYTES_MAX = 1 + 9 + BLITZDB_RDB_FOOTER_SIZE };
    void *stored = NULL;
    size_t size = 0;
    blitzdb_status status = blitzdb_attachment_get(db, BZS_LIBRARIES_ATTACHMENT, &stored, &size);
    if (status != BLITZDB_OK && status != BLITZDB_NOT_FOUND)
        return false;
    const bool has_footer = status == BLITZDB_OK && size >= BLITZDB_RDB_FOOTER_SIZE;
    const size_t kept = has_footer ? size - BLITZDB_RDB_FOOTER_SIZE : 0;
    const size_t capacity = kept + code.size + ADDED_BYTES_MAX;
    *payload_out = (struct bzs_rdb_payload){.data = malloc(capacity), .capacity = capacity};
    bzs_rdb_put_bytes(payload_out, stored, kept);
    bzs_rdb_libraries_add(payload_out, code);
    bzs_rdb_put_number(payload_out, VERSION, 2);
    if (payload_out->data != NULL)
        bzs_rdb_put_number(payload_out, continue_crc(payload_out, stored, kept), 8);
    if (status == BLITZDB_OK)
        blitzdb_free(db, stored);
    return payload_out->data != NULL;
}

size_t bzs_library_head_size(struct bzs_slice code) {
    const char *end = memchr(code.data, '\n', code.size);
    return end != NULL ? (size_t)(end - code.data) + 1 : code.size;
}

const char *bzs_library_name_error(struct bzs_slice name) {
    bool is_valid = name.size > 0;
    for (size_t i = 0; i < name.size && is_valid; i++) {
        char c = bzs_lower(name.data[i]);
        is_valid = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_';
    }
    return is_valid ? NULL
                    : "Library names can only contain letters, numbers, or underscores(_) and must be at "
                      "least one character long";
}

/** Removes a prefix from a word. Returns false if the word does not have it. */
static bool strip(struct bzs_slice *word, const char *prefix) {
    size_t size = strlen(prefix);
    bool has_it = word->size >= size && bzs_slice_is((struct bzs_slice){word->data, size}, prefix);
    if (has_it)
        *word = (struct bzs_slice){word->data + size, word->size - size};
    return has_it;
}

/** Parses the words of the first line. Returns NULL or the error. */
static const char *read_words(struct bzs_library_head *head, char *at, const char *end) {
    struct bzs_slice word;
    enum bzs_words_result result =
        end[-1] == '\n' ? bzs_words_next(&at, end, &head->engine) : BZS_WORDS_UNBALANCED;
    (void)strip(&head->engine, "#!");
    while (result == BZS_WORDS_WORD && (result = bzs_words_next(&at, end, &word)) == BZS_WORDS_WORD) {
        if (!strip(&word, "name=")) {
            head->bad_word = word;
            return "Invalid metadata value given: ";
        }
        if (head->name.data != NULL)
            return "Invalid metadata value, name argument was given multiple times";
        head->name = word;
    }
    if (result == BZS_WORDS_UNBALANCED)
        return "Invalid library metadata";
    return head->name.data != NULL ? bzs_library_name_error(head->name) : "Library name was not given";
}

struct bzs_library_head bzs_library_head_read(struct bzs_slice code, char *scratch) {
    struct bzs_library_head head = {.bad_word = {"", 0}};
    size_t size = bzs_library_head_size(code);
    memcpy(scratch, code.data, size);
    head.error = strip(&code, "#!") ? read_words(&head, scratch, scratch + size) : "Missing library metadata";
    return head;
}
