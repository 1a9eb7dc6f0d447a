/* The stemmer of the server, which loads libstemmer, and that of blitzdb/snowball.h, which links it. */
#include <criterion/criterion.h>
#include <string.h>

#include <blitzdb/snowball.h>

#include "base/stemmer.h"

static void expect_stem(const char *language, const char *word, size_t room, const char *expected) {
    char stem[32] = "";
    cr_assert_eq(bzs_stem(NULL, language, word, strlen(word), stem, &room), BLITZDB_OK);
    cr_assert_eq(room, strlen(expected));
    cr_assert_str_eq(stem, expected);
}

/* Each language has its own rules. */
Test(stemmer, stems_in_the_given_language) {
    expect_stem("english", "running", 31, "run");
    expect_stem("german", "häuser", 31, "haus");
    expect_stem("english", "", 31, "");
}

/* Nothing is written beyond the caller's buffer. */
Test(stemmer, cuts_off_a_stem_that_does_not_fit) {
    expect_stem("english", "running", 2, "ru");
}

/* An unknown language is told apart from a lack of memory. */
Test(stemmer, refuses_an_unknown_language) {
    char stem[8];
    size_t size = sizeof stem;
    cr_assert_eq(bzs_stem(NULL, "klingon", "word", 4, stem, &size), BLITZDB_UNSUPPORTED);
}

/* The table in snowball.h names the right function for each purpose. */
Test(stemmer, works_with_a_linked_libstemmer) {
    char stem[8] = "";
    size_t size = sizeof stem;
    cr_assert_eq(blitzdb_snowball_stem(NULL, "english", "running", 7, stem, &size), BLITZDB_OK);
    cr_assert(size == 3 && strcmp(stem, "run") == 0);
    cr_assert_eq(blitzdb_snowball_stem(NULL, "klingon", "word", 4, stem, &size), BLITZDB_UNSUPPORTED);
}
