#include "commands/search/summary.h"

enum { MARK_SIZE = sizeof(BZS_SUMMARY_OPEN) - 1 };

static bool has_mark_at(struct bzs_slice text, size_t at, const char *mark) {
    return at + MARK_SIZE <= text.size && memcmp(text.data + at, mark, MARK_SIZE) == 0;
}

static void put(struct bzs_reply *out, const char *data, size_t size) {
    if (size > 0)
        bzs_reply_raw(out, data, size);
}

void bzs_summary_put_tagged(struct bzs_reply *out, struct bzs_slice text, const struct bzs_slice tags[2]) {
    size_t done = 0;
    for (size_t at = 0; at < text.size; at++) {
        const bool closes = has_mark_at(text, at, BZS_SUMMARY_CLOSE);
        if (closes || has_mark_at(text, at, BZS_SUMMARY_OPEN)) {
            put(out, text.data + done, at - done);
            put(out, tags[closes].data, tags[closes].size);
            done = at + MARK_SIZE;
        }
    }
    put(out, text.data + done, text.size - done);
}

static bool is_blank(char byte) {
    return byte == ' ' || (byte >= '\t' && byte <= '\r');
}

/** Returns the position of the next match, or the size of the text. */
static size_t find_match(struct bzs_slice text, size_t at) {
    while (at < text.size && !has_mark_at(text, at, BZS_SUMMARY_OPEN))
        at++;
    return at;
}

/**
 * Returns the start of the word that is `count` words before the word at `at`. The result is never below
 * `least`.
 */
static size_t go_back(struct bzs_slice text, size_t at, uint64_t count, size_t least) {
    for (; at > least; at--)
        if (is_blank(text.data[at - 1]) && !is_blank(text.data[at]) && count-- == 0)
            break;
    return at;
}

/** Returns the end of `count` words that begin at `at`. */
static size_t go_forward(struct bzs_slice text, size_t at, uint64_t count) {
    size_t end = at;
    for (; at < text.size && count > 0; at++)
        if (!is_blank(text.data[at]))
            end = at + 1;
        else if (at == end)
            count--;
    return end;
}

static size_t skip_blanks(struct bzs_slice text, size_t at) {
    while (at < text.size && is_blank(text.data[at]))
        at++;
    return at;
}

void bzs_summary_put(struct bzs_reply *out, struct bzs_slice text, const struct bzs_slice tags[2],
                     const struct bzs_summary *summary) {
    size_t rest = skip_blanks(text, 0);
    size_t match = find_match(text, rest);
    if (match == text.size) {
        put(out, text.data + rest, go_forward(text, rest, summary->words) - rest);
        return;
    }
    for (uint64_t i = 0; i < summary->fragments && match < text.size; i++) {
        const size_t start = go_back(text, match, (summary->words - 1) / 2, rest);
        const size_t end = go_forward(text, start, summary->words);
        bzs_summary_put_tagged(out, (struct bzs_slice){text.data + start, end - start}, tags);
        put(out, summary->separator.data, summary->separator.size);
        rest = skip_blanks(text, end);
        match = find_match(text, rest);
    }
}
