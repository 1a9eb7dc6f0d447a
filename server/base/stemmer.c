#include "base/stemmer.h"

#ifdef BZS_STEMMER_FILE

#include <pthread.h>

#include <blitzdb/stemmer.h>

#include "base/shared_library.h"

static blitzdb_stemmer functions;
static bool is_loaded;

static void load(void) {
    char trouble[BZS_LOADER_TROUBLE_SIZE];
    is_loaded = bzs_shared_library_load(
        BZS_STEMMER_FILE,
        "sb_stemmer_list\0sb_stemmer_new\0sb_stemmer_stem\0sb_stemmer_length\0sb_stemmer_delete\0",
        &functions, trouble);
}

blitzdb_status bzs_stem(void *user, const char *language, const char *word, size_t word_size, char *stem_out,
                        size_t *stem_size) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)user;
    pthread_once(&once, load);
    return blitzdb_stemmer_stem(is_loaded ? &functions : NULL, language, word, word_size, stem_out,
                                stem_size);
}

#else

blitzdb_status bzs_stem(void *user, const char *language, const char *word, size_t word_size, char *stem_out,
                        size_t *stem_size) {
    (void)user, (void)language, (void)word, (void)word_size, (void)stem_out, (void)stem_size;
    return BLITZDB_UNSUPPORTED;
}

#endif
