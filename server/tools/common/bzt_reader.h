/**
 * @file
 * @brief Parses bytes into trees of RESP2 and RESP3 replies. It does no I/O.
 *
 * Bytes may come in any portions and are kept until their reply is complete. Nothing is allocated because a
 * length was announced: memory grows with the bytes that came. Depth and memory of a reply have limits.
 * bzt_line.h parses the single lines.
 */
#ifndef BLITZDB_TOOLS_READER_H
#define BLITZDB_TOOLS_READER_H

#include "bzt_reply.h"

/** Replies within replies, attributes included. */
#define BZT_READER_DEPTH_MAX 64
/** Longest line: simple strings, errors, numbers. */
#define BZT_READER_LINE_MAX ((size_t)1 << 20)
/** Memory of one reply, unless `memory_max` says otherwise. */
#define BZT_READER_MEMORY_MAX ((size_t)4 << 30)

/** What the bytes were. */
enum bzt_read_result {
    BZT_READ_MORE,      /**< no reply is complete; all bytes were taken */
    BZT_READ_REPLY,     /**< a reply is complete: bzt_reader_release() hands it out */
    BZT_READ_MALFORMED, /**< not RESP */
    BZT_READ_TOO_LARGE, /**< beyond a limit */
    BZT_READ_NO_MEMORY,
};

/** An aggregate whose elements are coming. */
struct bzt_frame {
    struct bzt_reply reply;
    uint64_t missing; /**< elements still to come */
    size_t capacity;  /**< of reply.elements */
    bool is_attribute;
    struct bzt_reply *attributes; /**< came before the next element */
};

/** Reads the replies of one connection. */
struct bzt_reader {
    size_t memory_max; /**< may be changed after init */

    /* Inner state */
    size_t memory; /**< of the reply that is being read */
    size_t depth;  /**< frames in use */
    struct bzt_frame frames[BZT_READER_DEPTH_MAX];
    struct bzt_reply *attributes; /**< came before the next reply */
    char *bytes;                  /**< the line or the text that is being read */
    size_t bytes_size, bytes_capacity;
    uint64_t text_size;          /**< announced */
    char text_kind;              /**< '$', '!' or '=' while a text is being read, else 0 */
    enum bzt_read_result failed; /**< not 0: nothing is taken any more */
    struct bzt_reply complete;
    bool has_complete;
};

void bzt_reader_init(struct bzt_reader *reader);
void bzt_reader_deinit(struct bzt_reader *reader);

/**
 * Takes bytes until a reply is complete or none are left. A complete reply must be fetched, or is dropped by
 * the next call. After an error the stream is lost and nothing is taken any more.
 * @param[out] taken_out bytes that were taken
 */
enum bzt_read_result bzt_reader_take(struct bzt_reader *reader, const char *data, size_t size,
                                     size_t *taken_out);

/** Hands out the complete reply; NULL if there is none or no memory for it. */
struct bzt_reply *bzt_reader_release(struct bzt_reader *reader);

/** True between replies: no byte of the next one has been taken. */
bool bzt_reader_is_idle(const struct bzt_reader *reader);

#endif
