#include "crashtest_writer.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "crashtest_collection.h"
#include "crashtest_value.h"

/** The replies of one pipeline in the order they have to come. */
enum wanted_kind { WANTED_OK, WANTED_NUMBER };

struct wanted {
    enum wanted_kind kind;
    uint64_t number;
};

/** Exits if an allocation has failed, because this program cannot continue without memory. */
static void need_memory(bool was_there) {
    if (was_there)
        return;
    fprintf(stderr, "blitzdb-crashtest: out of memory\n");
    exit(2);
}

void writer_init(struct writer *writer, unsigned number, uint64_t seed, const char *socket_path) {
    *writer = (struct writer){.random = seed, .socket_path = socket_path};
    ledger_init(&writer->ledger, number);
    writer->value = malloc(VALUE_SIZE_MAX);
    need_memory(writer->value != NULL);
}

void writer_deinit(struct writer *writer) {
    ledger_deinit(&writer->ledger);
    free(writer->value);
}

static void complain(struct writer *writer, const char *what, const struct bzt_reply *reply) {
    writer->is_refused = true;
    bool has_text = bzt_type_has_text(reply->type);
    int64_t number = 0;
    (void)bzt_reply_number(reply, &number);
    snprintf(writer->complaint, sizeof(writer->complaint), "client %u: %s: the reply is %" PRId64 " %.150s",
             writer->ledger.client, what, number, has_text ? reply->text : "");
}

/** A key that may or may not be there. */
static uint32_t any_key(struct writer *writer) {
    uint32_t count = writer->ledger.key_count - LEDGER_FIRST_KEY;
    if (count == 0)
        return ledger_add_key(&writer->ledger);
    return LEDGER_FIRST_KEY + (uint32_t)bzt_random_below(&writer->random, count);
}

/** Adds a key and its new value as two words of a command. */
static size_t make_value(struct writer *writer, const struct ledger_effect *effect, size_t size, char *value,
                         char name[32]) {
    struct value_head head = {writer->ledger.client, effect->key, effect->version, size};
    value_make(&head, value);
    writer->bytes += size;
    return (size_t)snprintf(name, 32, "%u", effect->key);
}

static size_t small_size(struct writer *writer) {
    return VALUE_SIZE_MIN + random_magnitude(&writer->random, 8, 4096);
}

/** Adds a command to the pipeline. */
static void add_command(struct writer *writer, size_t count, const struct bzt_slice words[]) {
    need_memory(bzt_client_append(writer->wire.client, count, words));
}

/** SET, sometimes with an expiry far away, which is another kind of record. */
static struct wanted add_set(struct writer *writer, struct ledger_operation *operation, uint32_t key,
                             size_t value_size) {
    *operation = (struct ledger_operation){1, {{key, ledger_new_version(&writer->ledger)}}};
    char name[32];
    size_t name_size = make_value(writer, &operation->effects[0], value_size, writer->value, name);
    add_command(writer, random_percent(&writer->random, 10) ? 5 : 3,
                (struct bzt_slice[]){
                    {"SET", 3}, {name, name_size}, {writer->value, value_size}, {"EX", 2}, {"10000000", 8}});
    return (struct wanted){WANTED_OK, 0};
}

/**
 * The second key is not declared. Some runs take so long that they are rolled back, and pause when they run
 * again.
 */
static const char script[] = "redis.call('SET', KEYS[1], ARGV[1]) "
                             "for i = 1, #ARGV[1] % 32 == 0 and 500000 or 0 do end "
                             "return redis.call('SET', ARGV[2], ARGV[3])";

/** Writes two keys atomically, with MSET or a script. */
static struct wanted add_mset(struct writer *writer, struct ledger_operation *operation) {
    uint64_t version = ledger_new_version(&writer->ledger);
    uint32_t first = any_key(writer);
    uint32_t second = ledger_add_key(&writer->ledger);
    *operation = (struct ledger_operation){2, {{first, version}, {second, version}}};
    bool by_script = writer->has_scripts && random_percent(&writer->random, 50);
    char names[2][32];
    size_t first_size = small_size(writer);
    size_t second_size = small_size(writer);
    char *second_value = writer->value + first_size;
    size_t first_name = make_value(writer, &operation->effects[0], first_size, writer->value, names[0]);
    size_t second_name = make_value(writer, &operation->effects[1], second_size, second_value, names[1]);
    const struct bzt_slice words[] = {{"EVAL", 4},
                                      {script, sizeof script - 1},
                                      by_script ? (struct bzt_slice){"1", 1} : (struct bzt_slice){"MSET", 4},
                                      {names[0], first_name},
                                      {writer->value, first_size},
                                      {names[1], second_name},
                                      {second_value, second_size}};
    add_command(writer, by_script ? 7 : 5, by_script ? words : words + 2);
    return (struct wanted){WANTED_OK, 0};
}

static struct wanted add_del(struct writer *writer, struct ledger_operation *operation) {
    uint32_t key = any_key(writer);
    char name[32];
    size_t size = (size_t)snprintf(name, sizeof(name), "%u", key);
    add_command(writer, 2, (struct bzt_slice[]){{"DEL", 3}, {name, size}});
    *operation = (struct ledger_operation){1, {{key, 0}}};
    return (struct wanted){WANTED_NUMBER, writer->ledger.keys[key].sent != 0};
}

static struct wanted add_increment(struct writer *writer, struct ledger_operation *operation) {
    uint64_t value = writer->ledger.keys[LEDGER_COUNTER].sent + 1;
    *operation = (struct ledger_operation){1, {{LEDGER_COUNTER, value}}};
    add_command(writer, 2, (struct bzt_slice[]){{"INCR", 4}, {"0", 1}});
    return (struct wanted){WANTED_NUMBER, value};
}

static struct wanted add_copy(struct writer *writer, struct ledger_operation *operation, uint32_t key) {
    char from[16], to[16];
    snprintf(from, sizeof(from), "%u", key);
    snprintf(to, sizeof(to), "%u", key + LEDGER_TYPES);
    need_memory(bzt_client_append_words(writer->wire.client, "COPY", from, to, "REPLACE", NULL));
    *operation = (struct ledger_operation){1, {{key + LEDGER_TYPES, writer->ledger.keys[key].sent}}};
    return (struct wanted){WANTED_NUMBER, 1};
}

/** Adds the next write to a collection, or the copy of a collection that has changed. */
static struct wanted add_collection(struct writer *writer, struct ledger_operation *operation) {
    uint32_t key = LEDGER_FIRST_COLLECTION + (uint32_t)bzt_random_below(&writer->random, LEDGER_TYPES);
    uint64_t version = writer->ledger.keys[key].sent;
    struct wanted wanted = {WANTED_NUMBER, 0};
    if (version > writer->ledger.keys[key + LEDGER_TYPES].sent && random_percent(&writer->random, 10))
        return add_copy(writer, operation, key);
    *operation = (struct ledger_operation){1, {{key, version + 1}}};
    need_memory(collection_append_write(writer->wire.client, writer->ledger.client, operation->effects[0],
                                        &wanted.number));
    return wanted;
}

/** Chooses an operation, enters it in the ledger and adds its command to the pipeline. */
static struct wanted add_operation(struct writer *writer) {
    struct ledger_operation operation;
    struct wanted wanted;
    uint64_t choice = bzt_random_below(&writer->random, 100);
    if (writer->writes_large && choice < 70) {
        uint32_t key = LEDGER_FIRST_LARGE + (uint32_t)bzt_random_below(&writer->random, LEDGER_LARGE_KEYS);
        size_t size = VALUE_SIZE_MAX / 8 + bzt_random_below(&writer->random, VALUE_SIZE_MAX * 7 / 8);
        wanted = add_set(writer, &operation, key, size);
    } else if (random_percent(&writer->random, 30)) {
        wanted = add_collection(writer, &operation);
    } else if (choice < 50) {
        wanted = add_set(writer, &operation, ledger_add_key(&writer->ledger), small_size(writer));
    } else if (choice < 68) {
        wanted = add_set(writer, &operation, any_key(writer), small_size(writer));
    } else if (choice < 80) {
        wanted = add_del(writer, &operation);
    } else if (choice < 90) {
        wanted = add_increment(writer, &operation);
    } else {
        wanted = add_mset(writer, &operation);
    }
    ledger_send(&writer->ledger, &operation);
    return wanted;
}

/** Compares a reply with what had to come and notes the acknowledgement. */
static bool take_reply(struct writer *writer, const struct wanted *wanted, const struct bzt_reply *reply) {
    char id[32];
    snprintf(id, sizeof(id), "%" PRIu64 "-0", wanted->number);
    bool right = wanted->kind == WANTED_OK    ? reply->type == BZT_SIMPLE
                 : reply->type == BZT_INTEGER ? (uint64_t)reply->integer == wanted->number
                                              : bzt_reply_is(reply, id);
    if (right)
        ledger_acknowledge(&writer->ledger);
    else if (wanted->kind == WANTED_OK)
        complain(writer, "a write was refused", reply);
    else
        complain(writer, "a write found an impossible value", reply);
    return right;
}

/** One pipeline: everything is entered in the ledger before the first byte is sent. */
static bool run_pipeline(struct writer *writer) {
    struct wanted wanted[LEDGER_PENDING_MAX];
    unsigned most = writer->writes_large ? 4 : LEDGER_PENDING_MAX;
    unsigned count = (unsigned)random_magnitude(&writer->random, 1, most);
    ledger_clear_pending(&writer->ledger);
    for (unsigned i = 0; i < count; i++)
        wanted[i] = add_operation(writer);
    /* What was answered before the connection broke counts, even if not all of the pipeline was taken. */
    bool sent = wire_send(&writer->wire);
    for (unsigned i = 0; i < count; i++) {
        const struct bzt_reply *reply = wire_read(&writer->wire);
        if (reply == NULL || !take_reply(writer, &wanted[i], reply))
            return false;
    }
    return sent;
}

/** The counter that all clients share: it never goes back, whoever looks. */
static bool increment_shared(struct writer *writer, struct wire *wire) {
    writer->ledger.shared_sent++;
    const struct bzt_reply *reply = wire_ask(wire, "INCR", "shared");
    if (reply == NULL)
        return false;
    if (reply->type != BZT_INTEGER || (uint64_t)reply->integer <= writer->ledger.shared_values) {
        complain(writer, "the shared counter decreased", reply);
        return false;
    }
    writer->ledger.shared_values = (uint64_t)reply->integer;
    writer->ledger.acknowledged++;
    return true;
}

static bool ask_for_scripts(struct writer *writer) {
    need_memory(bzt_client_append_words(writer->wire.client, "EVAL", "return 1", "0", NULL));
    const struct bzt_reply *reply = wire_read(&writer->wire);
    writer->has_scripts = reply != NULL && reply->type == BZT_INTEGER;
    return reply != NULL;
}

static void *run(void *argument) {
    struct writer *writer = argument;
    struct wire shared = {NULL, NULL};
    bool goes_on = wire_open(&writer->wire, writer->socket_path) && wire_open(&shared, writer->socket_path) &&
                   wire_select(&writer->wire, writer->ledger.client) &&
                   wire_select(&shared, WRITER_SHARED_KEYSPACE) && ask_for_scripts(writer);
    while (goes_on)
        goes_on = run_pipeline(writer) && increment_shared(writer, &shared);
    wire_close(&writer->wire);
    wire_close(&shared);
    return NULL;
}

bool writer_start(struct writer *writer) {
    return pthread_create(&writer->thread, NULL, run, writer) == 0;
}

void writer_join(struct writer *writer) {
    pthread_join(writer->thread, NULL);
}
