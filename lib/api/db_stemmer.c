/** Calls libstemmer through the addresses that the program has passed. */
#include <blitzdb/stemmer.h>

#include <limits.h>
#include <string.h>

/**
 * Returns why libstemmer has created no stemmer: NO_MEMORY if it knows the language, and otherwise
 * UNSUPPORTED.
 */
static blitzdb_status reason_for_refusal(const blitzdb_stemmer *functions, const char *language) {
    for (const char **known = functions->list(); *known != NULL; known++)
        if (strcmp(*known, language) == 0)
            return BLITZDB_NO_MEMORY;
    return BLITZDB_UNSUPPORTED;
}

blitzdb_status blitzdb_stemmer_stem(void *user, const char *language, const char *word, size_t word_size,
                                    char *stem_out, size_t *stem_size) {
    const blitzdb_stemmer *functions = user;
    if (language == NULL || stem_out == NULL || stem_size == NULL)
        return BLITZDB_INVALID;
    if (functions == NULL)
        return BLITZDB_UNSUPPORTED;
    struct sb_stemmer *stemmer = functions->create(language, NULL);
    if (stemmer == NULL)
        return reason_for_refusal(functions, language);
    const unsigned char *stem =
        functions->stem(stemmer, (const unsigned char *)word, word_size < INT_MAX ? (int)word_size : INT_MAX);
    const blitzdb_status status = stem != NULL ? BLITZDB_OK : BLITZDB_NO_MEMORY;
    if (stem != NULL) {
        const size_t size = (size_t)functions->length(stemmer);
        *stem_size = size < *stem_size ? size : *stem_size;
        memcpy(stem_out, stem, *stem_size);
    }
    functions->destroy(stemmer);
    return status;
}
