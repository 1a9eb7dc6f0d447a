/* Tests which fields and members of a pipeline the server prefetches. */
#include <stdio.h>

#include "server_fixture.h"
#include "session/dispatch/element_prefetch.h"

static struct bzs_connection *client;
static char hints[1024]; /* the calls so far, such as "key:a,b,c,d, " */
static int is_large = 1;

blitzdb_status __wrap_blitzdb_collection_prefetch(blitzdb *db, const void *key, size_t key_size, size_t count,
                                                  const blitzdb_element names[], int *is_large_out);
blitzdb_status __wrap_blitzdb_collection_prefetch(blitzdb *db, const void *key, size_t key_size, size_t count,
                                                  const blitzdb_element names[], int *is_large_out) {
    char *to = hints + strlen(hints);
    (void)db;
    to += sprintf(to, "%.*s:", (int)key_size, (const char *)key);
    for (size_t i = 0; i < count; i++)
        to += sprintf(to, "%.*s,", (int)names[i].size, (const char *)names[i].data);
    (void)sprintf(to, " ");
    *is_large_out = is_large;
    return BLITZDB_OK;
}

static void open_server(void) {
    char text[] = "bind 127.0.0.1\nport 0\nthreads 1\nloglevel warning\n ";
    create_server_with(text);
    client = connect_client();
}

static void close_server(void) {
    bzs_connection_destroy(client);
    destroy_server();
}

TestSuite(element_prefetch, .init = open_server, .fini = close_server);

/** Sends commands that each end with a semicolon as one batch of RESP arrays, and returns the hints. */
static const char *hints_for(const char *commands) {
    char request[2048], *to = request;
    for (const char *at = commands; *at != '\0';) {
        const char *end = strchr(at, ';');
        size_t words = 1;
        for (const char *letter = at; letter < end; letter++)
            words += *letter == ' ';
        to += sprintf(to, "*%zu\r\n", words);
        for (; at < end; at += strcspn(at, " ;") + 1)
            to += sprintf(to, "$%zu\r\n%.*s\r\n", strcspn(at, " ;"), (int)strcspn(at, " ;"), at);
    }
    hints[0] = '\0';
    ask(client, request);
    return hints;
}

Test(element_prefetch, groups_the_elements_by_key) {
    cr_assert_str_eq(hints_for("HSET h a 1;ZADD z NX 1 p;SADD s x;HGET h b;ZINCRBY z 2 q;GET h;HDEL h c;"
                               "ZSCORE z r;HINCRBY h d 1;ZREM z s;SREM s y;"),
                     "h:a,b,c,d, z:p,q,r,s, ");
}

Test(element_prefetch, ignores_other_and_invalid_commands) {
    cr_assert_str_eq(hints_for("ZINCRBY z 1;ZADD z a;ZRANGE z 0 1;NOSUCH z b;ZSCORE z;ZSCORE z c;ZSCORE z d;"
                               "ZSCORE z e;ZSCORE z f;"),
                     "z:c,d,e,f, ");
}

Test(element_prefetch, pauses_after_a_batch_without_a_large_collection) {
    static const char batch[] = "HGET h a;HGET h b;HGET h c;HGET h d;", hint[] = "h:a,b,c,d, ";
    cr_assert_str_eq(hints_for(batch), hint);
    is_large = 0;
    cr_assert_str_eq(hints_for(batch), hint);

    for (int i = 0; i < BZS_PREFETCH_PAUSE; i++)
        cr_assert_str_empty(hints_for(batch));

    cr_assert_str_eq(hints_for(batch), hint);
}
