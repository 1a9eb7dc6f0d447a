/**
 * @file
 * @brief Slows down who guesses passwords: each address has some failures free, and gets more as time goes
 * by.
 *
 * Once they are used up, the address is throttled: a wrong password is answered a second later. A correct
 * password that needs no slow hash is still accepted at once, so a program that retries an old password does
 * not delay its neighbours.
 *
 * A quick reply tells that a password is correct, so an attacker could hang up instead of waiting. Therefore
 * the fast path is closed while the address has tried ::BZS_LOGIN_GUESSES_MAX different wrong passwords
 * within the last second. Every login then waits, whether it is correct or not. Nobody can be locked out, and
 * hanging up gains no more than that many waiting connections would. Addresses of one IPv6 /64 network count
 * as one.
 *
 * A slow hash needs one of a few places, so that the logins of one address cannot use up the time of all
 * others.
 *
 * Guards itself with a mutex, which is not taken before the first failure or slow hash.
 */
#ifndef BLITZDB_SERVER_LOGIN_LIMIT_H
#define BLITZDB_SERVER_LOGIN_LIMIT_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/keyed_hash.h"
#include "base/slice.h"

/** Failures free at first, and at most. */
#define BZS_LOGIN_FAILURES_MAX 10
/** An address gets one more failure free in this time. */
#define BZS_LOGIN_REFILL_MS 1000
/** What an attempt costs then. */
#define BZS_LOGIN_DELAY_MS 1000

/** The number of different wrong passwords within ::BZS_LOGIN_DELAY_MS that closes the fast path. */
#define BZS_LOGIN_GUESSES_MAX 16

/** Addresses that are remembered; of more, those that have been quiet the longest are forgotten. */
enum { BZS_LOGIN_ADDRESSES = 256, BZS_LOGIN_KEY_SIZE = 16 };

/**
 * The number of permits for slow hashes, in total and per address, and the delay before a login without a
 * permit tries again.
 */
enum { BZS_LOGIN_PERMITS = 128, BZS_LOGIN_PERMITS_EACH = 4, BZS_LOGIN_RETRY_MS = 100 };

/** A permit to queue a slow hash. Its holder returns it by clearing `is_taken`, from any thread. */
struct bzs_login_permit {
    unsigned char key[BZS_LOGIN_KEY_SIZE];
    _Atomic bool is_taken;
};

/** A wrong user name and password that came from a throttled address. */
struct bzs_login_guess {
    uint64_t hash;
    int64_t until_ms; /**< the guess counts until this time */
};

/** What is remembered of an address. */
struct bzs_login_address {
    unsigned char key[BZS_LOGIN_KEY_SIZE];
    int64_t free_failures;
    int64_t counted_ms; /**< up to when the refill was counted; 0: the place is free */
    int64_t said_ms;    /**< when the log heard of it; 0: never */
    struct bzs_login_guess guesses[BZS_LOGIN_GUESSES_MAX]; /**< the most recent distinct guesses */
};

/** All addresses. */
struct bzs_login_limit {
    _Atomic bool used;            /**< somebody has failed since the start */
    struct bzs_hash_key hash_key; /**< constant; for the hashes of guesses */
    pthread_mutex_t mutex;
    struct bzs_login_address addresses[BZS_LOGIN_ADDRESSES]; /**< guarded by mutex */
    /** A permit is taken while the mutex is held. */
    struct bzs_login_permit permits[BZS_LOGIN_PERMITS];
};

void bzs_login_limit_init(struct bzs_login_limit *limit);
void bzs_login_limit_deinit(struct bzs_login_limit *limit);

/** Returns true unless the address is throttled. Times are of a clock that never jumps. */
bool bzs_login_limit_allows(struct bzs_login_limit *limit, const unsigned char key[BZS_LOGIN_KEY_SIZE],
                            int64_t tick_ms);

/** Returns true if a correct password from a throttled address may be accepted at once. */
bool bzs_login_limit_has_fast_path(struct bzs_login_limit *limit, const unsigned char key[BZS_LOGIN_KEY_SIZE],
                                   int64_t tick_ms);

/** Records a guess from a throttled address. Call it before the client can notice that it has to wait. */
void bzs_login_limit_note_guess(struct bzs_login_limit *limit, const unsigned char key[BZS_LOGIN_KEY_SIZE],
                                struct bzs_slice name, struct bzs_slice password, int64_t tick_ms);

/** Counts a failure. True if it used up what was free, and the log has not heard of the address lately. */
bool bzs_login_limit_failed(struct bzs_login_limit *limit, const unsigned char key[BZS_LOGIN_KEY_SIZE],
                            int64_t tick_ms);

/** Takes a permit. Returns NULL if the address already has its share, or if none is free. */
struct bzs_login_permit *bzs_login_limit_take_permit(struct bzs_login_limit *limit,
                                                     const unsigned char key[BZS_LOGIN_KEY_SIZE]);

#endif
