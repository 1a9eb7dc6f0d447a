/**
 * @file
 * @brief Makes the protocol use the "C" locale for numbers and letters, whichever locale the host program has
 * set.
 */
#ifndef BLITZDB_SERVER_PLAIN_LOCALE_H
#define BLITZDB_SERVER_PLAIN_LOCALE_H

#include <locale.h>

/**
 * Switches the calling thread to the "C" locale. Every thread that parses or formats text must call this,
 * because threads do not inherit the locale. The "C" locale is built into glibc and musl, so nothing is
 * allocated.
 */
static inline void bzs_locale_use_plain(void) {
    uselocale(newlocale(LC_ALL_MASK, "C", (locale_t)0));
}

#endif
