/**
 * @file
 * @brief One of the two sides that --verify compares: the masters of a deployment, or a directory.
 *
 * A side only reads. The keys of one call are in the same keyspace, and a keyspace that the side lacks is
 * empty.
 */
#ifndef BLITZDB_TRANSFER_SIDE_H
#define BLITZDB_TRANSFER_SIDE_H

#include "entry_source.h"
#include "target/masters.h"
#include "verify/fingerprint.h"

struct bzx_side_key {
    struct bzs_slice name;
    unsigned keyspace;
    size_t value_bytes; /**< an estimate that the first side to read the key fills in, or 0 if unknown */
};

/** Receives the code of a function library. Returns false if memory runs out. */
typedef bool (*bzx_library_fn)(void *user, struct bzs_slice code);

struct bzx_side {
    /**
     * Lists the next keys, which stay valid until the next scan. A key may occur twice, and a batch may be
     * empty.
     */
    enum bzx_step (*scan)(struct bzx_side *side, struct bzx_side_key **keys_out, size_t *count_out,
                          struct bzx_failure *failure);
    /** Makes the fingerprints of keys. */
    bool (*read)(struct bzx_side *side, struct bzx_side_key keys[], size_t count,
                 struct bzx_fingerprint fingerprints_out[], struct bzx_failure *failure);
    /** Works like `read`, but only sets the type, which is nonzero for each key that exists. */
    bool (*probe)(struct bzx_side *side, struct bzx_side_key keys[], size_t count,
                  struct bzx_fingerprint fingerprints_out[], struct bzx_failure *failure);
    /** Lists the libraries of one master. Returns ::BZX_STEP_END if the user may not read them. */
    enum bzx_step (*list_libraries)(struct bzx_side *side, size_t master, bzx_library_fn see, void *user,
                                    struct bzx_failure *failure);
    void (*close)(struct bzx_side *side);
    size_t masters;
    uint64_t total;     /**< the number of keys at the start */
    const char *run_id; /**< the first master's run_id, or NULL if that is unknown */
};

/** Opens the masters as a side. It takes ownership of the masters, and closes them even if it fails. */
struct bzx_side *bzx_server_side_open(struct bzx_masters masters, struct bzx_choice choice,
                                      struct bzx_failure *failure);

/** Loads a directory as a side, and leaves its files unchanged. */
struct bzx_side *bzx_directory_side_open(const char *dir, struct bzx_choice choice,
                                         struct bzx_failure *failure);

#endif
