/**
 * @file
 * @brief Reads redis://, rediss:// and unix:// addresses into an endpoint.
 */
#ifndef BLITZDB_TOOLS_URL_H
#define BLITZDB_TOOLS_URL_H

#include "bzt_endpoint.h"

/** Takes over what the address names and leaves the rest as it is; false with an error. */
bool bzt_url_read(const char *url, struct bzt_endpoint *endpoint, struct bzt_error *error);

#endif
