/* The parts of the replication link that need no server. */
#include <criterion/criterion.h>
#include <poll.h>
#include <stdlib.h>

#include "replica/cluster_nodes.h"
#include "replica/psync_parser.h"
#include "replica/spool.h"

#define ID "0123456789abcdef0123456789abcdef01234567"

static bool is_readable(const struct bzx_spool *spool) {
    struct pollfd fd = {bzx_spool_fd(spool), POLLIN, 0};
    return poll(&fd, 1, 0) == 1;
}

static struct bzs_slice record(unsigned number) {
    return (struct bzs_slice){&(ID ID)[number % 30], number * 7 % 50};
}

static void expect_record(struct bzx_spool *spool, unsigned number) {
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    struct bzx_byte_buffer bytes = {0};
    unsigned kind = 0;
    cr_assert(is_readable(spool));
    cr_assert_eq(bzx_spool_take(spool, &kind, &bytes, &failure), BZX_SPOOL_RECORD, "%s", failure.text);
    cr_assert_eq(kind, number);
    cr_assert(bzs_slice_equals((struct bzs_slice){(const char *)bytes.data, bytes.size}, record(number)));
    bzx_byte_buffer_deinit(&bytes);
}

/* Records keep their order while the queue wraps around its ring, overflows into the file and returns. */
Test(spool, keeps_the_order) {
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    struct bzx_spool *spool = bzx_spool_create(200, &failure);
    unsigned put = 0, taken = 0;
    for (unsigned round = 0; round < 300; round++) {
        for (unsigned i = 0; i < (round % 10 == 0 ? 12 : 2); i++, put++)
            cr_assert(bzx_spool_put(spool, put, record(put), &failure), "%s", failure.text);
        for (unsigned i = 0; i < 5 && taken + 1 < put; i++)
            expect_record(spool, taken++);
    }
    while (taken < put)
        expect_record(spool, taken++);

    cr_assert_eq(bzx_spool_size(spool), 0);
    cr_assert_eq(bzx_spool_take(spool, &taken, NULL, &failure), BZX_SPOOL_EMPTY);
    cr_assert_not(is_readable(spool));
    bzx_spool_destroy(spool);
}

/* Without a place for the file the writer fails with advice, and the reader gets that after the records. */
Test(spool, reports_a_missing_directory) {
    struct bzx_failure failure = {BZX_EXIT_OK, ""}, seen = {BZX_EXIT_OK, ""};
    struct bzx_spool *spool = bzx_spool_create(20, &failure);
    unsigned kind = 0;
    setenv("TMPDIR", "/dev/null/missing", 1);

    cr_assert(bzx_spool_put(spool, 1, record(1), &failure));
    cr_assert_not(bzx_spool_put(spool, 2, record(2), &failure));
    bzx_spool_end(spool, &failure);

    expect_record(spool, 1);
    cr_assert_eq(bzx_spool_take(spool, &kind, NULL, &seen), BZX_SPOOL_FAILED);
    cr_assert_not_null(strstr(seen.text, "set TMPDIR"));
    bzx_spool_destroy(spool);
}

/* Shows the text to a parser one byte at a time, and compares the bytes and the markers of its parts. */
static void expect_parts(const char *text, const char *wanted) {
    static const char *const markers[BZX_PSYNC_MALFORMED + 1] = {[BZX_PSYNC_CONTINUE] = "<continue>",
                                                                 [BZX_PSYNC_FULL] = "<full>",
                                                                 [BZX_PSYNC_RDB_END] = "<end>",
                                                                 [BZX_PSYNC_ERROR] = "<error>",
                                                                 [BZX_PSYNC_MALFORMED] = "<malformed>"};
    struct bzx_psync_parser parser = {0};
    struct bzx_byte_buffer found = {0};
    struct bzs_slice input = {text, 0}, bytes;
    enum bzx_psync_part part = BZX_PSYNC_MORE;
    while (part != BZX_PSYNC_MALFORMED && (part != BZX_PSYNC_MORE || input.data[input.size] != '\0')) {
        input.size += part == BZX_PSYNC_MORE;
        part = bzx_psync_parser_next(&parser, &input, &bytes);
        cr_assert(bzx_byte_buffer_append(&found, bytes.data, bytes.size));
        cr_assert(bzx_byte_buffer_append_text(&found, markers[part] != NULL ? markers[part] : ""));
    }
    cr_assert(bzx_byte_buffer_append(&found, "", 1));
    cr_assert_str_eq((const char *)found.data, wanted);
    bzx_byte_buffer_deinit(&found);
}

/* Line feeds count as keepalives only before the two lines, and a part of the mark belongs to the RDB. */
Test(psync_parser, splits_every_form) {
    expect_parts("\n\n+FULLRESYNC " ID " 7\r\n\n$4\r\n\nrdb\nstream", ID "<full>\nrdb<end>\nstream");
    expect_parts("+FULLRESYNC " ID " 0\r\n$EOF:" ID "\r\nrdb0123" ID "stream", ID "<full>rdb0123<end>stream");
    expect_parts("+CONTINUE\r\nstream", "<continue>stream");
    expect_parts("+CONTINUE " ID "\r\nstream", ID "<continue>stream");
    expect_parts("+FULLRESYNC " ID " 0\r\n-ERR no\r\n", ID "<full>ERR no<error>");
    expect_parts("+FULLRESYNC " ID " 0\r\n$-1\r\n", ID "<full><malformed>");
    expect_parts("+OK\r\n", "<malformed>");
}

/* A hostname is used only on request, and a node without an address owns nothing. */
Test(cluster_nodes, reads_addresses_and_slots) {
    const struct bzs_slice text =
        bzs_slice_of("a :0@0 master,noaddr - 0 0 1 disconnected 0\n"
                     "b ::1:7001@17001 master - 0 0 2 connected 1-8 16383\n"
                     "c 10.0.0.3:7002@17002,c.example.org myself,master - 0 0 3 connected 9\n");
    for (int prefers_hostnames = 0; prefers_hostnames < 2; prefers_hostnames++) {
        struct bzx_cluster_nodes *nodes = bzx_cluster_nodes_parse(text, prefers_hostnames);
        cr_assert_eq(nodes->owners[0], BZX_NO_NODE);
        cr_assert_eq(nodes->owners[9], nodes->myself);
        cr_assert_str_eq(nodes->servers.addresses[nodes->owners[16383]].host, "::1");
        cr_assert_str_eq(nodes->servers.addresses[nodes->myself].host,
                         prefers_hostnames ? "c.example.org" : "10.0.0.3");
        bzx_cluster_nodes_destroy(nodes);
    }
}
