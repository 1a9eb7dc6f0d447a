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

static struct bzs_rdb_prefix advanced(struct bzs_rdb_prefix end, const void *bytes, size_t size) {
    return (struct bzs_rdb_prefix){end.offset + size, blitzdb_rdb_crc(end.crc, bytes, size)};
}

/** Starts iterating over the stored libraries after the prefix `end`. Returns false if the prefix is empty or
 * has changed, or if the rest cannot be read. To detect a change, it extends the prefix's CRC over the rest
 * and compares the result with the footer. */
static bool open_tail(struct bzs_rdb_libraries *libraries, blitzdb *db, struct bzs_rdb_prefix end) {
    void *tail;
    size_t size;
    if (end.offset == 0 ||
        blitzdb_attachment_get_tail(db, BZS_LIBRARIES_ATTACHMENT, end.offset, &tail, &size) != BLITZDB_OK)
        return false;
    if (size < BLITZDB_RDB_FOOTER_SIZE ||
        blitzdb_rdb_crc(end.crc, tail, size - 8) != bzs_load_u64((const uint8_t *)tail + size - 8)) {
        blitzdb_free(db, tail);
        return false;
    }
    *libraries = (struct bzs_rdb_libraries){
        .cursor = bzs_rdb_cursor_of((struct bzs_slice){tail, size - BLITZDB_RDB_FOOTER_SIZE}),
        .db = db,
        .attachment = tail};
    return true;
}

bool bzs_rdb_libraries_open_after(struct bzs_rdb_libraries *libraries, blitzdb *db,
                                  struct bzs_rdb_prefix *end) {
    const struct bzs_rdb_cursor *cursor = &libraries->cursor;
    const bool skips = open_tail(libraries, db, *end);
    if (!skips) {
        *end = (struct bzs_rdb_prefix){0};
        bzs_rdb_libraries_open_stored(libraries, db);
    }
    if (cursor->at != cursor->end)
        *end = advanced(*end, cursor->at, (size_t)(cursor->end - cursor->at));
    return skips;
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

bool bzs_rdb_libraries_write_tail(struct bzs_rdb_payload *tail_out, struct bzs_rdb_prefix *end,
                                  struct bzs_slice code) {
    bzs_rdb_libraries_begin(tail_out);
    bzs_rdb_libraries_add(tail_out, code);
    if (tail_out->data == NULL)
        return false;
    *end = advanced(*end, tail_out->data, tail_out->size);
    bzs_rdb_put_number(tail_out, VERSION, 2);
    bzs_rdb_put_number(tail_out, blitzdb_rdb_crc(end->crc, (const uint8_t[2]){VERSION}, 2), 8);
    return tail_out->data != NULL;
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
