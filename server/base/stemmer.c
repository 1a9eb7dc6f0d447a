#include "base/stemmer.h"

#ifdef BZS_STEMMER_FILE

#include <pthread.h>

#include "base/shared_library.h"

struct sb_stemmer;

static struct {
    const char **(*list)(void);
    struct sb_stemmer *(*create)(const char *language, const char *encoding);
    void (*destroy)(struct sb_stemmer *stemmer);
    const unsigned char *(*stem)(struct sb_stemmer *stemmer, const unsigned char *word, int size);
    int (*length)(struct sb_stemmer *stemmer);
} library;
static bool is_loaded;

/* These functions take the place of those in libstemmer.h, so that snowball.h calls the loaded library. */

static const char **sb_stemmer_list(void) {
    return library.list();
}

static struct sb_stemmer *sb_stemmer_new(const char *language, const char *encoding) {
    return library.create(language, encoding);
}

static void sb_stemmer_delete(struct sb_stemmer *stemmer) {
    library.destroy(stemmer);
}

static const unsigned char *sb_stemmer_stem(struct sb_stemmer *stemmer, const unsigned char *word, int size) {
    return library.stem(stemmer, word, size);
}

static int sb_stemmer_length(struct sb_stemmer *stemmer) {
    return library.length(stemmer);
}

#include <blitzdb/snowball.h>

static void load(void) {
    char trouble[BZS_LOADER_TROUBLE_SIZE];
    is_loaded = bzs_shared_library_load(
        BZS_STEMMER_FILE,
        "sb_stemmer_list\0sb_stemmer_new\0sb_stemmer_delete\0sb_stemmer_stem\0sb_stemmer_length\0", &library,
        trouble);
}

blitzdb_status bzs_stem(void *user, const char *language, const char *word, size_t word_size, char *stem_out,
                        size_t *stem_size) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, load);
    return is_loaded ? blitzdb_snowball_stem(user, language, word, word_size, stem_out, stem_size)
                     : BLITZDB_UNSUPPORTED;
}

#else

blitzdb_status bzs_stem(void *user, const char *language, const char *word, size_t word_size, char *stem_out,
                        size_t *stem_size) {
    (void)user, (void)language, (void)word, (void)word_size, (void)stem_out, (void)stem_size;
    return BLITZDB_UNSUPPORTED;
}

#endif
