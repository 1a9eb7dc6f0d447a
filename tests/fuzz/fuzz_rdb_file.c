/* Any bytes are read as a dump.rdb or are refused. Each returned entry is well formed, skipping values ends
 * at the same place as reading them, and no file is accepted without its last byte.
 */
#include <stdlib.h>

#include "rdb_source.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/** Ends the run: a property does not hold. */
static void require(int holds) {
    if (!holds)
        abort();
}

/** Returns the offset at which the RDB ends, or 0 if it is refused. */
static size_t read_all(const uint8_t *data, size_t size, const char *pattern, uint64_t *records_out) {
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    struct bzx_tally tally = {0};
    struct bzx_file_in in;
    struct bzx_rdb_reader reader = {.in = &in, .tally = &tally, .choice = {-1, pattern}};
    struct bzx_entry entry;
    enum bzx_step step = BZX_STEP_FAILED;
    bzx_file_in_memory(&in, data, size);
    if (bzx_rdb_reader_begin(&reader, &failure))
        while ((step = bzx_rdb_reader_next(&reader, &entry, &failure)) == BZX_STEP_ENTRY)
            require(bzx_entry_measure(&entry).is_valid && entry.expire_at_ms >= 0);
    require(failure.exit == (step == BZX_STEP_END ? BZX_EXIT_OK : BZX_EXIT_DAMAGED));
    *records_out = reader.records;
    bzx_rdb_reader_deinit(&reader);
    return (size_t)in.offset;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    uint64_t read = 0, passed = 0;
    size_t end = read_all(data, size, NULL, &read);
    require(end <= size && read_all(data, size, "none", &passed) == end && passed == read);
    require(end == 0 || read_all(data, end - 1, NULL, &read) == 0);
    return 0;
}
