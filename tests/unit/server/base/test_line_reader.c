/* The line reader: line endings, refused characters, and sources that deliver their text in pieces. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/line_reader.h"
#include "refuse_allocations.h"

/** A text that is delivered in pieces of a fixed size. */
struct pieces {
    struct bzs_slice rest;
    size_t size;
    bool fails_at_end;
};

static ssize_t read_piece(void *user, char *buffer, size_t size) {
    struct pieces *pieces = user;
    size = size < pieces->size ? size : pieces->size;
    size = size < pieces->rest.size ? size : pieces->rest.size;
    memcpy(buffer, pieces->rest.data, size);
    pieces->rest = bzs_slice_from(pieces->rest, size);
    return size == 0 && pieces->fails_at_end ? -1 : (ssize_t)size;
}

/** Writes each line as "[text]", or as "!NUMBER" if it is refused. */
static void describe(struct bzs_line_reader *reader, char *out) {
    struct bzs_line line;
    *out = '\0';
    for (enum bzs_line_result result; (result = bzs_line_reader_next(reader, &line)) != BZS_LINE_END;)
        out += result == BZS_LINE_OK ? sprintf(out, "[%.*s]", (int)line.size, line.text)
                                     : sprintf(out, "!%zu", reader->number);
    bzs_line_reader_deinit(reader);
}

/** The result must be the same from memory and from pieces of every size. */
static void expect_bytes(enum bzs_line_syntax syntax, struct bzs_slice text, const char *wanted) {
    struct bzs_line_reader reader;
    char copy[128], found[256];
    memcpy(copy, text.data, text.size);
    bzs_line_reader_init(&reader, syntax, copy, text.size);
    describe(&reader, found);
    cr_assert_str_eq(found, wanted);
    for (size_t size = 1; size <= text.size; size++) {
        struct pieces pieces = {text, size, false};
        bzs_line_reader_init_source(&reader, syntax, read_piece, &pieces);
        describe(&reader, found);
        cr_assert_str_eq(found, wanted, "pieces of %zu: %s, not %s", size, found, wanted);
    }
}

static void expect_lines(enum bzs_line_syntax syntax, const char *text, const char *wanted) {
    expect_bytes(syntax, bzs_slice_of(text), wanted);
}

static bool accepts(enum bzs_line_syntax syntax, const char *line) {
    char reason[BZS_LINE_REASON_SIZE];
    return bzs_line_check(bzs_slice_of(line), syntax, reason);
}

Test(line_reader, accepts_every_line_ending) {
    for (enum bzs_line_syntax syntax = BZS_SYNTAX_PLAIN; syntax <= BZS_SYNTAX_COMMANDS; syntax++) {
        expect_lines(syntax, "", "");
        expect_lines(syntax, "a\nb\r\nc\rd", "[a][b][c][d]");
        expect_lines(syntax, "\r\r\n\n\ra\r", "[][][][][a]");
        expect_lines(syntax, "\uFEFFa\n\uFEFF\uFEFFb\n\uFEFF", "[a][b][]");
    }
}

/* Otherwise the rest of a value would run as a command. */
Test(line_reader, keeps_a_quoted_cr_in_commands) {
    expect_lines(BZS_SYNTAX_COMMANDS, "a \"\\\"\rb\"\rc '\\'\r\"'\rd", "[a \"\\\"\rb\"][c '\\'\r\"'][d]");
    expect_lines(BZS_SYNTAX_COMMANDS, "a \"b\r\nc", "[a \"b][c]");
    expect_lines(BZS_SYNTAX_CONFIG, "# don't\ra", "[# don't][a]");
}

Test(line_reader, stops_at_other_encodings) {
    for (enum bzs_line_syntax syntax = BZS_SYNTAX_PLAIN; syntax <= BZS_SYNTAX_COMMANDS; syntax++) {
        expect_lines(syntax, "\xFF\xFEx\ny\n", "!1");
        expect_lines(syntax, "\xFE\xFFx\ny\n", "!1");
        expect_bytes(syntax, (struct bzs_slice){"a\n#\0\n\0b\0", 8}, "[a]!2");
    }
}

/* --check-config reports every refused line. */
Test(line_reader, continues_after_a_refused_character) {
    expect_lines(BZS_SYNTAX_CONFIG, "a\u00A0\nb\nc\x1A", "!1[b]!3");
}

Test(line_reader, never_returns_an_incomplete_line) {
    struct pieces pieces = {bzs_slice_of("a\nb"), 2, true};
    struct bzs_line_reader reader;
    struct bzs_line line;
    bzs_line_reader_init_source(&reader, BZS_SYNTAX_COMMANDS, read_piece, &pieces);

    cr_assert_eq(bzs_line_reader_next(&reader, &line), BZS_LINE_OK);
    cr_assert_eq(bzs_line_reader_next(&reader, &line), BZS_LINE_FAILED);
    bzs_line_reader_deinit(&reader);
}

/* A long line comes whole or not at all, whichever allocation fails. */
Test(line_reader, reports_a_lack_of_memory) {
    static char text[300000] = "a\n";
    enum bzs_line_result result = BZS_LINE_NO_MEMORY;
    memset(text + 2, 'x', sizeof(text) - 2);
    for (int granted = 0; result == BZS_LINE_NO_MEMORY; granted++) {
        struct pieces pieces = {{text, sizeof(text)}, sizeof(text), false};
        struct bzs_line_reader reader;
        struct bzs_line line;
        bzs_line_reader_init_source(&reader, BZS_SYNTAX_PLAIN, read_piece, &pieces);
        allocations_left = granted;
        do
            result = bzs_line_reader_next(&reader, &line);
        while (result == BZS_LINE_OK && reader.number < 2);
        allocations_left = -1;
        cr_assert(result == BZS_LINE_NO_MEMORY || (result == BZS_LINE_OK && line.size == sizeof(text) - 2));
        bzs_line_reader_deinit(&reader);
    }
}

Test(line_check, refuses_invisible_characters_outside_of_quotes) {
    static const char *const characters[] = {"\u00A0", "\u00AD", "\u2003", "\u200B", "\u200D", "\u200E",
                                             "\u2028", "\u202F", "\u2060", "\u3000", "\uFEFF", "\xC2\x85"};
    for (enum bzs_line_syntax syntax = BZS_SYNTAX_CONFIG; syntax <= BZS_SYNTAX_COMMANDS; syntax++)
        for (size_t i = 0; i < sizeof(characters) / sizeof(characters[0]); i++) {
            char line[64];
            snprintf(line, sizeof(line), "user o'hara >p\u00E4ss%s", characters[i]);
            cr_assert_not(accepts(syntax, line), "%s", line);
            snprintf(line, sizeof(line), "user a \">pass%s\"", characters[i]);
            cr_assert(accepts(syntax, line), "%s", line);
        }
}

Test(line_check, refuses_typographic_quotes_at_the_start_of_a_value) {
    cr_assert_not(accepts(BZS_SYNTAX_ACL, "user a >\u201Csecret\u201D"));
    cr_assert_not(accepts(BZS_SYNTAX_CONFIG, "user a (~\u2018key\u2019 +get)"));
    cr_assert_not(accepts(BZS_SYNTAX_COMMANDS, "SADD s \u201Ca b\u201D"));
    cr_assert(accepts(BZS_SYNTAX_ACL, "user o\u2019hara >a\u2013b"));
}

/* In an ACL file, quotes inside of a word are part of the word. */
Test(line_check, knows_the_quoting_of_acl_files) {
    cr_assert_not(accepts(BZS_SYNTAX_ACL, "user a >\"pass\u00A0\""));
    cr_assert(accepts(BZS_SYNTAX_CONFIG, "user a >\"pass\u00A0\""));
}

Test(line_check, refuses_a_comment_that_hides_a_line) {
    cr_assert_not(accepts(BZS_SYNTAX_ACL, "# users\u2028user default off"));
    cr_assert_not(accepts(BZS_SYNTAX_ACL, "# users\vuser default off"));
    cr_assert_not(accepts(BZS_SYNTAX_CONFIG, "# end of one file\uFEFFrequirepass x"));
    cr_assert(accepts(BZS_SYNTAX_CONFIG, "\f# \u201Cusers\u201D\u00A0\x85 and more\f"));
}

Test(line_check, accepts_data_in_commands) {
    cr_assert(
        accepts(BZS_SYNTAX_COMMANDS, "RPUSH k \u2014 \u00ABa\u00BB a\x01z \x93\xA0 \u5C71\u3000\u7530"));
    cr_assert(accepts(BZS_SYNTAX_CONFIG, "requirepass \u0645\u06CC\u200C\u0631\u0648\u0645"));
}
