/**
 * @file
 * @brief Stemming with a libstemmer that is loaded at run time, for bindings.
 *
 * The library calls its stemmer while it holds locks, so the stemmer must not run in an interpreter. A
 * binding looks up the functions of libstemmer instead, and passes their addresses. C programs can use
 * snowball.h.
 */
#ifndef BLITZDB_STEMMER_H
#define BLITZDB_STEMMER_H

#include <blitzdb/options.h>

#ifdef __cplusplus
extern "C" {
#endif

struct sb_stemmer;

/** The functions of the Snowball project's libstemmer. Since 0.1.2 */
typedef struct blitzdb_stemmer {
    const char **(*list)(void);                                               /**< sb_stemmer_list() */
    struct sb_stemmer *(*create)(const char *language, const char *encoding); /**< sb_stemmer_new() */
    /** sb_stemmer_stem() */
    const unsigned char *(*stem)(struct sb_stemmer *stemmer, const unsigned char *word, int size);
    int (*length)(struct sb_stemmer *stemmer);   /**< sb_stemmer_length() */
    void (*destroy)(struct sb_stemmer *stemmer); /**< sb_stemmer_delete() */
} blitzdb_stemmer;

/**
 * @brief Reduces a word to its stem. It is a ::blitzdb_stem_fn, for `stem` in ::blitzdb_options.
 *
 * @param[in] user a ::blitzdb_stemmer. As `stem_user`, it must live until the database is closed.
 * @param[in] language a language of libstemmer in lower case, such as "english" or "german".
 * @param[in] word,word_size a word in lower case and UTF-8.
 * @param[out] stem_out receives the stem, which is cut off if it does not fit.
 * @param[in,out] stem_size the size of `stem_out`; receives the size of the stem.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_UNSUPPORTED libstemmer does not know the language, or `user` is NULL.
 * @retval BLITZDB_INVALID `language`, `stem_out` or `stem_size` is NULL.
 * @retval BLITZDB_NO_MEMORY an allocation of libstemmer failed.
 * @par Threads
 * safe from any thread, because it keeps no state between calls.
 * @par Complexity
 * linear in the word.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stemmer_stem(void *user, const char *language,
                                                                  const char *word, size_t word_size,
                                                                  char *stem_out, size_t *stem_size);

#ifdef __cplusplus
}
#endif

#endif
