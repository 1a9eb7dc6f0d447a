/**
 * @file
 * @brief Distinguishes the console's own requests from cross-site requests.
 */
#ifndef BLITZDB_SERVER_ORIGIN_H
#define BLITZDB_SERVER_ORIGIN_H

#include <stdbool.h>

/**
 * Returns true if a Host header, which may be NULL, is an IP address or "localhost", with any port. The owner
 * of any other name could point it at this machine (DNS rebinding) and so get the console's origin.
 */
bool bzs_origin_trusts_host(const char *host);

/** Returns true if an Origin header, which may be NULL, names a page that was served by `host`. */
bool bzs_origin_is_own(const char *origin, const char *host);

#endif
