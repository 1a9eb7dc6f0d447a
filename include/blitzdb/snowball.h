/**
 * @file
 * @brief A stemmer for text indexes, built on the Snowball project's libstemmer (Debian: libstemmer-dev).
 *
 * BlitzDB itself does not depend on libstemmer, so blitzdb.h does not include this header. Link your program
 * with `-lstemmer`, and set `stem` in ::blitzdb_options to blitzdb_snowball_stem() before you open the
 * database.
 */
#ifndef BLITZDB_SNOWBALL_H
#define BLITZDB_SNOWBALL_H

#include <libstemmer.h>

#include <blitzdb/stemmer.h>

/**
 * @brief Reduces a word to its stem. It is a ::blitzdb_stem_fn.
 *
 * @param[in] user unused.
 * @param[in] language a language of libstemmer in lower case, such as "english" or "german".
 * @param[in] word,word_size a word in lower case and UTF-8.
 * @param[out] stem_out receives the stem, which is cut off if it does not fit.
 * @param[in,out] stem_size the size of `stem_out`; receives the size of the stem.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_UNSUPPORTED libstemmer does not know the language.
 * @retval BLITZDB_INVALID an argument is NULL.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @par Threads
 * safe from any thread, because it keeps no state between calls.
 * @par Complexity
 * linear in the word.
 * @since 0.1.2
 */
static inline blitzdb_status blitzdb_snowball_stem(void *user, const char *language, const char *word,
                                                   size_t word_size, char *stem_out, size_t *stem_size) {
    static blitzdb_stemmer functions = {sb_stemmer_list, sb_stemmer_new, sb_stemmer_stem, sb_stemmer_length,
                                        sb_stemmer_delete};
    (void)user;
    return blitzdb_stemmer_stem(&functions, language, word, word_size, stem_out, stem_size);
}

#endif
