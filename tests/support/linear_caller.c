/** Random calls on a real database, with what they answered and when. */
#include "linear_caller.h"

#include <inttypes.h>
#include <sched.h>

#include "stamp.h"

enum { TEXT_MAX = 24 };

static uint64_t now_ns(void) {
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

static bool chance(struct linear_caller *caller, unsigned one_in) {
    return rng_below(&caller->rng, one_in) == 0;
}

/* Values are decimal numbers, so that they can be added to. */

static size_t write_value(char text[TEXT_MAX], int64_t value) {
    return (size_t)snprintf(text, TEXT_MAX, "%" PRId64, value);
}

/** A text that is no number is one that nobody wrote. */
static int64_t read_value(const void *bytes, size_t size) {
    char text[TEXT_MAX];
    expect(size < sizeof(text), "a value is no longer than any that was written");
    memcpy(text, bytes, size);
    text[size] = '\0';
    char *end;
    int64_t value = strtoll(text, &end, 10);
    expect(size > 0 && *end == '\0', "a value is a number");
    return value;
}

static char key_name(unsigned key) {
    return (char)('a' + (int)key);
}

/* Calls on one key */

/** Notes a status as the outcome of a step. */
static void note(struct linear_step *step, blitzdb_status status, const char *what) {
    bool is_refusal = status == BLITZDB_NOT_FOUND || status == BLITZDB_CONDITION_FAILED;
    if (!is_refusal)
        check(status, what);
    step->outcome = is_refusal ? LINEAR_REFUSED : LINEAR_DONE;
}

static void note_value(struct linear_step *step, const void *value, size_t size) {
    step->outcome = value == NULL ? LINEAR_REFUSED : LINEAR_DONE;
    step->result = value == NULL ? 0 : read_value(value, size);
}

/** Looks in place, and lets others run while the lock is held. */
static void view_step(void *user, const blitzdb_view_entry *entry) {
    struct linear_call *call = user;
    note_value(&call->steps[entry->index], entry->value, entry->value_size);
    if (entry->index == 0)
        sched_yield();
}

static void call_get(struct linear_caller *caller, struct linear_call *call) {
    blitzdb *db = caller->db;
    char key = key_name(call->steps[0].key);
    const void *keys[] = {&key};
    const size_t key_sizes[] = {1};
    char text[TEXT_MAX];
    void *copy = NULL;
    size_t size = 0;
    blitzdb_status status;
    switch (rng_below(&caller->rng, 4)) {
    case 0:
        check(blitzdb_view(db, 1, keys, key_sizes, view_step, call), "view");
        return;
    case 1:
        status = blitzdb_get_alloc(db, &key, 1, &copy, &size);
        break;
    default:
        status = blitzdb_get(db, &key, 1, text, sizeof(text), &size);
        break;
    }
    note(&call->steps[0], status, "get");
    if (status == BLITZDB_OK)
        note_value(&call->steps[0], copy != NULL ? copy : text, size);
    blitzdb_free(db, copy);
}

static uint32_t condition_of(enum linear_kind kind) {
    switch (kind) {
    case LINEAR_SET_IF_ABSENT:
        return BLITZDB_IF_ABSENT;
    case LINEAR_SET_IF_PRESENT:
        return BLITZDB_IF_PRESENT;
    case LINEAR_SET_IF_EQUAL:
        return BLITZDB_IF_EQUAL;
    default:
        return BLITZDB_IF_ANY;
    }
}

/** A set as `step` says; `old` is a step in front of it that is told the value before, or NULL. */
static void call_set(struct linear_caller *caller, struct linear_step *step, struct linear_step *old) {
    blitzdb *db = caller->db;
    char key = key_name(step->key);
    char text[TEXT_MAX], expected[TEXT_MAX];
    void *old_value = NULL;
    size_t old_size = 0;
    size_t size = write_value(text, step->argument);
    if (step->kind == LINEAR_SET && old == NULL && chance(caller, 2)) {
        note(step, blitzdb_set(db, &key, 1, text, size), "set");
        return;
    }
    blitzdb_set_options options = BLITZDB_SET_OPTIONS_INIT;
    options.condition = condition_of(step->kind);
    options.ttl_ms = chance(caller, 4) ? 86400000 : 0;
    options.durability = chance(caller, 16) ? BLITZDB_DURABILITY_ALWAYS : BLITZDB_DURABILITY_DEFAULT;
    if (old != NULL) {
        options.old_value_out = &old_value;
        options.old_size_out = &old_size;
    }
    if (step->kind == LINEAR_SET_IF_EQUAL) {
        options.expected = expected;
        options.expected_size = write_value(expected, step->expected);
    }
    note(step, blitzdb_set_with(db, &key, 1, text, size, &options), "set with options");
    if (old != NULL)
        note_value(old, old_value, old_size);
    blitzdb_free(db, old_value);
}

static void call_remove(struct linear_caller *caller, struct linear_step *step) {
    blitzdb *db = caller->db;
    char key = key_name(step->key);
    switch (rng_below(&caller->rng, 4)) {
    case 0:
        note(step, blitzdb_expire(db, &key, 1, 0), "expire");
        break;
    case 1:
        note(step, blitzdb_expire_at(db, &key, 1, 1, 0), "expire at a past time");
        break;
    default:
        note(step, blitzdb_del(db, &key, 1), "delete");
        break;
    }
}

static void call_one(struct linear_caller *caller, struct linear_call *call) {
    struct linear_step *step = &call->steps[0];
    char key = key_name(step->key);
    switch (step->kind) {
    case LINEAR_GET:
        call_get(caller, call);
        break;
    case LINEAR_ADD:
        note(step, blitzdb_increment(caller->db, &key, 1, step->argument, &step->result), "increment");
        break;
    case LINEAR_REMOVE:
        call_remove(caller, step);
        break;
    default:
        call_set(caller, step, NULL);
        break;
    }
}

/* Calls on several keys */

static void call_look(struct linear_caller *caller, struct linear_call *call) {
    blitzdb *db = caller->db;
    char names[2] = {key_name(call->steps[0].key), key_name(call->steps[1].key)};
    const void *keys[2] = {&names[0], &names[1]};
    const size_t key_sizes[2] = {1, 1};
    char texts[2][TEXT_MAX];
    void *const buffers[2] = {texts[0], texts[1]};
    const size_t buffer_sizes[2] = {TEXT_MAX, TEXT_MAX};
    size_t sizes[2];
    blitzdb_status statuses[2];
    if (chance(caller, 2)) {
        check(blitzdb_view(db, 2, keys, key_sizes, view_step, call), "view of two");
        return;
    }
    check(blitzdb_mget(db, 2, keys, key_sizes, buffers, buffer_sizes, sizes, statuses), "mget");
    for (unsigned i = 0; i < 2; i++) {
        note(&call->steps[i], statuses[i], "mget of a key");
        if (statuses[i] == BLITZDB_OK)
            note_value(&call->steps[i], texts[i], sizes[i]);
    }
}

/** Adds one step to a batch. */
static void add_change(blitzdb_batch *batch, const struct linear_step *step) {
    char key = key_name(step->key);
    char text[TEXT_MAX];
    size_t size = write_value(text, step->argument);
    blitzdb_set_options options = BLITZDB_SET_OPTIONS_INIT;
    options.condition = condition_of(step->kind);
    switch (step->kind) {
    case LINEAR_ADD:
        check(blitzdb_batch_increment(batch, &key, 1, step->argument), "add an increment");
        break;
    case LINEAR_REMOVE:
        check(blitzdb_batch_del(batch, &key, 1), "add a deletion");
        break;
    default:
        check(blitzdb_batch_set(batch, &key, 1, text, size, &options), "add a set");
        break;
    }
}

/** A batch tells what failed, not what its changes met. */
static void call_batch(struct linear_caller *caller, struct linear_call *call) {
    blitzdb_batch *batch = NULL;
    size_t failed_index = 0;
    check(blitzdb_batch_create(caller->db, &batch), "create a batch");
    for (unsigned i = 0; i < call->step_count; i++)
        add_change(batch, &call->steps[i]);
    call->invoked = now_ns();
    blitzdb_status status = blitzdb_batch_commit(batch, BLITZDB_DURABILITY_DEFAULT, &failed_index);
    call->returned = now_ns();
    blitzdb_batch_destroy(batch);
    if (status != BLITZDB_CONDITION_FAILED)
        check(status, "commit a batch");
    for (unsigned i = 0; i < call->step_count; i++) {
        bool is_told = call->steps[i].kind != LINEAR_ADD && call->steps[i].kind != LINEAR_REMOVE;
        call->steps[i].outcome = is_told ? LINEAR_DONE : LINEAR_UNKNOWN;
        if (status != BLITZDB_OK && i == failed_index)
            call->steps[i].outcome = LINEAR_REFUSED;
    }
}

/** Reads both keys, then changes both; others get the processor while the locks are held. */
static void call_change(struct linear_caller *caller, struct linear_call *call) {
    char names[2] = {key_name(call->steps[0].key), key_name(call->steps[1].key)};
    blitzdb_key keys[2] = {{&names[0], 1, 0}, {&names[1], 1, 0}};
    char text[TEXT_MAX];
    blitzdb_txn *txn = NULL;
    check(blitzdb_txn_begin(caller->db, keys, 2, &txn), "begin");
    for (unsigned i = 0; i < 2; i++) {
        const void *value = NULL;
        size_t size = 0;
        blitzdb_status status = blitzdb_txn_get(txn, i, &value, &size, NULL);
        note(&call->steps[i], status, "read in a transaction");
        if (status == BLITZDB_OK)
            note_value(&call->steps[i], value, size);
    }
    sched_yield();
    for (unsigned i = 0; i < 2; i++) {
        struct linear_step *step = &call->steps[2 + i];
        if (step->kind == LINEAR_REMOVE)
            note(step, blitzdb_txn_del(txn, i), "delete in a transaction");
        else
            note(step, blitzdb_txn_set(txn, i, text, write_value(text, step->argument), 0),
                 "set in a transaction");
    }
    check(blitzdb_txn_commit(txn, BLITZDB_DURABILITY_DEFAULT), "commit a transaction");
}

/* Fields and lists */

static int see_field(void *user, const blitzdb_element *field) {
    struct linear_step **next = user;
    note_value((*next)++, field != NULL ? field->value : NULL, field != NULL ? field->value_size : 0);
    return sched_yield();
}

/** Reads the fields of one step, or of two. */
static void find_fields(blitzdb *db, struct linear_step *steps, size_t count) {
    const char names[] = {key_name(steps[0].key), key_name(steps[count - 1].key)};
    const blitzdb_element fields[] = {{.data = &names[0], .size = 1}, {.data = &names[1], .size = 1}};
    check(blitzdb_collection_find(db, "h", 1, BLITZDB_TYPE_HASH, count, fields, see_field, &steps), "find");
}

static void set_field(blitzdb *db, struct linear_step *step) {
    char name = key_name(step->key), text[TEXT_MAX];
    const blitzdb_element field = {&name, 1, text, write_value(text, step->argument), 0, 0};
    blitzdb_outcome outcome;
    if (step->kind == LINEAR_SET_IF_EQUAL) /* fields have no such condition */
        step->kind = LINEAR_SET;
    unsigned flags = step->kind == LINEAR_SET_IF_ABSENT ? BLITZDB_ONLY_NEW : BLITZDB_ONLY_EXISTING;
    check(blitzdb_collection_add(db, "h", 1, BLITZDB_TYPE_HASH, 1, &field,
                                 step->kind == LINEAR_SET ? 0 : flags, &outcome),
          "set a field");
    step->outcome = outcome.added + outcome.updated > 0 ? LINEAR_DONE : LINEAR_REFUSED;
}

static void step_on_field(blitzdb *db, struct linear_step *step) {
    char name = key_name(step->key);
    if (step->kind == LINEAR_GET)
        find_fields(db, step, 1);
    else if (step->kind == LINEAR_ADD)
        note(step, blitzdb_hash_increment(db, "h", 1, &name, 1, step->argument, &step->result), "increment");
    else if (step->kind == LINEAR_REMOVE)
        note(step, blitzdb_hash_del(db, "h", 1, &name, 1), "delete a field");
    else
        set_field(db, step);
}

/** Any steps as a transaction; what rolls back is aborted at a refusal. */
static void change_fields(blitzdb *db, struct linear_call *call) {
    blitzdb_txn *txn = NULL;
    check(blitzdb_txn_begin(db, &(blitzdb_key){"h", 1, 0}, 1, &txn), "begin");
    check(blitzdb_txn_handle(txn, 0, &db), "handle");
    for (unsigned i = 0; i < call->step_count; i++) {
        step_on_field(db, &call->steps[i]);
        if (call->rolls_back && call->steps[i].outcome == LINEAR_REFUSED) {
            blitzdb_txn_abort(txn);
            return;
        }
    }
    check(blitzdb_txn_commit(txn, BLITZDB_DURABILITY_DEFAULT), "commit a transaction");
}

static int see_digit(void *user, const blitzdb_element *element) {
    struct linear_step *step = user;
    if (step->outcome != LINEAR_DONE)
        sched_yield();
    step->outcome = LINEAR_DONE;
    step->result = step->result * 10 + read_value(element->data, element->size);
    return 0;
}

/** Reads a list for a call that begins with a look; any other becomes a move to the key of its last step. */
static void call_lists(blitzdb *db, struct linear_call *call) {
    struct linear_step *step = call->steps;
    unsigned target = call->steps[call->step_count - 1].key;
    char from = key_name(step->key), to = key_name(target);
    call->step_count = 1;
    step->outcome = LINEAR_REFUSED;
    if (step->kind == LINEAR_GET) {
        check(blitzdb_collection_range(db, &from, 1, BLITZDB_TYPE_LIST, NULL, see_digit, step, NULL),
              "range");
        return;
    }
    step->kind = LINEAR_POP;
    note(step,
         blitzdb_list_move(db, &from, 1, BLITZDB_LIST_TAIL, &to, 1, BLITZDB_LIST_HEAD, see_digit, step, NULL),
         "move");
    if (step->outcome == LINEAR_DONE)
        call->steps[call->step_count++] =
            (struct linear_step){LINEAR_PUSH, LINEAR_DONE, target, .argument = step->result};
}

/* Streams and optimistic transactions */

static int see_id(void *id, blitzdb_stream_entry *entry) {
    *(blitzdb_stream_id *)id = entry->id;
    return sched_yield();
}

/** Answers the number of a new entry; of a queue, that of the entry which it delivers next. */
static uint64_t count_up(blitzdb *db, char key, const blitzdb_stream_reader *queue) {
    const blitzdb_stream_options next_id = {sizeof next_id, .flags = BLITZDB_STREAM_GIVEN_MS};
    const blitzdb_stream_delivery one = {sizeof one, .limit = 1};
    blitzdb_stream_outcome added;
    check(blitzdb_stream_add(db, &key, 1, 1, &(blitzdb_element){"f", .size = 1}, &next_id, &added), "add");
    if (queue != NULL)
        check(blitzdb_stream_deliver(db, &key, 1, queue, &one, see_id, &added.id, NULL), "deliver");
    return added.id.sequence;
}

/** Streams of odd keys are queues, and have their group from the beginning. */
static void call_stream(blitzdb *db, struct linear_call *call) {
    struct linear_step *step = call->steps;
    const blitzdb_stream_reader reader = {"g", 1, &call->thread, sizeof call->thread},
                                all = {"g", 1, NULL, 0};
    char key = key_name(step->key);
    bool is_queue = step->key % 2 == 1;
    uint64_t count = 0;
    call->step_count = 1;
    if (step->kind == LINEAR_REMOVE && !is_queue) {
        count = blitzdb_del(db, &key, 1) == BLITZDB_OK;
    } else if (step->kind == LINEAR_GET) {
        check(is_queue ? blitzdb_stream_list_pending(db, &key, 1, &all, NULL, NULL, NULL, &count)
                       : blitzdb_stream_range(db, &key, 1, NULL, NULL, NULL, &count),
              "count");
    } else {
        *step = (struct linear_step){LINEAR_ADD, .key = step->key, .argument = 1};
        count = count_up(db, key, is_queue ? &reader : NULL);
    }
    step->outcome = count > 0 ? LINEAR_DONE : LINEAR_REFUSED;
    step->result = (int64_t)count;
}

/** Any steps, with pauses between them; what rolls back is aborted at a refusal. False: it has lost. */
static bool try_optimistic(struct linear_caller *caller, struct linear_call *call) {
    const blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    struct linear_caller inside = {.rng = {rng_next(&caller->rng)}};
    blitzdb_section *section;
    check(blitzdb_section_begin_optimistic(caller->db, &options, &section), "begin");
    check(blitzdb_section_handle(section, 0, &inside.db), "handle");
    for (unsigned i = 0; i < call->step_count; i++) {
        struct linear_call one = {.step_count = 1, .steps = {call->steps[i]}};
        char key = key_name(one.steps->key);
        bool stands = blitzdb_section_add_keys(section, &(blitzdb_key){&key, 1, 0}, 1) == BLITZDB_OK;
        if (stands)
            call_one(&inside, &one);
        call->steps[i] = one.steps[0];
        if (!stands || (call->rolls_back && one.steps->outcome == LINEAR_REFUSED)) {
            check(blitzdb_section_rollback(section), "abort");
            return stands;
        }
        if (chance(caller, 2))
            check(blitzdb_section_pause(section), "pause");
        if (chance(caller, 8))
            sched_yield();
    }
    return blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT) == BLITZDB_OK;
}

static void call_elements(struct linear_caller *caller, enum linear_shape shape, struct linear_call *call) {
    if (caller->subject == LINEAR_OPTIMISTIC && shape == LINEAR_SHAPE_ONE)
        call_one(caller, call);
    else if (caller->subject == LINEAR_OPTIMISTIC)
        while (!try_optimistic(caller, call))
            continue;
    else if (caller->subject == LINEAR_STREAMS)
        call_stream(caller->db, call);
    else if (caller->subject == LINEAR_LISTS)
        call_lists(caller->db, call);
    else if (shape == LINEAR_SHAPE_ONE)
        step_on_field(caller->db, call->steps);
    else if (shape == LINEAR_SHAPE_LOOK)
        find_fields(caller->db, call->steps, 2);
    else
        change_fields(caller->db, call);
    call->returned = now_ns();
}

/** Fills in what a compare-and-set expects: the value this thread saw last. */
static void choose_expected(struct linear_caller *caller, struct linear_call *call) {
    for (unsigned i = 0; i < call->step_count; i++) {
        struct linear_step *step = &call->steps[i];
        step->expected = caller->seen[step->key] == LINEAR_ABSENT ? 1 : caller->seen[step->key];
    }
}

static void remember_seen(struct linear_caller *caller, const struct linear_call *call) {
    for (unsigned i = 0; i < call->step_count; i++) {
        const struct linear_step *step = &call->steps[i];
        int64_t *seen = &caller->seen[step->key];
        if (step->kind == LINEAR_GET || step->kind == LINEAR_ADD)
            *seen = step->outcome == LINEAR_DONE ? step->result : LINEAR_ABSENT;
        else if (step->kind != LINEAR_REMOVE && step->outcome == LINEAR_DONE)
            *seen = step->argument;
    }
}

void linear_caller_call(struct linear_caller *caller, const struct linear_mix *mix, uint64_t number,
                        struct linear_call *call_out) {
    enum linear_shape shape = linear_make_up(&caller->rng, mix, number, call_out);
    call_out->thread = caller->thread;
    choose_expected(caller, call_out);
    call_out->invoked = now_ns();
    if (caller->subject != LINEAR_STRINGS) {
        call_elements(caller, shape, call_out);
        return;
    }
    switch (shape) {
    case LINEAR_SHAPE_ONE:
        call_one(caller, call_out);
        break;
    case LINEAR_SHAPE_OLD:
        call_set(caller, &call_out->steps[1], &call_out->steps[0]);
        break;
    case LINEAR_SHAPE_LOOK:
        call_look(caller, call_out);
        break;
    case LINEAR_SHAPE_BATCH:
        call_batch(caller, call_out); /* takes the times by itself: making the batch is not a part of it */
        break;
    case LINEAR_SHAPE_CHANGE:
        call_change(caller, call_out);
        break;
    }
    if (shape != LINEAR_SHAPE_BATCH)
        call_out->returned = now_ns();
    remember_seen(caller, call_out);
}

void linear_caller_read(struct linear_caller *caller, unsigned key, struct linear_call *call_out) {
    *call_out = (struct linear_call){.thread = caller->thread, .step_count = 1};
    call_out->steps[0] = (struct linear_step){.kind = LINEAR_GET, .key = key};
    call_out->invoked = now_ns();
    if (caller->subject == LINEAR_STRINGS)
        call_get(caller, call_out);
    else
        call_elements(caller, LINEAR_SHAPE_ONE, call_out);
    call_out->returned = now_ns();
    remember_seen(caller, call_out);
}

/* Read views */

static void read_step(struct linear_caller *caller, blitzdb *handle, struct linear_step *step) {
    struct linear_caller inside = {handle, .rng = {rng_next(&caller->rng)}, .subject = caller->subject};
    struct linear_call one;
    linear_caller_read(&inside, step->key, &one);
    *step = one.steps[0];
}

struct scanned_call {
    struct linear_caller *caller;
    struct linear_call *call;
};

static int see_key(void *user, const blitzdb_read_view_entry *entry) {
    const struct scanned_call *scanned = user;
    for (unsigned i = 0; entry->keyspace == 0 && entry->key_size == 1 && i < scanned->call->step_count; i++) {
        struct linear_step *step = &scanned->call->steps[i];
        if (*(const char *)entry->key !=
            (scanned->caller->subject == LINEAR_FIELDS ? 'h' : key_name(step->key)))
            continue;
        expect(step->outcome == LINEAR_REFUSED, "a scan visits a key once");
        if (entry->collection != NULL)
            read_step(scanned->caller, entry->collection, step);
        else
            note_value(step, entry->value, entry->value_size);
    }
    return 0;
}

void linear_caller_read_view(struct linear_caller *caller, const struct linear_mix *mix,
                             struct linear_call *call_out) {
    const bool scans = chance(caller, 8);
    const blitzdb_read_view_options options = {
        sizeof options, .flags = scans && chance(caller, 2) ? BLITZDB_READ_VIEW_ONE_PASS : 0};
    const unsigned first = (unsigned)rng_below(&caller->rng, mix->keys);
    blitzdb_read_view *view;
    uint64_t cursor = 0;
    *call_out = (struct linear_call){.thread = caller->thread, .step_count = mix->has_many ? mix->keys : 1};
    for (unsigned i = 0; i < call_out->step_count; i++)
        call_out->steps[i] = (struct linear_step){LINEAR_GET, LINEAR_REFUSED, .key = (first + i) % mix->keys};
    call_out->invoked = now_ns();
    check(blitzdb_read_view_open(caller->db, &options, &view), "open a read view");
    call_out->returned = now_ns();
    sched_yield();
    for (unsigned i = 0; !scans && i < call_out->step_count; i++)
        read_step(caller, blitzdb_read_view_handle(view, 0), &call_out->steps[i]);
    for (bool has_more = scans; has_more; has_more = cursor != 0) {
        check(blitzdb_read_view_scan(view, &cursor, 200, see_key, &(struct scanned_call){caller, call_out}),
              "scan a read view");
        sched_yield();
    }
    blitzdb_read_view_close(view);
}
