#include "top_sample.h"

#include <ctype.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "bzt_info.h"

void top_sample_init(struct top_sample *sample) {
    *sample = (struct top_sample){.taken_s = NAN};
    for (size_t i = 0; i < TOP_FIELD_COUNT; i++)
        sample->numbers[i] = NAN;
}

void top_sample_deinit(struct top_sample *sample) {
    struct top_command *commands = sample->commands.items;
    for (size_t i = 0; i < sample->commands.count; i++)
        top_spread_deinit(&commands[i].spread);
    top_list_deinit(&sample->commands);
    top_list_deinit(&sample->clients);
    top_list_deinit(&sample->slow);
}

/** Adds an item to one of the sample's lists; NULL, and a mark in the sample: no memory. */
static void *add(struct top_sample *sample, struct top_list *list, size_t item_size) {
    void *item = top_list_add(list, item_size);
    if (item == NULL)
        sample->out_of_memory = true;
    return item;
}

static bool is_text(struct top_slice slice, const char *text) {
    return slice.size == strlen(text) && memcmp(slice.data, text, slice.size) == 0;
}

/** Takes a beginning off a text; false if it begins otherwise. */
static bool cut_prefix(struct top_slice *slice, const char *prefix) {
    size_t size = strlen(prefix);
    if (slice->size < size || memcmp(slice->data, prefix, size) != 0)
        return false;
    slice->data += size;
    slice->size -= size;
    return true;
}

static struct top_command *find_command(const struct top_sample *sample, const char *name) {
    struct top_command *commands = sample->commands.items;
    for (size_t i = 0; i < sample->commands.count; i++)
        if (strcmp(commands[i].name, name) == 0)
            return &commands[i];
    return NULL;
}

const struct top_command *top_sample_command(const struct top_sample *sample, const char *name) {
    return find_command(sample, name);
}

/** The command of this name, which is added if it is not there. */
static struct top_command *command_of(struct top_sample *sample, struct top_slice slice) {
    char name[TOP_NAME_SIZE];
    top_text_copy(slice, name, sizeof(name));
    struct top_command *command = find_command(sample, name);
    if (command != NULL)
        return command;
    command = add(sample, &sample->commands, sizeof(*command));
    if (command != NULL)
        memcpy(command->name, name, sizeof(name));
    return command;
}

/* ---- INFO ---- */

/** `calls=1,usec=2,...` */
static void read_commandstat(struct top_sample *sample, struct top_slice name, struct top_slice rest) {
    struct top_command *command = command_of(sample, name);
    while (command != NULL && rest.size > 0) {
        struct top_slice value = top_text_cut(&rest, ',');
        struct top_slice key = top_text_cut(&value, '=');
        if (is_text(key, "calls"))
            command->calls = top_text_number(value);
        else if (is_text(key, "usec"))
            command->microseconds = top_text_number(value);
        else if (is_text(key, "rejected_calls"))
            command->rejected = top_text_number(value);
        else if (is_text(key, "failed_calls"))
            command->failed = top_text_number(value);
    }
}

/** `longest=count,...` with the longest durations in nanoseconds. */
static void read_histogram(struct top_sample *sample, struct top_slice name, struct top_slice rest) {
    struct top_command *command = command_of(sample, name);
    sample->has_spreads = true;
    while (command != NULL && rest.size > 0) {
        struct top_slice value = top_text_cut(&rest, ',');
        struct top_slice key = top_text_cut(&value, '=');
        if (!top_spread_add(&command->spread, top_text_number(key) / 1000, top_text_number(value)))
            sample->out_of_memory = true;
    }
}

/** `keys=1,expires=2,...` of one database. */
static void read_keys(struct top_sample *sample, struct top_slice rest) {
    while (rest.size > 0) {
        struct top_slice value = top_text_cut(&rest, ',');
        struct top_slice key = top_text_cut(&value, '=');
        if (is_text(key, "keys"))
            sample->numbers[TOP_KEYS] += top_text_number(value);
        else if (is_text(key, "expires"))
            sample->numbers[TOP_KEYS_EXPIRING] += top_text_number(value);
    }
}

static void read_number(struct top_sample *sample, struct top_slice name, struct top_slice value) {
#define TOP_FIELD_TEXT(name, text) text,
    static const char *const names[] = {TOP_FIELDS(TOP_FIELD_TEXT)};
#undef TOP_FIELD_TEXT
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (is_text(name, names[i])) {
            sample->numbers[i] = top_text_number(value);
            return;
        }
    }
}

/** The name that a server calls itself by stands in different fields; Redis's version is in that of all of
 * them. */
static bool read_product(struct top_sample *sample, struct top_slice name, struct top_slice value) {
    static const struct {
        const char *field, *product;
    } products[] = {
        {"redis_version", "Redis "}, {"valkey_version", "Valkey "}, {"blitzdb_version", "BlitzDB "}};
    for (size_t i = 0; i < sizeof(products) / sizeof(products[0]); i++) {
        if (is_text(name, products[i].field)) {
            snprintf(sample->product, sizeof(sample->product), "%s", products[i].product);
            top_text_append(value, sample->product, sizeof(sample->product));
            return true;
        }
    }
    return false;
}

static bool read_text(struct top_sample *sample, struct top_slice name, struct top_slice value) {
    const struct {
        const char *field;
        char *text;
        size_t size;
    } texts[] = {
        {"run_id", sample->run_id, sizeof(sample->run_id)},
        {"maxmemory_policy", sample->policy, sizeof(sample->policy)},
        {"aof_last_write_status", sample->log_status, sizeof(sample->log_status)},
        {"rdb_last_bgsave_status", sample->save_status, sizeof(sample->save_status)},
    };
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        if (is_text(name, texts[i].field)) {
            top_text_copy(value, texts[i].text, texts[i].size);
            return true;
        }
    }
    return false;
}

static void read_line(struct top_sample *sample, const struct bzt_info_line *line) {
    struct top_slice name = {line->name, line->name_size};
    struct top_slice value = {line->value, line->value_size};
    if (cut_prefix(&name, "cmdstat_"))
        read_commandstat(sample, name, value);
    else if (cut_prefix(&name, "blitzdb_histogram_ns_"))
        read_histogram(sample, name, value);
    else if (name.size > 2 && isdigit((unsigned char)name.data[2]) && cut_prefix(&name, "db"))
        read_keys(sample, value);
    else if (!read_product(sample, name, value) && !read_text(sample, name, value))
        read_number(sample, name, value);
}

bool top_sample_read_info(struct top_sample *sample, const struct bzt_reply *reply) {
    if (reply->type != BZT_BULK && reply->type != BZT_VERBATIM)
        return false;
    const char *rest = reply->text;
    struct bzt_info_line line;
    sample->numbers[TOP_KEYS] = sample->numbers[TOP_KEYS_EXPIRING] = 0;
    while (bzt_info_next(&rest, &line))
        read_line(sample, &line);
    return true;
}

/* ---- LATENCY HISTOGRAM ---- */

/** Steps of microseconds and how many calls took that long or shorter. */
static void read_steps(struct top_sample *sample, struct top_command *command,
                       const struct bzt_reply *steps) {
    double before = 0;
    for (size_t i = 0; i + 1 < steps->count; i += 2) {
        int64_t longest_us, below;
        if (!bzt_reply_number(&steps->elements[i], &longest_us) ||
            !bzt_reply_number(&steps->elements[i + 1], &below))
            return;
        if (!top_spread_add(&command->spread, (double)longest_us, (double)below - before))
            sample->out_of_memory = true;
        before = (double)below;
    }
}

void top_sample_read_histograms(struct top_sample *sample, const struct bzt_reply *reply) {
    if (sample->has_spreads || !bzt_type_has_elements(reply->type))
        return;
    for (size_t i = 0; i + 1 < reply->count; i += 2) {
        const struct bzt_reply *name = &reply->elements[i];
        if (!bzt_type_has_text(name->type) || !bzt_type_has_elements(reply->elements[i + 1].type))
            continue;
        const struct bzt_reply *steps = bzt_reply_find(&reply->elements[i + 1], "histogram_usec");
        struct top_command *command = command_of(sample, (struct top_slice){name->text, name->size});
        if (command != NULL && steps != NULL && bzt_type_has_elements(steps->type))
            read_steps(sample, command, steps);
    }
}

/* ---- SLOWLOG GET ---- */

static double number_of(const struct bzt_reply *reply) {
    int64_t number;
    return bzt_reply_number(reply, &number) ? (double)number : NAN;
}

static void copy_text(const struct bzt_reply *reply, char *text_out, size_t size) {
    if (bzt_type_has_text(reply->type))
        top_text_copy((struct top_slice){reply->text, reply->size}, text_out, size);
}

/** Clock of the server, or ours if it does not tell. */
static double now_unix_s(const struct top_sample *sample) {
    double server_us = sample->numbers[TOP_SERVER_TIME];
    return isnan(server_us) ? (double)time(NULL) : server_us / 1e6;
}

static void read_arguments(struct top_slow *slow, const struct bzt_reply *arguments) {
    for (size_t i = 0; i < arguments->count; i++) {
        const struct bzt_reply *argument = &arguments->elements[i];
        if (i > 0)
            top_text_append((struct top_slice){" ", 1}, slow->arguments, sizeof(slow->arguments));
        if (bzt_type_has_text(argument->type))
            top_text_append((struct top_slice){argument->text, argument->size}, slow->arguments,
                            sizeof(slow->arguments));
    }
}

void top_sample_read_slowlog(struct top_sample *sample, const struct bzt_reply *reply) {
    enum { ID, TIME, MICROSECONDS, ARGUMENTS, ADDRESS, NAME, PARTS };
    if (reply->type != BZT_ARRAY)
        return;
    sample->has_slow = true;
    for (size_t i = 0; i < reply->count; i++) {
        const struct bzt_reply *entry = &reply->elements[i];
        if (entry->type != BZT_ARRAY || entry->count <= ARGUMENTS ||
            entry->elements[ARGUMENTS].type != BZT_ARRAY)
            continue;
        struct top_slow *slow = add(sample, &sample->slow, sizeof(*slow));
        if (slow == NULL)
            return;
        slow->id = number_of(&entry->elements[ID]);
        slow->age = fmax(now_unix_s(sample) - number_of(&entry->elements[TIME]), 0);
        slow->microseconds = number_of(&entry->elements[MICROSECONDS]);
        read_arguments(slow, &entry->elements[ARGUMENTS]);
        if (entry->count >= PARTS) {
            copy_text(&entry->elements[ADDRESS], slow->address, sizeof(slow->address));
            copy_text(&entry->elements[NAME], slow->name, sizeof(slow->name));
        }
    }
}

/* ---- CLIENT LIST ---- */

static void read_client_field(struct top_client *client, struct top_slice key, struct top_slice value) {
    const struct {
        const char *name;
        double *number;
    } numbers[] = {
        {"id", &client->id},          {"age", &client->age},    {"idle", &client->idle},
        {"db", &client->database},    {"qbuf", &client->input}, {"omem", &client->output},
        {"tot-mem", &client->memory},
    };
    if (is_text(key, "addr"))
        top_text_copy(value, client->address, sizeof(client->address));
    else if (is_text(key, "name"))
        top_text_copy(value, client->name, sizeof(client->name));
    else if (is_text(key, "cmd"))
        top_text_copy(value, client->command, sizeof(client->command));
    else if (is_text(key, "flags"))
        top_text_copy(value, client->flags, sizeof(client->flags));
    else if (is_text(key, "sub") || is_text(key, "psub") || is_text(key, "ssub"))
        client->channels += top_text_number(value);
    for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
        if (is_text(key, numbers[i].name))
            *numbers[i].number = top_text_number(value);
}

void top_sample_read_clients(struct top_sample *sample, const struct bzt_reply *reply) {
    if (reply->type != BZT_BULK && reply->type != BZT_VERBATIM)
        return;
    struct top_slice rest = {reply->text, reply->size};
    sample->has_clients = true;
    while (rest.size > 0) {
        struct top_slice line = top_text_cut(&rest, '\n');
        struct top_client *client = line.size > 0 ? add(sample, &sample->clients, sizeof(*client)) : NULL;
        if (client == NULL)
            continue;
        client->id = client->age = client->idle = client->database = NAN;
        client->input = client->output = client->memory = NAN;
        while (line.size > 0) {
            struct top_slice value = top_text_cut(&line, ' ');
            struct top_slice key = top_text_cut(&value, '=');
            read_client_field(client, key, value);
        }
    }
}
