/**
 * @file
 * @brief For handlers that take from the first of some keys that has something, and may wait for that.
 *
 * The handler of a command that waits is run again when one of its keys is there, perhaps by another thread
 * (blocking/wake.h). So it does nothing before bzs_block() but read its arguments.
 */
#ifndef BLITZDB_SERVER_COMMAND_BLOCKING_H
#define BLITZDB_SERVER_COMMAND_BLOCKING_H

#include "commands/command.h"

/** What a command takes, and how long it waits for it. */
struct bzs_block {
    size_t first, count; /**< the arguments that are its keys */
    uint32_t type;       /**< the ::blitzdb_type that ends the wait */
    int64_t until_ms;    /**< of bzs_arg_timeout(); 0: it does not wait */
    /** Takes from the first of these keys that has elements and replies, perhaps with an error. Returns false
     * without a reply if all of them are absent. */
    bool (*take)(struct bzs_call *call, const blitzdb_bytes *keys, size_t count, void *user);
    void *user;
};

/** Takes, now or later; a wait in vain is answered by a null array. False: there is nothing and it may not
 * wait, which the caller has to answer. */
bool bzs_block(struct bzs_call *call, const struct bzs_block *block);

/** Reads seconds to wait, with a fraction, 0 being forever; false: the error reply has been written. */
bool bzs_arg_timeout(struct bzs_call *call, size_t index, int64_t *until_ms_out);

/** The same for whole milliseconds. */
bool bzs_arg_timeout_ms(struct bzs_call *call, size_t index, int64_t *until_ms_out);

/** Reads which of two words an argument is, 0 or 1; false: the error reply has been written. */
bool bzs_arg_either(struct bzs_call *call, size_t index, const char *const words[2], unsigned *which_out);

/** A pop from a list or a sorted set, and the form of its reply. */
struct bzs_pop {
    uint32_t type; /**< a ::blitzdb_type */
    unsigned end;
    uint64_t count;
    unsigned shape; /**< a ::bzs_shape */
    size_t parts;   /**< of a reply that begins with the key; 0: the reply has only elements */
};

/** The `take` of a ::bzs_block whose `user` is a ::bzs_pop. */
bool bzs_pop_take(struct bzs_call *call, const blitzdb_bytes *keys, size_t count, void *user);

/** Pops from the key in argument 1 without waiting; false: the key is absent, and nothing was written. */
bool bzs_pop_now(struct bzs_call *call, struct bzs_pop *pop);

/** Reads `numkeys key... END [COUNT count]` from this argument on, the keys into `block`; false: the error
 * reply has been written. */
bool bzs_arg_multi_pop(struct bzs_call *call, size_t index, const char *const ends[2],
                       struct bzs_block *block, struct bzs_pop *pop_out);

#endif
