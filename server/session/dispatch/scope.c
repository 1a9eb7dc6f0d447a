#include "session/dispatch/scope.h"

#include "base/decimal.h"
#include "catalog/key_search.h"
#include "session/shared/shared.h"
#include "sharding/router.h"

static void init(struct bzs_scope *scope) {
    scope->keys = scope->few;
    scope->count = 0;
    scope->capacity = sizeof(scope->few) / sizeof(scope->few[0]);
    scope->whole = false;
}

static bool grow(struct bzs_scope *scope) {
    blitzdb_key *keys = malloc(2 * scope->capacity * sizeof(*keys));
    if (keys == NULL)
        return false;
    memcpy(keys, scope->keys, scope->count * sizeof(*keys));
    bzs_scope_deinit(scope);
    scope->keys = keys;
    scope->capacity *= 2;
    return true;
}

static void add_declared(struct bzs_scope *scope, const struct bzs_command *command,
                         const struct bzs_slice *argv, size_t argc, unsigned keyspace) {
    struct bzs_key_range ranges[BZS_KEY_SPECS_MAX];
    bool is_script = (command->traits & BZS_RUNS_SCRIPT) != 0;
    if ((command->flags & (BZS_WRITE | BZS_READONLY)) == 0 &&
        (command->traits & (BZS_RUNS_SCRIPT | BZS_MORE_KEYS)) == 0)
        return;
    size_t count = bzs_keys_find(command, argv, argc, ranges);
    scope->whole |= !is_script && (count == 0 || (command->traits & BZS_MORE_KEYS) != 0);
    for (size_t i = 0; i < count; i++)
        for (size_t key = ranges[i].first; key <= ranges[i].last; key += ranges[i].step)
            if (scope->count < scope->capacity || grow(scope))
                scope->keys[scope->count++] = (blitzdb_key){argv[key].data, argv[key].size, keyspace};
            else
                scope->whole = true;
}

static inline void add(struct bzs_scope *scope, const struct bzs_command *command,
                       const struct bzs_slice *argv, size_t argc, unsigned keyspace) {
    if (command->has_one_key && scope->count < scope->capacity)
        scope->keys[scope->count++] = (blitzdb_key){argv[1].data, argv[1].size, keyspace};
    else
        add_declared(scope, command, argv, argc, keyspace);
}

void bzs_scope_of_call(struct bzs_scope *scope, const struct bzs_call *call) {
    init(scope);
    add(scope, call->command, call->argv, call->argc, call->session->keyspace);
}

/** Returns the keyspace that is selected after a queued SELECT. An invalid SELECT changes nothing. */
static unsigned select_keyspace(const struct bzs_queued *queued, unsigned keyspace, int64_t databases) {
    int64_t number;
    bool is_valid =
        queued->argc == 2 && bzs_parse_integer(queued->argv[1], &number) && number >= 0 && number < databases;
    return is_valid ? (unsigned)number : keyspace;
}

void bzs_scope_of_queue(struct bzs_scope *scope, const struct bzs_multi *multi,
                        const struct bzs_session *session) {
    const struct bzs_server *server = session->worker->server;
    const int64_t databases = bzs_router_is_sharded(server->cluster) ? 1 : server->config->databases;
    unsigned keyspace = session->keyspace;
    init(scope);
    for (size_t i = 0; i < multi->command_count; i++) {
        const struct bzs_queued *queued = multi->commands[i];
        add(scope, queued->command, queued->argv, queued->argc, keyspace);
        if ((queued->command->traits & BZS_SELECTS) != 0)
            keyspace = select_keyspace(queued, keyspace, databases);
    }
}

blitzdb_section_options bzs_scope_options(const struct bzs_scope *scope, const struct bzs_multi *multi) {
    blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    options.keys = scope->keys;
    options.key_count = scope->whole ? 0 : scope->count;
    options.whole = scope->whole;
    if (multi == NULL)
        return options;
    options.watches = multi->watches;
    options.watch_count = multi->watch_count;
    options.kind = (multi->flags & BZS_DENYOOM) != 0 ? BLITZDB_SECTION_GROWS
                   : multi->may_write                ? BLITZDB_SECTION_WRITES
                                                     : BLITZDB_SECTION_READS;
    return options;
}

void bzs_scope_lift_limit(const struct bzs_server *server, const struct bzs_multi *multi,
                          blitzdb_section *section) {
    if ((multi->flags & BZS_DENYOOM) != 0 && server->config->eviction == BLITZDB_EVICTION_NONE)
        blitzdb_section_lift_limit(section);
}

blitzdb_status bzs_scope_run_alone(const struct bzs_call *call, bool grows,
                                   blitzdb_status (*step)(struct bzs_call *call, const void *user),
                                   const void *user) {
    struct bzs_call inside = *call;
    if (call->session->in_exec)
        return step(&inside, user);
    blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    blitzdb_section *section;
    options.whole = 1;
    options.kind = grows ? BLITZDB_SECTION_GROWS : BLITZDB_SECTION_WRITES;
    blitzdb_status status = blitzdb_section_begin(call->db, &options, &section);
    if (status != BLITZDB_OK)
        return status;
    status = blitzdb_section_handle(section, call->session->keyspace, &inside.db);
    if (status == BLITZDB_OK)
        status = step(&inside, user);
    blitzdb_status ended = blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT);
    return status == BLITZDB_OK ? ended : status;
}
