/**
 * @file
 * @brief A checksum of all certificate and key files, which tells whether one of them has changed.
 */
#ifndef BLITZDB_SERVER_TLS_FINGERPRINT_H
#define BLITZDB_SERVER_TLS_FINGERPRINT_H

#include "settings/config.h"

/**
 * Hashes the contents of the files that the settings name. Modification times are not used, because a copy
 * can preserve them. A file that cannot be read counts as empty.
 */
uint64_t bzs_tls_fingerprint(const struct bzs_tls_settings *settings);

#endif
