/**
 * @file
 * @brief Sends messages to the application's log callback, or discards them if there is no callback.
 *
 * A message is formatted only if its level is enabled, and into a bounded buffer on the stack. Callers must
 * not hold a lock of the database, and must not log keys or values.
 */
#ifndef BZD_LOGGER_H
#define BZD_LOGGER_H

#include <stdint.h>

#include <blitzdb/options.h>

struct bzd_logger {
    blitzdb_log_fn fn; /**< NULL if nothing is logged */
    void *user;
    uint32_t level; /**< the most detailed level that is logged */
};

void bzd_logger_write(const struct bzd_logger *logger, int level, const char *module, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

#endif
