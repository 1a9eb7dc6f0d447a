/**
 * @file
 * @brief Connections of blitzdb-benchmark: opened, greeted, and ready for commands.
 */
#ifndef BLITZDB_BENCHMARK_SOCKET_H
#define BLITZDB_BENCHMARK_SOCKET_H

#include <stdbool.h>

#include "benchmark_settings.h"
#include "bzt_socket.h"

/**
 * Connects, and sends AUTH, HELLO and SELECT as the settings require. With `prove` it also waits for the
 * reply to a PING, to be sure that the server has accepted the connection. On failure it returns false with
 * an error that gives the address and advice.
 */
bool socket_open(const struct settings *settings, bool prove, struct bzt_socket *socket_out,
                 struct bzt_error *error);

/** Makes room for so many descriptors beside those there are; false with an error if the system forbids it.
 */
bool socket_raise_limit(uint64_t count, struct bzt_error *error);

#endif
