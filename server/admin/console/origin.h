/**
 * @file
 * @brief Tells requests of the console's own page from those that another site makes a browser send.
 */
#ifndef BLITZDB_SERVER_ORIGIN_H
#define BLITZDB_SERVER_ORIGIN_H

#include <stdbool.h>

/**
 * True if a Host header is an address or "localhost", with any port. Whoever owns another name can point it
 * at this machine, and his page would then have the console's origin. NULL is allowed.
 */
bool bzs_origin_trusts_host(const char *host);

/** True if an Origin header, which may be NULL, names a page that came from this host. */
bool bzs_origin_is_own(const char *origin, const char *host);

#endif
