/**
 * @file
 * @brief Passwords. Only salted hashes are kept: a quick one in memory, a slow one in files.
 *
 *     text --SHA-256--> digest --HMAC-SHA-256, salt--> quick --Argon2id, salt--> slow
 *
 * The files of Redis hold the digest. A password that was read as its slow hash is *sealed*: comparing
 * anything with it takes 19 MiB and tens of milliseconds. The first successful comparison stores the quick
 * hash, which makes all later ones quick. The text forms have 32 and 64 hexadecimal digits:
 *
 *     argon2id:SALT:SLOW
 *     SALT:QUICK                   hashes the text, not its digest; read but never written
 *     argon2id-direct:SALT:SLOW    the form in which such a password is written
 *
 * A password that was given as its digest keeps the digest, so that it can be shown in the same form.
 *
 * Any thread may use an initialized password. Threads that compute a hash at the same time store the same
 * bytes.
 */
#ifndef BLITZDB_SERVER_PASSWORD_H
#define BLITZDB_SERVER_PASSWORD_H

#include <stdatomic.h>

#include "base/slice.h"

/** Sizes in bytes. */
enum { BZS_SALT_SIZE = 16, BZS_HASH_SIZE = 32, BZS_PASSWORD_TEXT_SIZE = 128 };

/** A hash that may be computed later. */
struct bzs_password_hash {
    _Atomic bool is_known;
    _Atomic unsigned char bytes[BZS_HASH_SIZE];
};

/** A hashed password. At least one of its hashes is known. */
struct bzs_password {
    unsigned char salt[BZS_SALT_SIZE];
    bool is_direct;  /**< the text was hashed directly, without the digest */
    bool has_digest; /**< it was given as its digest */
    unsigned char digest[BZS_HASH_SIZE];
    struct bzs_password_hash quick, slow;
};

/** A password that a client has presented. Wipe it after use. */
struct bzs_guess {
    struct bzs_slice text; /**< borrowed; empty if only the digest is known */
    unsigned char digest[BZS_HASH_SIZE];
};

/** The result of a comparison. */
enum bzs_match { BZS_MATCH_NO, BZS_MATCH_YES, BZS_MATCH_UNKNOWN };

void bzs_guess_of_text(struct bzs_guess *guess, struct bzs_slice text);
/** Returns false unless these are 64 hexadecimal digits in lower case. */
bool bzs_guess_of_digest(struct bzs_guess *guess, struct bzs_slice digits);

/** Hashes with a new salt. */
void bzs_password_init(struct bzs_password *password, const struct bzs_guess *guess);
/** Hashes a text with a new salt. */
void bzs_password_set(struct bzs_password *password, const char *text, size_t size);
/** Copies a password that other threads may be using. */
void bzs_password_copy(struct bzs_password *to, const struct bzs_password *from);
/** True if one is a copy of the other. */
bool bzs_password_is_copy(const struct bzs_password *one, const struct bzs_password *other);

/** Returns true if both have the same salt and the same slow hash, or the same quick one. */
bool bzs_password_equals(const struct bzs_password *one, const struct bzs_password *other);

/**
 * Compares in constant time. The result is unknown if the password is sealed and the call must be quick, or
 * if memory runs out.
 */
enum bzs_match bzs_password_match(struct bzs_password *password, const struct bzs_guess *guess,
                                  bool may_be_slow);

/** Keeps core dumps and other processes of the user away from the memory of this one. */
void bzs_password_protect(void);

/** Computes the slow hash unless it is known. Returns false if memory runs out. */
bool bzs_password_harden(struct bzs_password *password);

/** Computes the slow hash and writes it as text. Returns false if memory runs out. */
bool bzs_password_show(struct bzs_password *password, char text_out[BZS_PASSWORD_TEXT_SIZE]);

/** Writes the digest in hexadecimal. Returns false if the password has none. */
bool bzs_password_show_digest(const struct bzs_password *password, char text_out[BZS_PASSWORD_TEXT_SIZE]);

/** Parses one of the text forms above. Returns false for any other text. */
bool bzs_password_read(struct bzs_password *password, struct bzs_slice text);

#endif
