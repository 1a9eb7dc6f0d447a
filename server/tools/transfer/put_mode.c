#include "put_mode.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"

const char *bzx_put_mode_name(enum bzx_put_mode mode) {
    static const char *const names[] = {"empty", "replace", "skip-existing"};
    return names[mode];
}

bool bzx_put_rule_admits(const struct bzx_put_rule *rule, const char *target, uint64_t keys,
                         struct bzx_failure *failure) {
    /* The number is not exact, because keys expire and some are put twice. */
    const bool lacks_keys = keys > 0 && keys < rule->earlier_keys / 2;
    if (lacks_keys && !rule->may_start_over)
        return bzx_fail(failure, BZX_EXIT_FAILED,
                        "%.200s: holds only %" PRIu64 " of the %" PRIu64
                        " keys that an earlier run has put there, so the others have expired or were lost; "
                        "remove the state file, and start over with --skip-existing or --replace",
                        target, keys, rule->earlier_keys);
    if (lacks_keys)
        (void)fprintf(
            stderr,
            "warning: %.200s holds only %" PRIu64 " of the %" PRIu64 " keys that an earlier run has put "
            "there; unless they have expired, repeat the command with --replace when it has finished\n",
            target, keys, rule->earlier_keys);
    if (rule->earlier_keys > 0)
        return keys > 0 || bzx_fail(failure, BZX_EXIT_FAILED,
                                    "%.200s: holds none of the keys that an earlier run has put there; to "
                                    "start over, remove the state file",
                                    target);
    return keys == 0 || rule->mode != BZX_PUT_INTO_EMPTY ||
           bzx_fail(failure, BZX_EXIT_FAILED,
                    "%.200s: holds %" PRIu64 " keys already; choose --replace or --skip-existing", target,
                    keys);
}

bool bzx_is_expired(int64_t expire_at_ms) {
    return expire_at_ms != 0 && expire_at_ms <= bzs_clock_ms(CLOCK_REALTIME);
}
