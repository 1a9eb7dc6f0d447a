/**
 * @file
 * @brief Reads the password of a configuration.
 */
#ifndef BLITZDB_TESTS_PASSWORD_FIXTURE_H
#define BLITZDB_TESTS_PASSWORD_FIXTURE_H

#include "settings/config.h"

static inline bool password_is(struct bzs_password *password, const char *text, size_t size) {
    struct bzs_guess guess;
    bzs_guess_of_text(&guess, (struct bzs_slice){text, size});
    return bzs_password_match(password, &guess, true) == BZS_MATCH_YES;
}

static inline bool requirepass_is(struct bzs_config *settings, const char *text, size_t size) {
    return settings->has_password && password_is(&settings->password, text, size);
}

#endif
