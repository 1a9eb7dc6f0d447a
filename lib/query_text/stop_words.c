/** The stop words of an index, which FT.CREATE stores in the `note` of the index declaration. */
#include "query_text/token.h"

_Static_assert(sizeof(blitzdb_search_note) == 5 + BLITZDB_INDEX_FIELDS_MAX, "the note is stored as it is");

static struct bzd_token stop_words_of(const blitzdb_index *index) {
    const blitzdb_search_note *note = index != NULL ? index->note.data : NULL;
    if (note == NULL || index->note.size < sizeof *note ||
        memcmp(note->magic, BLITZDB_SEARCH_NOTE_MAGIC, sizeof note->magic) != 0)
        return bzd_token_of("");
    if (note->has_stop_words)
        return (struct bzd_token){(const char *)(note + 1), index->note.size - sizeof *note};
    return bzd_token_of(
        "a an and are as at be but by for if in into is it no not of on or such that the their "
        "then there these they this to was will with ");
}

const char *blitzdb_search_stop_words(const blitzdb_index *index, size_t *size_out) {
    const struct bzd_token words = stop_words_of(index);
    if (size_out != NULL)
        *size_out = words.size;
    return words.data;
}
