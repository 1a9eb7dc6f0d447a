/* The pure parts of blitzdb-cli's transfer: texts, lists of files, states, progress, what is counted. */
#include <criterion/criterion.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "aof_files.h"
#include "aof_reader.h"
#include "file_out.h"
#include "json_source.h"
#include "manifest_text.h"
#include "put_mode.h"
#include "refuse_allocations.h"
#include "resume_state.h"
#include "server_keyspaces.h"
#include "text_encoding.h"
#include "tmpdir.h"
#include "transfer_options.h"
#include "transfer_progress.h"

/* What is UTF-8 by RFC 3629, and what is not. */
Test(transfer, utf8) {
    static const char *const good[] = {"",
                                       "a",
                                       "\xc2\x80",
                                       "\xdf\xbf",
                                       "\xe0\xa0\x80",
                                       "\xed\x9f\xbf",
                                       "\xee\x80\x80",
                                       "\xf0\x90\x80\x80",
                                       "\xf4\x8f\xbf\xbf"};
    static const char *const bad[] = {"\x80",
                                      "\xc1\xbf",
                                      "\xc2",
                                      "\xe0\x9f\xbf",
                                      "\xed\xa0\x80",
                                      "\xf0\x8f\xbf\xbf",
                                      "\xf4\x90\x80\x80",
                                      "\xf5\x80\x80\x80",
                                      "\xe2\x82",
                                      "\xe2\x28\xa1",
                                      "\xff"};
    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++)
        cr_assert(bzx_is_utf8(good[i], strlen(good[i])), "good %zu", i);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        cr_assert_not(bzx_is_utf8(bad[i], strlen(bad[i])), "bad %zu", i);
}

/* The examples of RFC 4648, there and back; a text stands for its bytes alone. */
Test(transfer, base64) {
    static const char *const pairs[][2] = {{"", ""},
                                           {"f", "Zg=="},
                                           {"fo", "Zm8="},
                                           {"foo", "Zm9v"},
                                           {"foob", "Zm9vYg=="},
                                           {"fooba", "Zm9vYmE="},
                                           {"foobar", "Zm9vYmFy"}};
    static const char *const wrong[] = {
        "Z", "Zg=", "Zg", "Zh==", "Zm9=", "Z===", "====", "Zg==Zg==", "Zm 9", "Zm9\n"};
    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        struct bzx_byte_buffer text = {NULL, 0, 0};
        size_t size = 99;
        cr_assert(bzx_base64_encode(&text, pairs[i][0], strlen(pairs[i][0])));
        cr_assert_eq(text.size, strlen(pairs[i][1]));
        cr_assert_eq(memcmp(text.data, pairs[i][1], text.size), 0);
        cr_assert(bzx_base64_decode(text.data, text.size, &size));
        cr_assert_eq(size, strlen(pairs[i][0]));
        cr_assert_eq(memcmp(text.data, pairs[i][0], size), 0);
        bzx_byte_buffer_deinit(&text);
    }
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        uint8_t copy[16];
        size_t size = 0;
        memcpy(copy, wrong[i], strlen(wrong[i]));
        cr_assert_not(bzx_base64_decode(copy, strlen(wrong[i]), &size), "%s", wrong[i]);
    }
}

static bool decode(const char *line, struct bzx_entry *entry_out) {
    static uint8_t copy[512];
    char reason[BZX_JSON_REASON_SIZE];
    memcpy(copy, line, strlen(line));
    return bzx_json_entry_decode(copy, strlen(line), NULL, entry_out, reason);
}

/* Members in any order, blanks, escapes, base64; what is left out has its default. */
Test(transfer, json_lines) {
    struct bzx_entry entry;
    cr_assert(decode(" { \"value\" : \"\\u00e9\\ud83d\\ude00\\n\" , \"key_base64\":\"/wA=\",\"keyspace\":15, "
                     "\"expire_at_ms\":1900000000000 } ",
                     &entry));
    cr_assert_eq(entry.keyspace, 15);
    cr_assert_eq(entry.expire_at_ms, 1900000000000);
    cr_assert(entry.key_size == 2 && memcmp(entry.key, "\xff\0", 2) == 0);
    cr_assert(entry.value_size == 7 && memcmp(entry.value, "\xc3\xa9\xf0\x9f\x98\x80\n", 7) == 0);
    cr_assert(decode("{\"key\":\"\",\"value\":\"\"}", &entry));
    cr_assert(entry.keyspace == 0 && entry.expire_at_ms == 0 && entry.key_size == 0 && entry.value_size == 0);
}

/*
 * Accepts the lines that table-based programs write: a byte order mark, numbers with a fraction or as
 * strings, and null for absent members.
 */
Test(transfer, json_lines_of_tables) {
    static const char *const times[] = {"4000000000000",       "4000000000000.0",   "4e12",    "4.0E+12",
                                        "4000000000000000e-3", "\"4000000000000\"", "40.00e11"};
    static const char *const wrong[] = {"4e99", "4e",   "4.",  ".4", "4e-1", "1e19",
                                        "\"4",  "\"\"", "nul", "04", "4.5e0"};
    struct bzx_entry entry;
    char line[160];
    for (size_t i = 0; i < sizeof times / sizeof times[0]; i++) {
        (void)snprintf(line, sizeof line,
                       "\xEF\xBB\xBF{\"keyspace\":2.0,\"key\":\"a\",\"value\":\"b\",\"expire_at_ms\":%s}",
                       times[i]);
        cr_assert(decode(line, &entry), "%s", times[i]);
        cr_assert(entry.keyspace == 2 && entry.expire_at_ms == 4000000000000, "%s", times[i]);
    }
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        (void)snprintf(line, sizeof line, "{\"key\":\"a\",\"value\":\"b\",\"expire_at_ms\":%s}", wrong[i]);
        cr_assert_not(decode(line, &entry), "%s", wrong[i]);
    }
    cr_assert(decode(
        "{\"keyspace\":null,\"key\":\"a\",\"key_base64\":null,\"value\":null,\"value_base64\":\"Yg==\","
        "\"expire_at_ms\":null}",
        &entry));
    cr_assert(entry.keyspace == 0 && entry.expire_at_ms == 0 && entry.value_size == 1);
}

/* What is wrong is said, and nothing that a terminal would obey. */
Test(transfer, json_lines_reasons) {
    static const char *const pairs[][2] = {
        {"{\"key\":\"k\"}", "there is no \"value\""},
        {"{\"value\":\"k\"}", "there is no \"key\""},
        {"{\"key\":\"k\",\"t\\u001bl\":1}", "unknown member \"t?l\""},
        {"{\"key\":1}", "invalid or repeated \"key\""},
        {"[]", "not one JSON object"},
    };
    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        struct bzx_entry entry;
        uint8_t copy[64];
        char reason[BZX_JSON_REASON_SIZE];
        memcpy(copy, pairs[i][0], strlen(pairs[i][0]));
        cr_assert_not(bzx_json_entry_decode(copy, strlen(pairs[i][0]), NULL, &entry, reason));
        cr_assert_str_eq(reason, pairs[i][1]);
    }
}

/* Anything else is refused. */
Test(transfer, json_lines_refused) {
    static const char *const lines[] = {
        "",
        "{}",
        "null",
        "{\"key\":\"a\"}",
        "{\"value\":\"a\"}",
        "{\"key\":\"a\",\"value\":\"b\"",
        "{\"key\":\"a\",\"value\":\"b\"}x",
        "{\"key\":\"a\",\"value\":\"b\",}",
        "{\"key\":\"a\",\"key_base64\":\"\",\"value\":\"b\"}",
        "{\"key\":\"a\",\"value\":\"b\",\"value\":\"c\"}",
        "{\"key\":\"a\",\"value\":1}",
        "{\"key\":\"a\",\"value\":\"b\",\"ttl\":1}",
        "{\"key\":\"a\",\"value\":\"b\",\"expire_at_ms\":-1}",
        "{\"key\":\"a\",\"value\":\"b\",\"expire_at_ms\":1.5}",
        "{\"key\":\"a\",\"value\":\"b\",\"expire_at_ms\":9223372036854775808}",
        "{\"key\":\"a\",\"value\":\"b\",\"keyspace\":65536}",
        "{\"key\":\"a\",\"value\":\"b\",\"keyspace\":00}",
        "{\"key\":\"\\x\",\"value\":\"b\"}",
        "{\"key\":\"\\u12\",\"value\":\"b\"}",
        "{\"key\":\"\\udc00\",\"value\":\"b\"}",
        "{\"key\":\"\\ud800\\u0041\",\"value\":\"b\"}",
        "{\"key\":\"\x01\",\"value\":\"b\"}",
        "{\"key\":\"\xff\",\"value\":\"b\"}",
        "{\"key_base64\":\"a\",\"value\":\"b\"}",
    };
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        struct bzx_entry entry;
        cr_assert_not(decode(lines[i], &entry), "%s", lines[i]);
    }
}

/* Base first, then the increments by number; history is left alone. */
Test(transfer, aof_manifest) {
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    struct bzx_aof_files files = {NULL, 0};
    char text[] = "# comment\nfile a.2.incr.aof seq 2 type i startoffset 0\nfile a.1.base.aof seq 1 type b\n"
                  "file a.0.incr.aof seq 10 type h\nfile \"a.1.incr.aof\" seq 1 type i";
    cr_assert(bzx_aof_files_parse(&files, "dir/m", text, strlen(text), &failure), "%s", failure.text);
    cr_assert_eq(files.count, 3);
    cr_assert_str_eq(files.paths[0], "dir/a.1.base.aof");
    cr_assert_str_eq(files.paths[1], "dir/a.1.incr.aof");
    cr_assert_str_eq(files.paths[2], "dir/a.2.incr.aof");
    bzx_aof_files_deinit(&files);
}

/* A manifest must be one, and cannot lead out of its folder. */
Test(transfer, aof_manifest_refused) {
    static const char *const texts[] = {"nonsense\n",
                                        "file a seq 0 type b\n",
                                        "file a seq 1 type x\n",
                                        "file ../a seq 1 type b\n",
                                        "file \"a b seq 1 type b\n",
                                        "file a seq 1\n",
                                        "",
                                        "# nothing\n",
                                        "file a seq 1 type h\n"};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        struct bzx_failure failure = {BZX_EXIT_OK, ""};
        struct bzx_aof_files files = {NULL, 0};
        char text[64];
        memcpy(text, texts[i], strlen(texts[i]) + 1);
        cr_assert_not(bzx_aof_files_parse(&files, "dir/m", text, strlen(text), &failure), "%s", text);
        cr_assert_eq(failure.exit, BZX_EXIT_DAMAGED);
        bzx_aof_files_deinit(&files);
    }
}

/* Cut anywhere, a log gives the whole commands before the cut and says whether a piece follows. */
Test(transfer, aof_truncations) {
    static const char log[] =
        "#TS:1628217473\r\n*1\r\n$5\r\nMULTI\r\n*3\r\n$3\r\nSET\r\n$1\r\na\r\n$2\r\n\r\n\r\n";
    static const size_t first_end = 16 + 15, line_end = 16;
    for (size_t size = 0; size < sizeof log; size++) {
        struct bzx_failure failure = {BZX_EXIT_OK, ""};
        struct bzx_file_in in;
        struct bzx_aof_reader reader;
        enum bzx_aof_step step;
        size_t commands = 0;
        bzx_file_in_memory(&in, log, size);
        bzx_aof_reader_begin(&reader, &in);
        while ((step = bzx_aof_reader_next(&reader, &failure)) == BZX_AOF_COMMAND)
            commands++;
        bool is_between = size == 0 || size == line_end || size == first_end || size == sizeof log - 1;
        cr_assert_eq(step, is_between ? BZX_AOF_END : BZX_AOF_TRUNCATED, "%zu", size);
        cr_assert_eq(commands, (size >= first_end) + (size == sizeof log - 1), "%zu", size);
        bzx_aof_reader_deinit(&reader);
    }
}

/* Reads a log of a thousand arguments, and takes bytes through the encodings; "" or why it failed. */
static const char *read_and_encode(const struct bzx_byte_buffer *log, struct bzx_failure *failure) {
    static char value[3000];
    struct bzx_file_in in;
    struct bzx_aof_reader reader;
    struct bzx_byte_buffer text = {NULL, 0, 0};
    bzx_file_in_memory(&in, log->data, log->size);
    bzx_aof_reader_begin(&reader, &in);
    enum bzx_aof_step step = bzx_aof_reader_next(&reader, failure);
    cr_assert_eq(step == BZX_AOF_COMMAND, failure->exit == BZX_EXIT_OK);
    if (!bzx_base64_encode(&text, value, sizeof value) || !bzx_json_string_encode(&text, value, sizeof value))
        (void)bzx_fail_memory(failure);
    bzx_byte_buffer_deinit(&text);
    bzx_aof_reader_deinit(&reader);
    return failure->text;
}

/* Every refused allocation is told, and nothing leaks. */
Test(transfer, no_memory) {
    enum { ARGUMENTS = 1000 };
    struct bzx_byte_buffer log = {NULL, 0, 0};
    const char *said = "no memory";
    int refused = 0;
    cr_assert(bzx_byte_buffer_append_text(&log, "*1000\r\n"));
    for (int i = 0; i < ARGUMENTS; i++)
        cr_assert(bzx_byte_buffer_append_text(&log, "$3\r\nkey\r\n"));
    for (; said[0] != '\0'; refused++) {
        struct bzx_failure failure = {BZX_EXIT_OK, ""};
        allocations_left = refused;
        said = read_and_encode(&log, &failure);
        allocations_left = -1;
        cr_assert(said[0] == '\0' || strcmp(said, "no memory") == 0, "%s", said);
        said = said[0] == '\0' ? "" : "no memory";
    }
    cr_assert_gt(refused, 10);
    bzx_byte_buffer_deinit(&log);
}

/* INFO of a server. */
Test(transfer, server_keyspaces) {
    struct bzx_server_keyspaces *found = malloc(sizeof *found);
    cr_assert_not_null(found);
    bzx_server_keyspaces_parse(found, "# Server\r\nrun_id:0123abcd\r\ndb_size:7\r\n# Keyspace\r\n"
                                      "db0:keys=3,expires=1,avg_ttl=0\r\ndb12:keys=40,expires=0\r\n");
    cr_assert_str_eq(found->run_id, "0123abcd");
    cr_assert_eq(found->count, 2);
    cr_assert(found->list[1].number == 12 && found->list[1].keys == 40 && found->keys == 43);
    bzx_server_keyspaces_parse(found, "");
    cr_assert(found->count == 0 && strcmp(found->run_id, "-") == 0);
    free(found);
}

/* The MANIFEST of docs/file-formats.md. */
Test(transfer, manifest) {
    struct bzx_manifest_text manifest;
    cr_assert(
        bzx_manifest_text_read("blitzdb manifest 1\ndatabase 00112233445566778899aabbccddeeff\nsnapshot "
                               "0000000000000003\nlog 0000000000001000 open\ncrc32c 0a939570\n",
                               &manifest));
    cr_assert_str_eq(manifest.snapshot, "0000000000000003");
    cr_assert_eq(manifest.log_state, BZX_LOG_OPEN);
    cr_assert(bzx_manifest_text_read(
        "blitzdb manifest 1\ndatabase 00112233445566778899aabbccddeeff\nsnapshot none\n"
        "log 0000000000001000 sealed 0000000000002000\ncrc32c 0a939570\n",
        &manifest));
    cr_assert_eq(manifest.log_state, BZX_LOG_SEALED);
    cr_assert_not(bzx_manifest_text_read("blitzdb manifest 2\n", &manifest));
    cr_assert_not(bzx_manifest_text_read("", &manifest));
}

static void write_file(const char *path, const char *text) {
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    struct bzx_file_out out;
    cr_assert(bzx_file_out_open(&out, path, &failure) &&
              bzx_file_out_write(&out, text, strlen(text), &failure) && bzx_file_out_finish(&out, &failure));
    bzx_file_out_close(&out);
}

static void expect_text(const char *path, const char *expected) {
    char text[32] = "";
    FILE *file = fopen(path, "rb");
    cr_assert_not_null(file);
    (void)fread(text, 1, sizeof text - 1, file);
    fclose(file);
    cr_assert_str_eq(text, expected);
}

/* A manifest is read as a whole or not at all. */
Test(transfer, aof_manifest_size) {
    static char text[(1 << 20) + 64];
    static const char begin[] = "file a seq 1 type b\n#", end[] = "\nfile b seq 1 type i\n";
    struct tmpdir dir;
    char path[TMPDIR_PATH_MAX + 16];
    tmpdir_create(&dir);
    tmpdir_join(&dir, "a.manifest", path, sizeof path);
    for (int is_cut = 0; is_cut < 2; is_cut++) {
        struct bzx_failure failure = {BZX_EXIT_OK, ""};
        struct bzx_aof_files files;
        size_t size = is_cut ? sizeof text - 1 : 1000;
        memset(text, 'x', sizeof text);
        memcpy(text, begin, sizeof begin - 1);
        memcpy(text + size - (sizeof end - 1), end, sizeof end);
        write_file(path, text);
        cr_assert_eq(bzx_aof_files_find(&files, path, &failure), !is_cut, "%s", failure.text);
        cr_assert_eq(failure.exit, is_cut ? BZX_EXIT_DAMAGED : BZX_EXIT_OK);
        cr_assert_eq(files.count, is_cut ? 0 : 2);
        bzx_aof_files_deinit(&files);
    }
    tmpdir_remove(&dir);
}

/* Reads two lines of three, and says where it stands. */
static void position_in_lines(const char *path, char position_out[BZX_POSITION_SIZE]) {
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    struct bzx_tally tally = {0};
    struct bzx_entry entry;
    struct bzx_source *source = bzx_json_source_open(path, &tally, &failure);
    cr_assert_not_null(source, "%s", failure.text);
    for (int i = 0; i < 2; i++)
        cr_assert_eq(source->next(source, &entry, &failure), BZX_STEP_ENTRY);
    source->position(source, position_out);
    bzx_source_close(source);
}

/* JSON lines are gone on with only if what was read of them is still the same. */
Test(transfer, json_lines_changed) {
    static const char first[] = "{\"key\":\"a\",\"value\":\"1\"}\n{\"key\":\"b\",\"value\":\"2\"}\n";
    static const struct {
        const char *text;
        const char *key; /* of the entry it goes on with; NULL: it does not */
    } later[] = {
        {first, "b"},
        {"{\"key\":\"a\",\"value\":\"1\"}\n{\"key\":\"c\",\"value\":\"2\"}\n", "c"},
        {"{\"key\":\"x\",\"value\":\"1\"}\n{\"key\":\"b\",\"value\":\"2\"}\n", NULL},
        {"{\"key\":\"a\",\"value\":\"1\"}", NULL},
        {"", NULL},
    };
    struct tmpdir dir;
    char path[TMPDIR_PATH_MAX + 16], where[BZX_POSITION_SIZE];
    tmpdir_create(&dir);
    tmpdir_join(&dir, "lines", path, sizeof path);
    write_file(path, first);
    position_in_lines(path, where);
    for (size_t i = 0; i < sizeof later / sizeof later[0]; i++) {
        struct bzx_failure failure = {BZX_EXIT_OK, ""};
        struct bzx_tally tally = {0};
        struct bzx_entry entry;
        write_file(path, later[i].text);
        struct bzx_source *source = bzx_json_source_open(path, &tally, &failure);
        cr_assert_not_null(source, "%s", failure.text);
        cr_assert_eq(source->seek(source, where, &failure), later[i].key != NULL, "%zu", i);
        cr_assert_eq(failure.exit, later[i].key != NULL ? BZX_EXIT_OK : BZX_EXIT_FAILED);
        if (later[i].key != NULL) {
            cr_assert_eq(source->next(source, &entry, &failure), BZX_STEP_ENTRY);
            cr_assert(entry.key_size == 1 && memcmp(entry.key, later[i].key, 1) == 0, "%zu", i);
        }
        bzx_source_close(source);
    }
    tmpdir_remove(&dir);
}

/* The password of the variable is for the target; the source has a variable of its own. */
Test(transfer, passwords) {
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    struct bzx_options options;
    char name[] = "import", from[] = "--from", url[] = "redis://old:1";
    char *argv[] = {name, from, url};
    const struct bzt_arguments arguments = {3, argv, 1};
    setenv("BLITZDBCLI_AUTH", "of the target", 1);
    cr_assert(bzx_options_read(&options, BZX_OPTION_DOOR | BZX_OPTION_FROM, arguments, &failure));
    cr_assert_str_eq(options.server.password, "of the target");
    cr_assert_null(options.from.password);
    bzx_options_deinit(&options);
    setenv("BLITZDBCLI_FROM_AUTH", "of the source", 1);
    cr_assert(bzx_options_read(&options, BZX_OPTION_DOOR | BZX_OPTION_FROM, arguments, &failure));
    cr_assert_str_eq(options.server.password, "of the target");
    cr_assert_str_eq(options.from.password, "of the source");
    bzx_options_deinit(&options);
}

/* What was saved is loaded; of other work, or with any byte changed, it is refused. */
Test(transfer, resume_state) {
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    struct tmpdir dir;
    char path[TMPDIR_PATH_MAX + 8], text[512];
    struct bzx_resume_state saved = {.from = "here",
                                     .to = "there",
                                     .to_run = "run",
                                     .mode = BZX_PUT_REPLACE,
                                     .position = "lines 7",
                                     .entries = 42};
    struct bzx_resume_state loaded = {.from = "here", .to = "there", .mode = BZX_PUT_REPLACE, .entries = 1};
    saved.left_out = 3;
    saved.put = 39;
    saved.has_ended = true;
    tmpdir_create(&dir);
    tmpdir_join(&dir, "state", path, sizeof path);
    saved.path = loaded.path = path;
    cr_assert(bzx_resume_state_load(&loaded, &failure));
    cr_assert(loaded.entries == 0 && loaded.position[0] == '\0', "there is no file");
    cr_assert(bzx_resume_state_save(&saved, &failure), "%s", failure.text);
    bzx_resume_state_unlock(&saved);
    cr_assert(bzx_resume_state_load(&loaded, &failure), "%s", failure.text);
    bzx_resume_state_unlock(&loaded);
    cr_assert(loaded.entries == 42 && loaded.left_out == 3 && loaded.put == 39 && loaded.has_ended);
    cr_assert_str_eq(loaded.position, "lines 7");
    cr_assert_str_eq(loaded.to_run, "run");
    struct bzx_resume_state other = {.path = path, .from = "here", .to = "elsewhere"};
    cr_assert_not(bzx_resume_state_load(&other, &failure));
    cr_assert_not_null(strstr(failure.text, "belongs to unfinished work from here to there"));
    other = (struct bzx_resume_state){.path = path, .from = "here", .to = "there"};
    failure = (struct bzx_failure){BZX_EXIT_OK, ""};
    cr_assert_not(bzx_resume_state_load(&other, &failure));
    cr_assert_not_null(strstr(failure.text, "another choice of --replace and --skip-existing (replace)"));
    failure = (struct bzx_failure){BZX_EXIT_OK, ""};
    FILE *file = fopen(path, "rb");
    cr_assert_not_null(file);
    size_t size = fread(text, 1, sizeof text - 1, file);
    fclose(file);
    text[size] = '\0';
    for (size_t i = 0; i + 1 < size; i++) {
        struct bzx_failure damage = {BZX_EXIT_OK, ""};
        text[i] ^= 1;
        write_file(path, text);
        cr_assert_not(bzx_resume_state_load(&loaded, &damage), "byte %zu", i);
        cr_assert_eq(damage.exit, BZX_EXIT_DAMAGED, "byte %zu: %s", i, damage.text);
        text[i] ^= 1;
    }
    tmpdir_remove(&dir);
}

/* The amounts; a total that was an estimate and is passed goes. */
Test(transfer, progress) {
    struct bzx_progress progress = {.unit = "keys", .total = 2000, .begun_with = 100};
    char text[PROGRESS_LINE_SIZE];
    bzx_progress_detail(&progress, 500, 2500000, 2, text);
    cr_assert_str_eq(text, "500 of 2000 keys, 2.5 MB, 200 keys/s");
    bzx_progress_detail(&progress, 2001, 0, 0, text);
    cr_assert_str_eq(text, "2001 keys, 0.0 MB, 0 keys/s");
}

/* Kinds are counted by name; when there are too many, the rest is counted together. */
Test(transfer, tally) {
    struct bzx_tally tally = {0};
    char name[32];
    for (int kind = 0; kind < 2 * BZX_TALLY_KINDS; kind++)
        for (int i = 0; i < 2; i++) {
            snprintf(name, sizeof name, "kind %d", kind);
            bzx_tally_skip(&tally, name, 1);
        }
    cr_assert_eq(bzx_tally_skipped(&tally), 4 * BZX_TALLY_KINDS);
    cr_assert_eq(tally.kinds, BZX_TALLY_KINDS);
    cr_assert_eq(tally.skipped[3].count, 2);
    cr_assert_str_eq(tally.skipped[BZX_TALLY_KINDS - 1].name, "others");
}

/* Which targets are taken. */
Test(transfer, put_rule) {
    static const struct {
        struct bzx_put_rule rule;
        uint64_t keys;
        bool is_admitted;
    } cases[] = {
        {{BZX_PUT_INTO_EMPTY, 0, false}, 0, true},     {{BZX_PUT_INTO_EMPTY, 0, false}, 1, false},
        {{BZX_PUT_REPLACE, 0, false}, 1, true},        {{BZX_PUT_SKIP_EXISTING, 0, false}, 1, true},
        {{BZX_PUT_REPLACE, 1, false}, 1, true},        {{BZX_PUT_REPLACE, 1, false}, 0, false},
        {{BZX_PUT_SKIP_EXISTING, 1, false}, 0, false}, {{BZX_PUT_REPLACE, 10, false}, 4, false},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct bzx_failure failure = {BZX_EXIT_OK, ""};
        cr_assert_eq(bzx_put_rule_admits(&cases[i].rule, "x", cases[i].keys, &failure), cases[i].is_admitted,
                     "%zu", i);
    }
}

/* A file that is written has its name when it is finished, not before; what was left by another is taken
 * over. */
Test(transfer, file_out) {
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    struct bzx_file_out out, second;
    struct tmpdir dir;
    char path[TMPDIR_PATH_MAX + 8], temporary[TMPDIR_PATH_MAX + 24];
    tmpdir_create(&dir);
    tmpdir_join(&dir, "file", path, sizeof path);
    tmpdir_join(&dir, "file.blitzdb-tmp", temporary, sizeof temporary);
    FILE *left = fopen(temporary, "wb");
    cr_assert_not_null(left);
    fputs("left by somebody", left);
    fclose(left);
    cr_assert_eq(chmod(temporary, 0600), 0);

    cr_assert(bzx_file_out_open(&out, path, &failure), "%s", failure.text);
    cr_assert_not(bzx_file_out_open(&second, path, &failure));
    cr_assert_not_null(strstr(failure.text, "another process is writing it"));
    bzx_file_out_close(&second);
    failure = (struct bzx_failure){BZX_EXIT_OK, ""};
    cr_assert(bzx_file_out_write(&out, "new", 3, &failure) && bzx_file_out_flush(&out, &failure));
    cr_assert_null(fopen(path, "rb"));
    cr_assert(bzx_file_out_finish(&out, &failure));
    bzx_file_out_close(&out);
    expect_text(path, "new");
    cr_assert_null(fopen(temporary, "rb"));

    cr_assert(bzx_file_out_open(&out, path, &failure));
    bzx_file_out_close(&out);
    cr_assert_null(fopen(temporary, "rb"), "a file that was given up is removed");
    tmpdir_remove(&dir);
}

/* What a link leads to is written, and a file that somebody has open goes on; both names stay what they are.
 */
Test(transfer, file_out_by_another_name) {
    struct tmpdir dir;
    struct stat status;
    char path[TMPDIR_PATH_MAX + 8], link[TMPDIR_PATH_MAX + 8], open_name[32];
    tmpdir_create(&dir);
    tmpdir_join(&dir, "file", path, sizeof path);
    tmpdir_join(&dir, "link", link, sizeof link);
    write_file(path, "old");
    cr_assert_eq(symlink("file", link), 0);
    write_file(link, "new");
    cr_assert(lstat(link, &status) == 0 && S_ISLNK(status.st_mode));
    expect_text(path, "new");

    int fd = open(path, O_WRONLY | O_APPEND);
    cr_assert_geq(fd, 0);
    snprintf(open_name, sizeof open_name, "/dev/fd/%d", fd);
    write_file(open_name, " and more");
    close(fd);
    expect_text(path, "new and more");
    tmpdir_remove(&dir);
}

/* A file of the other name that no killed run has left is not touched, and nobody waits for a FIFO. */
Test(transfer, file_out_in_the_way, .timeout = 20) {
    struct tmpdir dir;
    struct stat status;
    char path[TMPDIR_PATH_MAX + 8], temporary[TMPDIR_PATH_MAX + 24];
    tmpdir_create(&dir);
    tmpdir_join(&dir, "file", path, sizeof path);
    tmpdir_join(&dir, "file.blitzdb-tmp", temporary, sizeof temporary);
    for (int is_fifo = 0; is_fifo < 2; is_fifo++) {
        struct bzx_failure failure = {BZX_EXIT_OK, ""};
        struct bzx_file_out out;
        if (is_fifo)
            cr_assert_eq(mkfifo(temporary, 0600), 0);
        else {
            write_file(temporary, "somebody's");
            cr_assert_eq(chmod(temporary, 0644), 0);
        }
        cr_assert_not(bzx_file_out_open(&out, path, &failure));
        cr_assert_eq(failure.exit, BZX_EXIT_FAILED);
        bzx_file_out_close(&out);
        cr_assert_eq(stat(temporary, &status), 0, "it is still there");
        cr_assert(is_fifo || status.st_size == 10);
        cr_assert_eq(remove(temporary), 0);
    }
    tmpdir_remove(&dir);
}
