/**
 * @file
 * @brief For handlers that take from the first of some keys that has something, and may wait for that.
 *
 * The handler of a command that waits is run again when one of its keys is there, perhaps by another thread
 * (dispatch/serving.h). So it does nothing before bzs_block() but read its arguments.
 */
#ifndef BLITZDB_SERVER_COMMAND_BLOCKING_H
#define BLITZDB_SERVER_COMMAND_BLOCKING_H

#include "commands/command.h"

/** What a command takes, and how long it waits for it. */
struct bzs_block {
    size_t first, count; /**< the arguments that are its keys */
    uint32_t type;       /**< the ::blitzdb_type that ends the wait */
    int64_t until_ms;    /**< of bzs_arg_timeout(); 0: it does not wait */
    /** Takes from one key and answers, be it with an error; false: the key is absent, nothing was written. */
    bool (*take)(struct bzs_call *call, struct bzs_slice key, void *user);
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

/** From which end, and how many at most. */
struct bzs_multi_pop {
    unsigned end;
    uint64_t count;
};

/** Reads `numkeys key... END [COUNT count]` from this argument on, the keys into `block`; false: the error
 * reply has been written. */
bool bzs_arg_multi_pop(struct bzs_call *call, size_t index, const char *const ends[2],
                       struct bzs_block *block, struct bzs_multi_pop *pop_out);

#endif
