/**
 * @file
 * @brief The stemmer of the server and its tools. It loads libstemmer when the first word is stemmed.
 */
#ifndef BLITZDB_SERVER_STEMMER_H
#define BLITZDB_SERVER_STEMMER_H

#include <blitzdb/options.h>

/**
 * A ::blitzdb_stem_fn. It supports no language if the program was built without libstemmer or cannot load it.
 */
blitzdb_status bzs_stem(void *user, const char *language, const char *word, size_t word_size, char *stem_out,
                        size_t *stem_size);

#endif
