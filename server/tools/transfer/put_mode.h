/**
 * @file
 * @brief What a target must be like, and what to do about keys that it has already.
 */
#ifndef BLITZDB_TRANSFER_PUT_MODE_H
#define BLITZDB_TRANSFER_PUT_MODE_H

#include <stdbool.h>
#include <stdint.h>

#include "failure.h"

enum bzx_put_mode {
    BZX_PUT_INTO_EMPTY,    /**< refuse a target that holds keys; then the last one put counts */
    BZX_PUT_REPLACE,       /**< set it; other keys stay */
    BZX_PUT_SKIP_EXISTING, /**< leave it as it is */
};

/** "empty", "replace", "skip-existing". */
const char *bzx_put_mode_name(enum bzx_put_mode mode);

struct bzx_put_rule {
    enum bzx_put_mode mode;
    uint64_t earlier_keys; /**< the keys that an earlier run has put there, which should still be there */
    bool may_start_over;   /**< The source is a server, which may be read from its beginning again. */
};

/** Whether a target with so many keys may be used; false with a failure. */
bool bzx_put_rule_admits(const struct bzx_put_rule *rule, const char *target, uint64_t keys,
                         struct bzx_failure *failure);

/** True if an expiry has passed. */
bool bzx_is_expired(int64_t expire_at_ms);

#endif
