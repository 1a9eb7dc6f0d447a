#include <blitzdb/blitzdb.h>
#include <blitzdb/status.h>

#include <string.h>

#define STATUS_NUMBER(name, number, text) number,
#define STATUS_STRINGS(name, number, text) #name "\0" text "\0"

static const int8_t status_numbers[] = {BLITZDB_STATUS_LIST(STATUS_NUMBER)};
/** The name and the text of each status, in the order of `status_numbers`. */
static const char status_strings[] = BLITZDB_STATUS_LIST(STATUS_STRINGS) "UNKNOWN\0unknown status";

static const char *string_after(const char *string) {
    return string + strlen(string) + 1;
}

const char *blitzdb_status_name(blitzdb_status status) {
    const char *name = status_strings;
    for (size_t i = 0; i < sizeof status_numbers && status_numbers[i] != status; i++)
        name = string_after(string_after(name));
    return name;
}

const char *blitzdb_status_text(blitzdb_status status) {
    return string_after(blitzdb_status_name(status));
}

const char *blitzdb_version(void) {
    return BLITZDB_VERSION_TEXT;
}

uint32_t blitzdb_version_number(void) {
    return BLITZDB_VERSION_NUMBER;
}
