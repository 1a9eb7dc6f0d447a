/**
 * The reader of piece.h, which sends a large value in parts and later sends only what has changed. A
 * collection is compared with its read view of the previous pass (types/value_diff.h).
 *
 * A string gets no read view, because the next writer would have to copy all of it under the lock. The reader
 * instead keeps a keyed hash of each chunk that it has sent, and reads the string again in each pass.
 */
#include "api/piece_format.h"
#include "base/siphash.h"
#include "collections/reading.h"
#include "types/value_diff.h"
#include "write/section.h"

enum {
    CHUNK_BYTES_MAX = 4096,
    WINDOWS_PER_PIECE = 16, /* One call reads at most this many pieces' worth of a string's bytes. */
};

struct blitzdb_piece_reader {
    blitzdb *db;
    size_t key_size;
    size_t piece_bytes;
    unsigned type;   /**< the type of the key when the pass began */
    bool is_reading; /**< The pass has more pieces. */
    bool is_sound;   /**< No piece has failed so far, so the next pass may send only differences. */
    /** 0 if the next piece replaces the key, and otherwise 1 plus the size that the key must already have. */
    uint64_t base;
    struct bzd_buffer piece;
    /* These fields are used for a string. */
    size_t size, offset;
    struct bzd_buffer hashes; /**< 8 bytes for each chunk; 0 if the chunk was not sent */
    struct bzd_siphash_key secret;
    struct bzd_value_diff diff; /**< used for a collection */
    uint8_t key[];
};

blitzdb_status blitzdb_piece_reader_create(blitzdb *db, const void *key, size_t key_size, size_t piece_bytes,
                                           blitzdb_piece_reader **reader_out) {
    blitzdb_status status = reader_out != NULL && piece_bytes > 0 ? bzd_enter_outside(db) : BLITZDB_INVALID;
    if (status == BLITZDB_OK)
        status = piece_bytes <= BLITZDB_SIZE_MAX ? bzd_check_bytes(key, key_size) : BLITZDB_TOO_LARGE;
    if (status != BLITZDB_OK)
        return status;
    struct bzd_core *core = db->core;
    blitzdb_piece_reader *reader = bzd_alloc(&core->env, sizeof *reader + key_size);
    if (reader == NULL)
        return BLITZDB_NO_MEMORY;
    *reader = (blitzdb_piece_reader){.db = db,
                                     .piece_bytes = piece_bytes,
                                     .piece = {.env = &core->env},
                                     .hashes = {.env = &core->env},
                                     .secret = {{bzd_random(core), bzd_random(core)}},
                                     .key_size = key_size};
    bzd_value_diff_init(&reader->diff, core->store.shards->home, &core->env);
    if (key_size > 0)
        memcpy(reader->key, key, key_size);
    *reader_out = reader;
    return BLITZDB_OK;
}

void blitzdb_piece_reader_destroy(blitzdb_piece_reader *reader) {
    if (reader == NULL || bzd_enter_any(reader->db) != BLITZDB_OK)
        return;
    bzd_value_diff_deinit(&reader->diff);
    bzd_buffer_deinit(&reader->piece);
    bzd_buffer_deinit(&reader->hashes);
    bzd_free(&reader->db->core->env, reader);
}

/* -- Looking at the key ------------------------------------------------------------------------------ */

/**
 * The type and size of the key's value, and a copy of one range of it if it is a string that is long enough.
 */
struct window {
    size_t offset, size;
    uint8_t *bytes;
    blitzdb_view_entry entry;
};

static bool has_window(const struct window *window) {
    return window->entry.type == BLITZDB_TYPE_STRING &&
           window->offset + window->size <= window->entry.value_size;
}

static void copy_window(void *user, const blitzdb_view_entry *entry) {
    struct window *window = user;
    window->entry = *entry;
    if (window->size > 0 && has_window(window))
        memcpy(window->bytes, (const uint8_t *)entry->value + window->offset, window->size);
}

static blitzdb_status look(const blitzdb_piece_reader *reader, struct window *window) {
    const void *key = reader->key;
    return blitzdb_view(reader->db, 1, &key, &reader->key_size, copy_window, window);
}

/* -- Beginning a pass -------------------------------------------------------------------------------- */

/** Forgets what was sent, so that the next piece replaces the key. */
static void start_over(blitzdb_piece_reader *reader) {
    struct bzd_core *core = reader->db->core;
    bzd_value_diff_deinit(&reader->diff);
    bzd_value_diff_init(&reader->diff, core->store.shards->home, &core->env);
    bzd_buffer_clear(&reader->hashes, 0);
    reader->base = 0;
}

static size_t chunk_bytes(const blitzdb_piece_reader *reader) {
    return reader->piece_bytes < CHUNK_BYTES_MAX ? reader->piece_bytes : CHUNK_BYTES_MAX;
}

static blitzdb_status begin_string(blitzdb_piece_reader *reader, size_t size) {
    struct bzd_buffer *hashes = &reader->hashes;
    if (size < reader->size)
        start_over(reader);
    reader->size = size;
    reader->offset = 0;
    const size_t added = (size / chunk_bytes(reader) + 1) * sizeof(uint64_t) - hashes->size;
    if (bzd_buffer_reserve(hashes, added) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    memset(hashes->data + hashes->size, 0, added);
    hashes->size += added;
    return BLITZDB_OK;
}

/** Begins a pass over a collection. Returns BUSY if the key no longer has the type that the pass expects. */
static blitzdb_status begin_collection(blitzdb_piece_reader *reader) {
    struct blitzdb_value view;
    blitzdb_status status =
        bzd_reading_freeze(&view, reader->db, bzd_slice_of(reader->key, reader->key_size));
    if (status != BLITZDB_OK)
        return status;
    if (view.value.type != bzd_type_at(reader->type)) {
        bzd_value_release(&view.value);
        return BLITZDB_BUSY;
    }
    /*
     * If more than half of the elements are gone, sending the remaining ones again is faster than sending the
     * removals.
     */
    if (bzd_value_count(&view.value) < reader->diff.count / 2)
        start_over(reader);
    return bzd_value_diff_begin(&reader->diff, &view.value);
}

static blitzdb_status begin(blitzdb_piece_reader *reader, int64_t *expire_at_ms_out) {
    struct window window = {0};
    blitzdb_status status = look(reader, &window);
    if (status != BLITZDB_OK || window.entry.type != reader->type || reader->is_reading || !reader->is_sound)
        start_over(reader);
    reader->type = window.entry.type;
    *expire_at_ms_out = window.entry.expire_at_ms;
    if (status != BLITZDB_OK || reader->type == BLITZDB_TYPE_NONE)
        return status != BLITZDB_OK ? status : BLITZDB_NOT_FOUND;
    return reader->type == BLITZDB_TYPE_STRING ? begin_string(reader, window.entry.value_size)
                                               : begin_collection(reader);
}

blitzdb_status blitzdb_piece_reader_begin(blitzdb_piece_reader *reader, int64_t *expire_at_ms_out) {
    blitzdb_status status =
        reader != NULL && expire_at_ms_out != NULL ? bzd_enter(reader->db) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    do {
        status = begin(reader, expire_at_ms_out);
        reader->is_reading = reader->is_sound = status == BLITZDB_OK;
    } while (status == BLITZDB_BUSY);
    return status;
}

/* -- Making a piece ---------------------------------------------------------------------------------- */

/** Appends a range for each chunk of the window that has changed, until the piece is full. */
static blitzdb_status append_changed_chunks(blitzdb_piece_reader *reader, const struct window *window) {
    struct bzd_buffer *piece = &reader->piece;
    const size_t end = window->offset + window->size, chunk_size = chunk_bytes(reader);
    for (size_t sent = 0; reader->offset < end && sent < reader->piece_bytes;) {
        const struct bzd_patch patch = {
            reader->offset,
            {window->bytes + (reader->offset - window->offset),
             end - reader->offset < chunk_size ? end - reader->offset : chunk_size}};
        uint8_t *known = reader->hashes.data + reader->offset / chunk_size * sizeof(uint64_t);
        const uint64_t hash = bzd_siphash(&reader->secret, 0, patch.bytes) | 1;
        reader->offset += patch.bytes.size;
        if (hash == bzd_load_u64(known))
            continue;
        if (bzd_buffer_reserve(piece, bzd_record_range_size_max(patch)) != BLITZDB_OK)
            return BLITZDB_NO_MEMORY;
        sent = piece->size = (size_t)(bzd_record_add_range(piece->data + piece->size, patch) - piece->data);
        (void)bzd_put_u64(known, hash);
    }
    return BLITZDB_OK;
}

static blitzdb_status read_string(blitzdb_piece_reader *reader) {
    const size_t window_bytes = reader->piece_bytes - reader->piece_bytes % chunk_bytes(reader);
    struct window window = {.bytes = bzd_alloc(reader->piece.env, window_bytes)};
    blitzdb_status status = window.bytes != NULL ? BLITZDB_OK : BLITZDB_NO_MEMORY;
    for (unsigned i = 0; i < WINDOWS_PER_PIECE && status == BLITZDB_OK && reader->offset < reader->size &&
                         (i == 0 || reader->piece.size < reader->piece_bytes);
         i++) {
        window.offset = reader->offset;
        window.size =
            reader->size - window.offset < window_bytes ? reader->size - window.offset : window_bytes;
        status = look(reader, &window);
        if (status == BLITZDB_OK && has_window(&window)) {
            status = append_changed_chunks(reader, &window);
        } else { /* The string was replaced or removed during the pass. */
            reader->offset = reader->size;
            reader->is_sound = false;
        }
    }
    bzd_free(reader->piece.env, window.bytes);
    reader->is_reading = reader->offset < reader->size;
    return status;
}

static blitzdb_status make_piece(blitzdb_piece_reader *reader) {
    const bool is_string = reader->type == BLITZDB_TYPE_STRING;
    uint8_t header[BZD_PIECE_HEADER_MAX + 1] = {BLITZDB_PIECE_MARK, (uint8_t)reader->type};
    uint8_t *end = bzd_put_varint(header + 2, reader->base);
    if (is_string)
        end = bzd_put_varint(end, reader->size) + 1; /* The ranges are inserted before this final 0. */
    reader->piece.size = 0;
    blitzdb_status status = bzd_buffer_append(&reader->piece, header, (size_t)(end - header));
    if (status != BLITZDB_OK)
        return status;
    if (is_string) {
        status = read_string(reader);
    } else {
        status = bzd_value_diff_next(&reader->diff, reader->piece_bytes, &reader->piece);
        reader->is_reading = !bzd_value_diff_is_done(&reader->diff);
    }
    const uint64_t base = 1 + (is_string ? reader->size : reader->diff.count);
    if (reader->piece.size == (size_t)(end - header) && base == reader->base)
        reader->piece.size = 0;
    reader->base = base;
    return status;
}

blitzdb_status blitzdb_piece_reader_next(blitzdb_piece_reader *reader, const void **piece_out,
                                         size_t *size_out) {
    bool is_valid = reader != NULL && piece_out != NULL && size_out != NULL;
    blitzdb_status status = is_valid ? bzd_enter(reader->db) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    if (!reader->is_reading) {
        bzd_buffer_clear(&reader->piece, 0);
        return BLITZDB_NOT_FOUND;
    }
    status = make_piece(reader);
    if (status != BLITZDB_OK) {
        reader->is_reading = reader->is_sound = false;
        return status;
    }
    *piece_out = reader->piece.data;
    *size_out = reader->piece.size;
    return BLITZDB_OK;
}
