/*
 * A stand-in for the JSON module of Redis, which no package provides. It registers the same type and stores
 * the bytes of a document without looking at them, so Redis itself does the framing in RDB and in
 * replication.
 *
 *     --loadmodule libjson_module.so [VERSION]
 *
 * JSON.SET stores its last argument, and JSON.GET returns it. JSON.TYPE exists, and JSON.NUMINCRBY is only
 * replicated. The module loads only the version of the encoding that it writes, which is 3 by default.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

typedef int (*command_fn)(void *context, void **argv, int argc);

struct methods {
    uint64_t version;
    void *(*load)(void *io, int version);
    void (*save)(void *io, void *value);
    void *rewrite, *memory_usage, *digest;
    void (*free)(void *value);
};

/* The functions of Redis's module interface. Their names have the prefix `RedisModule_`. */
static struct {
    void (*SetModuleAttribs)(void *context, const char *name, int version, int api);
    int (*CreateCommand)(void *context, const char *name, command_fn run, const char *flags, int, int, int);
    void *(*CreateDataType)(void *context, const char *name, int version, struct methods *methods);
    void *(*OpenKey)(void *context, void *name, int mode);
    void (*CloseKey)(void *key);
    int (*ModuleTypeSetValue)(void *key, void *type, void *value);
    void *(*ModuleTypeGetValue)(void *key);
    void *(*CreateStringFromString)(void *context, const void *string);
    void (*FreeString)(void *context, void *string);
    const char *(*StringPtrLen)(const void *string, size_t *size);
    void *(*LoadString)(void *io);
    void (*SaveString)(void *io, void *string);
    int (*ReplicateVerbatim)(void *context);
    int (*ReplyWithSimpleString)(void *context, const char *text);
    int (*ReplyWithString)(void *context, void *string);
} redis;

enum { READ = 1, WRITE = 2 };

static void *type;
static int written_version = 3;

static void *load(void *io, int version) {
    return version == written_version ? redis.LoadString(io) : NULL;
}

static void release(void *value) {
    redis.FreeString(NULL, value);
}

static int acknowledge(void *context, void **argv, int argc) {
    (void)argv;
    if (argc > 2)
        redis.ReplicateVerbatim(context);
    return redis.ReplyWithSimpleString(context, "OK");
}

static int set(void *context, void **argv, int argc) {
    void *key = redis.OpenKey(context, argv[1], READ | WRITE);
    redis.ModuleTypeSetValue(key, type, redis.CreateStringFromString(NULL, argv[argc - 1]));
    redis.CloseKey(key);
    return acknowledge(context, argv, argc);
}

static int get(void *context, void **argv, int argc) {
    void *key = redis.OpenKey(context, argv[argc - 1], READ), *value = redis.ModuleTypeGetValue(key);
    redis.CloseKey(key);
    return value != NULL ? redis.ReplyWithString(context, value)
                         : redis.ReplyWithSimpleString(context, "none");
}

#define LOOK_UP(name) look_up("RedisModule_" #name, &redis.name)

__attribute__((visibility("default"))) int RedisModule_OnLoad(void *context, void **argv, int argc);

int RedisModule_OnLoad(void *context, void **argv, int argc) {
    int (*look_up)(const char *name, void *function_out);
    memcpy(&look_up, context, sizeof look_up); /* It is the first member of the context. */
    if (LOOK_UP(SetModuleAttribs) | LOOK_UP(CreateCommand) | LOOK_UP(CreateDataType) | LOOK_UP(OpenKey) |
        LOOK_UP(CloseKey) | LOOK_UP(ModuleTypeSetValue) | LOOK_UP(ModuleTypeGetValue) |
        LOOK_UP(CreateStringFromString) | LOOK_UP(FreeString) | LOOK_UP(StringPtrLen) | LOOK_UP(LoadString) |
        LOOK_UP(SaveString) | LOOK_UP(ReplicateVerbatim) | LOOK_UP(ReplyWithSimpleString) |
        LOOK_UP(ReplyWithString))
        return 1;
    if (argc > 0)
        written_version = *redis.StringPtrLen(argv[0], NULL) - '0';
    redis.SetModuleAttribs(context, "ReJSON", 1, 1);
    struct methods methods = {1, load, redis.SaveString, .free = release};
    type = redis.CreateDataType(context, "ReJSON-RL", written_version, &methods);
    return (type == NULL) | redis.CreateCommand(context, "json.set", set, "write", 1, 1, 1) |
           redis.CreateCommand(context, "json.get", get, "readonly", 1, 1, 1) |
           redis.CreateCommand(context, "json.type", acknowledge, "readonly", 1, 1, 1) |
           redis.CreateCommand(context, "json.numincrby", acknowledge, "write", 1, 1, 1);
}
