/**
 * @file
 * @brief Numbers and letters of the protocol are those of the locale "C", whatever a program around has
 * chosen.
 */
#ifndef BLITZDB_SERVER_PLAIN_LOCALE_H
#define BLITZDB_SERVER_PLAIN_LOCALE_H

#include <locale.h>

/** For every thread that reads or writes text: none inherits it. This locale is built into glibc and musl, so
 * nothing is allocated. */
static inline void bzs_locale_use_plain(void) {
    uselocale(newlocale(LC_ALL_MASK, "C", (locale_t)0));
}

#endif
