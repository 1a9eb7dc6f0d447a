/* Attachments: what leaves them alone, and what they outlive. */
#include <errno.h>
#include <stdio.h>

#include "store/apply.h"
#include "write/core.h"

#include "db_fixture.h"

TestSuite(db_attachment, .init = fixture_open, .fini = fixture_close);

static blitzdb_status attach(blitzdb *handle, const char *name, const char *text) {
    return blitzdb_attachment_set(handle, name, text, strlen(text));
}

static bool holds(blitzdb *handle, const char *name, const char *text) {
    void *value = NULL;
    size_t size = 0;
    if (blitzdb_attachment_get(handle, name, &value, &size) == BLITZDB_NOT_FOUND)
        return text == NULL;
    bool is_equal = text != NULL && size == strlen(text) && strcmp(value, text) == 0;
    blitzdb_free(handle, value);
    return is_equal;
}

static blitzdb *open_on(struct mem_env *env, const char *dir) {
    blitzdb_options options = fixture_options();
    blitzdb *opened = NULL;
    options.env = mem_env_table(env);
    cr_assert_eq(blitzdb_open(dir, &options, &opened), BLITZDB_OK);
    return opened;
}

static blitzdb *begin(uint32_t whole, blitzdb_section **section_out) {
    blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    blitzdb *handle = NULL;
    options.keys = &(blitzdb_key){"k", 1, 0};
    options.key_count = 1;
    options.whole = whole;
    cr_assert_eq(blitzdb_section_begin_optimistic(db, &options, section_out), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_handle(*section_out, 0, &handle), BLITZDB_OK);
    return handle;
}

/* Bad arguments are refused, and to remove what is not there writes nothing. */
Test(db_attachment, arguments) {
    size_t size;
    cr_assert_eq(attach(db, NULL, "x"), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_attachment_set(db, "a", NULL, 1), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_attachment_set(db, "a", "", BLITZDB_SIZE_MAX + 1), BLITZDB_TOO_LARGE);
    cr_assert_eq(blitzdb_attachment_get(db, "a", NULL, &size), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_attachment_set(db, "a", NULL, 0), BLITZDB_OK);
    cr_assert_eq(blitzdb_log_position(db), 0);
}

/* Past a flush and the memory limit, they come back from snapshot and log, a backup and a salvage. */
Test(db_attachment, in_every_copy) {
    static const char *const dirs[] = {"backup", "saved", "db"};
    blitzdb_check_options options = BLITZDB_CHECK_OPTIONS_INIT;
    options.env = mem_env_table(disk);
    cr_assert_eq(blitzdb_set_memory_limit(db, 1, BLITZDB_EVICTION_ALLKEYS_RANDOM), BLITZDB_OK);
    cr_assert_eq(attach(db, "removed", "1"), BLITZDB_OK);
    cr_assert_eq(attach(db, "replaced", "2"), BLITZDB_OK);
    cr_assert_eq(attach(db, "kept", "3"), BLITZDB_OK);
    cr_assert_eq(blitzdb_snapshot(db, NULL), BLITZDB_OK);
    cr_assert_eq(attach(db, "removed", ""), BLITZDB_OK);
    cr_assert_eq(attach(db, "replaced", "four"), BLITZDB_OK);
    cr_assert_eq(count_keys(db), 0);
    cr_assert_eq(blitzdb_flush_all(db), BLITZDB_OK);

    cr_assert_eq(blitzdb_snapshot_to(db, "backup", NULL), BLITZDB_OK);
    cr_assert_eq(blitzdb_close(db), BLITZDB_OK);
    db = NULL;
    cr_assert_eq(blitzdb_verify("db", &options, NULL), BLITZDB_OK);
    cr_assert_eq(blitzdb_salvage("db", "saved", &options, NULL), BLITZDB_OK);

    for (size_t i = 0; i < 3; i++) {
        blitzdb *copy = open_on(disk, dirs[i]);
        cr_assert(holds(copy, "removed", NULL) && holds(copy, "replaced", "four") &&
                  holds(copy, "kept", "3"));
        cr_assert_eq(blitzdb_close(copy), BLITZDB_OK);
    }
}

/* Any section reads them. Only a whole one writes, and cannot be taken back then. */
Test(db_attachment, in_sections) {
    blitzdb_section *section;
    cr_assert_eq(attach(begin(1, &section), "a", "1"), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_rollback(section), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_section_end(section, 0), BLITZDB_OK);

    blitzdb *handle = begin(0, &section);
    cr_assert_eq(attach(handle, "a", "2"), BLITZDB_INVALID);
    cr_assert(holds(handle, "a", "1"));
    cr_assert_eq(blitzdb_section_pause(section), BLITZDB_OK);
    cr_assert(holds(handle, "a", "1"));
    cr_assert_eq(blitzdb_section_rollback(section), BLITZDB_OK);
}

static void check_images(void *is_acknowledged, enum mem_env_call call, const char *path) {
    (void)call;
    for (enum mem_env_damage damage = 0; damage < MEM_DAMAGE_RANDOM; damage++)
        for (uint64_t i = 0; i < mem_env_crash_count(disk, damage) && i < 4; i++) {
            struct mem_env *image = mem_env_crash(disk, damage, i);
            blitzdb *found = open_on(image, "db");
            bool has_key = exists_text(found, "k") == BLITZDB_OK;
            cr_assert(has_key || !*(bool *)is_acknowledged, "%s", path);
            cr_assert(holds(found, "a", has_key ? "new" : NULL), "%s", path);
            cr_assert_eq(blitzdb_close(found), BLITZDB_OK);
            mem_env_destroy(image);
        }
}

/* Wherever the power fails, one is there together with the key of its section. */
Test(db_attachment, power_loss) {
    blitzdb_section *section;
    bool is_acknowledged = false;
    mem_env_before_change(disk, check_images, &is_acknowledged);
    blitzdb *handle = begin(1, &section);
    cr_assert_eq(set_text(handle, "k", "v"), BLITZDB_OK);
    cr_assert_eq(attach(handle, "a", "new"), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_end(section, BLITZDB_DURABILITY_ALWAYS), BLITZDB_OK);
    is_acknowledged = true;
    cr_assert_eq(blitzdb_snapshot(db, NULL), BLITZDB_OK);
    check_images(&is_acknowledged, MEM_CALL_CLOSE, "at the end");
    mem_env_before_change(disk, NULL, NULL);
}

static void refuse_allocation(uint64_t nth) {
    mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = nth, .error = ENOMEM});
}

/* A set, a get, a snapshot or an open that is refused memory changes nothing. */
Test(db_attachment, refused_allocations) {
    static char large[300000];
    blitzdb_options options = fixture_options();
    void *value;
    size_t size;
    memset(large, 'x', sizeof large - 1);
    cr_assert_eq(attach(db, "a", "old"), BLITZDB_OK);
    for (uint64_t nth = 1; refuse_allocation(nth), attach(db, "a", large) == BLITZDB_NO_MEMORY; nth++)
        cr_assert(holds(db, "a", "old"));
    refuse_allocation(1);
    cr_assert_eq(blitzdb_attachment_get(db, "a", &value, &size), BLITZDB_NO_MEMORY);
    for (uint64_t nth = 1; refuse_allocation(nth), blitzdb_snapshot(db, NULL) == BLITZDB_NO_MEMORY; nth++)
        continue;
    mem_env_disarm(disk);
    cr_assert_eq(blitzdb_close(db), BLITZDB_OK);
    for (uint64_t nth = 1, faults = 1; faults > 0; nth++) {
        uint64_t before = mem_env_calls(disk, MEM_CALL_ANY_MEMORY);
        db = NULL;
        refuse_allocation(nth);
        blitzdb_status status = blitzdb_open("db", &options, &db);
        faults = mem_env_calls(disk, MEM_CALL_ANY_MEMORY) - before >= nth;
        mem_env_disarm(disk);
        cr_assert(status == BLITZDB_NO_MEMORY || holds(db, "a", large));
        cr_assert_eq(blitzdb_close(db), BLITZDB_OK);
    }
    db = NULL;
}

/* Thousands of attachments that are added, replaced and removed in any order agree with a plain array. */
Test(db_attachment, many) {
    enum { COUNT = 2000 };
    static char texts[COUNT][16];
    char name[16];
    uint32_t random = 1;
    for (unsigned i = 0; i < 10 * COUNT; i++) {
        random = random * 1664525 + 1013904223;
        unsigned at = (random >> 8) % COUNT;
        snprintf(name, sizeof(name), "n%u", at);
        snprintf(texts[at], sizeof(texts[at]), "%.0u", random >> 30 == 0 ? 0 : i);
        cr_assert_eq(attach(db, name, texts[at]), BLITZDB_OK);
    }

    cr_assert_eq(blitzdb_snapshot_to(db, "backup", NULL), BLITZDB_OK);
    blitzdb *copy = open_on(disk, "backup");

    for (unsigned at = 0; at < COUNT; at++) {
        const char *text = texts[at][0] != '\0' ? texts[at] : NULL;
        snprintf(name, sizeof(name), "n%u", at);
        cr_assert(holds(db, name, text) && holds(copy, name, text), "%s", name);
    }
    cr_assert_eq(blitzdb_close(copy), BLITZDB_OK);
}

static blitzdb_status attach_tail(size_t offset, const char *text) {
    return blitzdb_attachment_set_tail(db, "a", offset, text, strlen(text));
}

/* A tail is logged and read without the bytes before it. */
Test(db_attachment, tails) {
    static char large[100000];
    const blitzdb_options options = fixture_options();
    void *tail;
    size_t size;
    memset(large, 'x', sizeof large - 1);
    cr_assert_eq(attach_tail(0, large), BLITZDB_OK);
    const uint64_t position = blitzdb_log_position(db);
    cr_assert_eq(attach_tail(sizeof large - 2, "yz"), BLITZDB_OK);
    cr_assert_lt(blitzdb_log_position(db) - position, 64);

    fixture_reopen(&options);
    cr_assert_eq(blitzdb_attachment_get_tail(db, "a", sizeof large - 3, &tail, &size), BLITZDB_OK);
    cr_assert(size == 3 && strcmp(tail, "xyz") == 0);
    blitzdb_free(db, tail);
    cr_assert_eq(blitzdb_attachment_get_tail(db, "a", sizeof large + 1, &tail, &size), BLITZDB_OUT_OF_RANGE);
    cr_assert_eq(blitzdb_attachment_set_tail(db, "a", 2, NULL, 0), BLITZDB_OK);
    cr_assert(holds(db, "a", "xx"));
}

/* A tail that is refused changes nothing. */
Test(db_attachment, refused_tails) {
    cr_assert_eq(attach_tail(1, "x"), BLITZDB_OUT_OF_RANGE);
    cr_assert_eq(attach(db, "a", "old"), BLITZDB_OK);
    cr_assert_eq(attach_tail(4, "x"), BLITZDB_OUT_OF_RANGE);
    cr_assert_eq(attach_tail(SIZE_MAX, "x"), BLITZDB_OUT_OF_RANGE);
    refuse_allocation(1);
    cr_assert_eq(attach_tail(3, "er"), BLITZDB_NO_MEMORY);
    mem_env_disarm(disk);
    cr_assert_eq(blitzdb_format_limit(db, 4), BLITZDB_OK);
    cr_assert_eq(attach_tail(3, "er"), BLITZDB_FORMAT_LIMIT);
    cr_assert(holds(db, "a", "old"));
}

/* A replay gives the same attachment, whichever of its records the snapshot has already seen. */
Test(db_attachment, tails_over_a_later_state) {
    static const struct bzd_record records[] = {
        {BZD_RECORD_ATTACH_TAIL, .key = {"a", 1}, .value = {"defg", 4}, .number = 3},
        {BZD_RECORD_ATTACH_TAIL, .key = {"a", 1}, .value = {"G", 1}, .number = 6},
        {BZD_RECORD_ATTACH_TAIL, .key = {"a", 1}, .value = {"E", 1}, .number = 4},
        {BZD_RECORD_ATTACH_TAIL, .key = {"a", 1}, .value = {"B", 1}, .number = 1},
        {BZD_RECORD_ATTACH_TAIL, .key = {"a", 1}, .value = {"CDEFGH", 6}, .number = 2},
    };
    static const char *const states[] = {"abc", "abcdefg", "abcdefG", "abcdE", "aB", "aBCDEFGH"};
    for (size_t count = 1; count <= 5; count++)
        for (size_t seen = 0; seen <= count; seen++) {
            cr_assert_eq(attach(db, "a", states[seen]), BLITZDB_OK);
            for (size_t i = 0; i < count; i++)
                cr_assert_eq(bzd_store_apply(&db->core->store, &records[i]), BLITZDB_OK);
            cr_assert(holds(db, "a", states[count]), "%zu of %zu", seen, count);
        }
}
