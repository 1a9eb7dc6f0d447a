/**
 * @file
 * @brief A million sessions of a web site: what a request costs, what fits into little memory, and what is
 * left when everybody has gone home.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "session_store.h"

static const char about[] =
    "Keeps the sessions of a web site, which expire half an hour after their last use,\n"
    "and compares eviction policies under a limit of memory.\n";

enum {
    LIMIT_PER_VISITOR = 30, /* bytes: enough for about a tenth of the sessions */
    ARRIVAL_EVERY = 100,    /* requests a new visitor comes, and is the busiest for a while */
    LOGIN_GROUP = 100,      /* logins that are on the way at once when the site starts */
    REQUEST_GROUP = 10,     /* requests, where their time is not measured */
    GROUP_MAX = 1000,
    LEGS = 12, /* of the way through the trace with little memory; between them the limit is looked at */
    WARM_UP_LEGS = 4,
};

struct site {
    struct study study;
    struct session_store *store;
    uint32_t visitors;
    size_t requests;
    uint64_t limit;  /* of memory, in bytes; 0: none */
    uint32_t *trace; /* which visitor each request is from */
};

static uint32_t *draw_trace(const struct site *site);
static void log_everybody_in(const struct site *site);
static void measure_requests(const struct site *site);
static void compare_policies(struct site *site);
static void compare_codecs(struct site *site);
static void let_sessions_expire(const struct site *site);

int main(int argc, char **argv) {
    struct site site = {.study = study_begin(argc, argv, about)};
    site.visitors = site.study.is_quick ? 20000 : 1000000;
    site.requests = 2 * (size_t)site.visitors;
    site.trace = draw_trace(&site);
    site.store = session_store_open(&site.study);

    study_head();
    log_everybody_in(&site);
    measure_requests(&site);
    compare_policies(&site);
    compare_codecs(&site);
    let_sessions_expire(&site);

    session_store_close(site.store);
    free(site.trace);
    return 0;
}

/* -- Visitors ------------------------------------------------------------------------------------------- */

/** Who comes: some visitors come often, most seldom, and everybody comes less often as time goes by. */
static uint32_t *draw_trace(const struct site *site) {
    struct study_random random = {site->study.seed};
    uint32_t *trace = study_zipf(&random, site->visitors, site->requests);
    for (size_t i = 0; i < site->requests; i++)
        trace[i] = (site->visitors - trace[i] + (uint32_t)(i / ARRIVAL_EVERY)) % site->visitors;
    return trace;
}

/** The key of a visitor's session: digits that nobody guesses, were the generator a secret one. */
static void make_key(char key[SESSION_KEY_SIZE], uint32_t visitor) {
    struct study_random random = {visitor};
    uint64_t token = study_random_next(&random);
    memcpy(key, "session:", 8);
    for (int i = 8; i < SESSION_KEY_SIZE; i++, token >>= 4)
        key[i] = "0123456789abcdef"[token & 15];
}

/** What the site knows after a login, as JSON that is padded with blanks. It follows from the key. */
static void make_data(struct session *session) {
    static const char *const browsers[] = {"Firefox/128.0", "Chrome/126.0", "Safari/17.5", "Edge/126.0"};
    static const char *const languages[] = {"en-US", "en-GB", "de-DE", "fr-FR"};
    struct study_random random;
    memcpy(&random.state, session->key + 8, sizeof random.state);
    uint64_t token = study_random_next(&random), dice = study_random_next(&random);
    int size = snprintf(
        session->data, SESSION_DATA_SIZE,
        "{\"user_id\":%u,\"csrf_token\":\"%016" PRIx64 "\",\"login_at\":%u,\"browser\":\"%s\","
        "\"language\":\"%s\",\"roles\":[\"customer\"],\"basket\":[%u,%u],\"accepts_cookies\":true}",
        (unsigned)(dice % 9000000), token, 1780000000u + (unsigned)(dice >> 48), browsers[dice >> 24 & 3],
        languages[dice >> 26 & 3], (unsigned)(dice >> 28 & 1023), (unsigned)(dice >> 38 & 1023));
    memset(session->data + size, ' ', (size_t)(SESSION_DATA_SIZE - size));
    memcpy(session->data + SESSION_DATA_SIZE - 4, session->key + SESSION_KEY_SIZE - 4, 4);
}

/** The data ends with the last digits of its key, so that it is cheap to tell whose data it is. */
static bool has_own_data(const struct session *session) {
    return session->data[0] == '{' &&
           memcmp(session->data + SESSION_DATA_SIZE - 4, session->key + SESSION_KEY_SIZE - 4, 4) == 0;
}

/* -- What a thread of the web server does ---------------------------------------------------------------- */

struct worker {
    const struct site *site;
    struct session_client *client;
    size_t first;   /* of the visitors or of the trace: where its first group begins, */
    size_t step;    /* how far the next one is from there, */
    size_t end;     /* and where all end */
    unsigned group; /* how many are on the way at once */
    uint64_t hits;
    uint64_t misses;
    uint64_t refused;
};

static void *log_in(void *argument) {
    struct worker *worker = argument;
    struct session sessions[GROUP_MAX];
    for (size_t at = worker->first; at < worker->end; at += worker->step) {
        size_t count = 0;
        for (; count < worker->group && at + count < worker->end; count++) {
            make_key(sessions[count].key, (uint32_t)(at + count));
            make_data(&sessions[count]);
        }
        study_expect(session_begin(worker->client, sessions, count) == count, "there is room for everybody");
    }
    return NULL;
}

/** Requests that are on the way at once; those that find no session are sent to the login. */
static void serve_group(struct worker *worker, size_t at, size_t count) {
    struct session sessions[GROUP_MAX];
    bool found[GROUP_MAX];
    for (size_t i = 0; i < count; i++)
        make_key(sessions[i].key, worker->site->trace[at + i]);
    session_use(worker->client, sessions, found, count);

    size_t missing = 0;
    for (size_t i = 0; i < count; i++) {
        if (found[i]) {
            study_expect(has_own_data(&sessions[i]), "a visitor sees his own session");
        } else {
            sessions[missing] = sessions[i];
            make_data(&sessions[missing++]);
        }
    }
    size_t kept = session_begin(worker->client, sessions, missing);
    worker->hits += count - missing;
    worker->misses += missing;
    worker->refused += missing - kept;
}

static void *serve(void *argument) {
    struct worker *worker = argument;
    for (size_t at = worker->first; at < worker->end; at += worker->step) {
        size_t left = worker->end - at;
        serve_group(worker, at, left < worker->group ? left : worker->group);
    }
    return NULL;
}

/** Has threads do the work from `begin` to `end`, a group each in turn, and adds up what they counted. */
static struct worker work(const struct site *site, void *(*body)(void *), size_t begin, size_t end,
                          unsigned group) {
    unsigned threads = site->study.threads;
    struct worker *workers = study_allocate(threads, sizeof *workers);
    for (unsigned i = 0; i < threads; i++)
        workers[i] = (struct worker){.site = site,
                                     .client = session_connect(site->store),
                                     .first = begin + (size_t)i * group,
                                     .step = (size_t)threads * group,
                                     .end = end,
                                     .group = group};
    study_run(threads, body, workers, sizeof *workers);
    struct worker sum = {0};
    for (unsigned i = 0; i < threads; i++) {
        sum.hits += workers[i].hits;
        sum.misses += workers[i].misses;
        sum.refused += workers[i].refused;
        session_disconnect(workers[i].client);
    }
    free(workers);
    return sum;
}

/* -- The parts of the study ------------------------------------------------------------------------------ */

static struct study_usage usage_of(const struct site *site) {
    return study_usage_now(session_store_server_cpu_s(site->store));
}

static void log_everybody_in(const struct site *site) {
    struct study_usage begin = usage_of(site);
    (void)work(site, log_in, 0, site->visitors, LOGIN_GROUP);
    struct study_usage end = usage_of(site);
    study_row("logins", site->visitors, &begin, &end);
    study_expect(session_store_count(site->store) == site->visitors, "everybody is logged in");
}

static void measure_requests(const struct site *site) {
    struct study_usage begin = usage_of(site);
    struct worker sum = work(site, serve, 0, site->requests / 2, site->study.pipeline);
    struct study_usage end = usage_of(site);
    study_row("requests", site->requests / 2, &begin, &end);
    study_expect(sum.misses == 0, "without a limit every session is found");
    printf("\n%" PRIu32 " sessions of %d bytes take %.1f bytes of memory each\n", site->visitors,
           SESSION_KEY_SIZE + SESSION_DATA_SIZE, (double)session_store_memory(site->store) / site->visitors);
}

/** Share of the requests that the `kept` busiest visitors of each moment make: no policy can find more. */
static double best_ratio(uint32_t visitors, uint64_t kept) {
    double sum = 0, best = 0;
    for (uint32_t i = 0; i < visitors; i++) {
        sum += 1.0 / (i + 1.0);
        if (i < kept)
            best = sum;
    }
    return best / sum;
}

/** Only while nobody writes: a store counts its memory piece by piece. */
static void expect_limit(const struct site *site) {
    uint64_t one_each = site->study.threads * (SESSION_KEY_SIZE + SESSION_DATA_SIZE + UINT64_C(64));
    study_expect(session_store_bounded(site->store) <= site->limit + one_each, "the limit of memory is kept");
}

/** Serves the trace with little memory; returns what was counted once the store was full and used to it. */
static struct worker serve_in_legs(const struct site *site) {
    struct worker sum = {0};
    for (size_t leg = 0; leg < LEGS; leg++) {
        size_t begin = site->requests * leg / LEGS, end = site->requests * (leg + 1) / LEGS;
        struct worker counted = work(site, serve, begin, end, REQUEST_GROUP);
        expect_limit(site);
        if (leg < WARM_UP_LEGS)
            continue;
        sum.hits += counted.hits;
        sum.misses += counted.misses;
        sum.refused += counted.refused;
    }
    return sum;
}

/** Tries a policy from an empty store on; returns the share of requests that found their session. */
static double try_policy(struct site *site, const char *policy) {
    session_store_clear(site->store);
    session_store_limit(site->store, site->limit, policy);
    uint64_t evicted = session_store_evicted(site->store);
    struct worker sum = serve_in_legs(site);
    evicted = session_store_evicted(site->store) - evicted;

    uint64_t kept = session_store_count(site->store);
    double ratio = (double)sum.hits / (double)(sum.hits + sum.misses);
    printf("%-16s %8.2f %% %8.2f %% %10" PRIu64 " %10" PRIu64 " %10" PRIu64 "\n", policy, 100 * ratio,
           100 * best_ratio(site->visitors, kept), kept, evicted, sum.refused);
    return ratio;
}

static void compare_policies(struct site *site) {
    site->limit = (uint64_t)site->visitors * LIMIT_PER_VISITOR;
    printf("\n%-16s %10s %10s %10s %10s %10s\n", "policy", "found", "at best", "kept", "evicted", "refused");
    double random = try_policy(site, "allkeys-random");
    double lru = try_policy(site, "allkeys-lru");
    double lfu = try_policy(site, "allkeys-lfu");
    try_policy(site, "volatile-ttl");
    try_policy(site, "noeviction");
    study_expect(lfu > random, "to know what is used often is better than to throw dice");
    /* Redis counts seconds for its LRU, and the run may be over before one has passed. */
    study_expect(lru > random || !session_store_is_local(), "to know what was used lately is better, too");
}

/** Shows the hit ratio at equal memory with each codec that the store has. */
static void compare_codecs(struct site *site) {
    if (site->study.is_quick)
        site->limit *= 2; /* Otherwise the dictionary of LZ4 would take most of the memory. */
    printf("\nnot compressed, in %.1f MB\n", (double)site->limit / 1e6);
    try_policy(site, "allkeys-lru");
    const uint64_t plain_count = session_store_count(site->store);
    for (const char *const *codec = (const char *const[]){"lz4", "zstd", NULL}; *codec != NULL; codec++) {
        /* A dictionary of zstd alone would fill the memory of a quick run. */
        if ((site->study.is_quick && strcmp(*codec, "zstd") == 0) ||
            !session_store_compress(site->store, *codec))
            continue;
        printf("compressed with %s\n", *codec);
        try_policy(site, "allkeys-lru");
        /* A server may be renewing its dictionary just now, and two of them fill a small limit. */
        study_expect(session_store_count(site->store) > plain_count || !session_store_is_local(),
                     "compression keeps more sessions");
    }
    (void)session_store_compress(site->store, "no");
}

/** One request of a visitor; answers whether the session was there. */
static bool visit(struct session_client *client, uint32_t visitor) {
    struct session session;
    bool found;
    make_key(session.key, visitor);
    session_use(client, &session, &found, 1);
    return found;
}

static void let_sessions_expire(const struct site *site) {
    struct session_store *store = site->store;
    session_store_clear(store);
    session_store_limit(store, 0, "noeviction");
    if (!session_store_is_local()) {
        printf("\nNobody waits for half an hour here: the clock of a server cannot be put forward.\n");
        return;
    }
    (void)work(site, log_in, 0, site->visitors, LOGIN_GROUP);
    double before = (double)session_store_memory(store);
    struct session_client *client = session_connect(store);
    for (int i = 0; i < 3; i++) {
        session_store_wait(store, SESSION_TTL_MS / 3 * 2);
        study_expect(visit(client, 0), "a session that is used goes on");
    }
    for (uint32_t visitor = 1; visitor < 1000; visitor++)
        study_expect(!visit(client, visitor), "a session that is not used ends");
    session_store_reclaim(store);
    study_expect(session_store_count(store) == 1, "the memory of expired sessions comes back");
    double after = (double)session_store_memory(store);
    study_expect(after < before / 10, "and is not kept for later");

    session_store_wait(store, SESSION_TTL_MS);
    study_expect(!visit(client, 0), "in the end everybody has gone home");
    session_disconnect(client);
    printf("\nAn hour later who came every 20 minutes is still logged in, the others are not,\n"
           "and of %.1f MB of memory %.1f MB are left.\n",
           before / 1e6, after / 1e6);
}
