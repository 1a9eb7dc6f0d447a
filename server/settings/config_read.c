#include <ctype.h>
#include <errno.h>
#include <glob.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "base/line_reader.h"
#include "settings/config_place.h"

/* A file that includes itself, or a pattern that fits half the disk, ends here. */
enum { INCLUDE_DEPTH_MAX = 8, FILES_MAX = 64, FILE_SIZE_MAX = 16 * 1024 * 1024 };

bool bzs_config_refuse(const struct bzs_config_place *place, const char *format, ...) {
    char *text = place->error->text;
    size_t room = sizeof(place->error->text);
    int used = place->source == NULL ? 0
               : place->line > 0     ? snprintf(text, room, "%s:%zu: ", place->source, place->line)
                                     : snprintf(text, room, "%s: ", place->source);
    if (used >= 0 && (size_t)used < room) {
        va_list arguments;
        va_start(arguments, format);
        vsnprintf(text + used, room - (size_t)used, format, arguments);
        va_end(arguments);
    }
    return false;
}

void bzs_config_warn(struct bzs_config *config, const char *format, ...) {
    size_t used = strlen(config->warnings);
    if (used + 2 >= sizeof(config->warnings))
        return;
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(config->warnings + used, sizeof(config->warnings) - used - 1, format, arguments);
    va_end(arguments);
    memcpy(config->warnings + strlen(config->warnings), "\n", sizeof("\n"));
}

bool bzs_config_goes_on(const struct bzs_config_place *place) {
    struct bzs_config_error *error = place->error;
    if (error->all_to == NULL)
        return false;
    fprintf(error->all_to, "%s\n", error->text);
    error->count++;
    return true;
}

/** The name or pattern of an `include`, beginning at the folder of the file it stands in; the folder's own
 * name is no pattern. False: it is too long. */
static bool resolve(const char *source, const char *pattern, bool has_wildcards, char *out, size_t size) {
    const char *slash = strrchr(source, '/');
    const char *end = pattern[0] != '/' && slash != NULL ? slash + 1 : source;
    size_t used = 0;
    for (const char *c = source; c < end && used + 2 < size; c++) {
        if (has_wildcards && strchr("*?[\\", *c) != NULL)
            out[used++] = '\\';
        out[used++] = *c;
    }
    return (size_t)snprintf(out + used, size - used, "%s", pattern) < size - used;
}

static bool matches_a_file(const char *path, bool has_wildcards) {
    glob_t found = {0};
    struct stat status;
    bool matches = has_wildcards ? glob(path, 0, NULL, &found) != GLOB_NOMATCH : stat(path, &status) == 0;
    globfree(&found);
    return matches;
}

/** Replaces a path that matches nothing by the same pattern inside `dir`, where Redis looks, if that matches.
 */
static void fall_back_to_dir(const struct bzs_config *config, const char *pattern, bool has_wildcards,
                             char path[BZS_CONFIG_VALUE_SIZE]) {
    char sibling[BZS_CONFIG_VALUE_SIZE], inside[BZS_CONFIG_VALUE_SIZE];
    if (bzs_config_path_in_dir(config, ".", sibling) && !matches_a_file(path, has_wildcards) &&
        resolve(sibling, pattern, has_wildcards, inside, sizeof(inside)) &&
        matches_a_file(inside, has_wildcards))
        memcpy(path, inside, strlen(inside) + 1);
}

/** Reads the files that fit a pattern, in alphabetical order. A name without wildcards has to be there. */
static bool include(struct bzs_config *config, const struct bzs_config_place *place, const char *pattern) {
    char path[BZS_CONFIG_VALUE_SIZE];
    glob_t found = {0};
    if (place->depth == INCLUDE_DEPTH_MAX)
        return bzs_config_refuse(place, "'include' within 'include', %d deep", INCLUDE_DEPTH_MAX);
    bool has_wildcards = strpbrk(pattern, "*?[") != NULL;
    if (!resolve(place->source, pattern, has_wildcards, path, sizeof(path)))
        return bzs_config_refuse(place, "'include %s' is too long", pattern);
    fall_back_to_dir(config, pattern, has_wildcards, path);
    int result = has_wildcards ? glob(path, 0, NULL, &found) : GLOB_NOMATCH;
    bool done = result == 0 || result == GLOB_NOMATCH;
    if (!done)
        bzs_config_refuse(place, "'include %s' cannot be looked up", pattern);
    else if (!has_wildcards)
        done = bzs_config_read_file(config, path, place);
    for (size_t i = 0; done && i < found.gl_pathc; i++)
        done = bzs_config_read_file(config, found.gl_pathv[i], place);
    globfree(&found);
    return done;
}

static char *lower_copy(const char *text) {
    char *copy = strdup(text);
    for (char *c = copy; c != NULL && *c != '\0'; c++)
        *c = (char)tolower((unsigned char)*c);
    return copy;
}

/** Whether there is such a command, the table of commands says later. */
static bool rename_command(struct bzs_config *config, const struct bzs_config_place *place,
                           const struct bzs_config_line *line) {
    if (line->count != 3)
        return bzs_config_refuse(place, "'rename-command' takes a command and its new name, or \"\"");
    size_t size = (config->renamed_count + 1) * sizeof(*config->renamed);
    struct bzs_renamed_command *renamed = realloc(config->renamed, size);
    if (renamed == NULL)
        return bzs_config_refuse(place, "out of memory");
    config->renamed = renamed;
    renamed[config->renamed_count++] =
        (struct bzs_renamed_command){lower_copy(line->words[1]), lower_copy(line->words[2])};
    bool copied =
        renamed[config->renamed_count - 1].from != NULL && renamed[config->renamed_count - 1].to != NULL;
    return copied || bzs_config_refuse(place, "out of memory");
}

bool bzs_config_apply_directive(struct bzs_config *config, const struct bzs_config_place *place,
                                const struct bzs_config_line *line) {
    if (strcasecmp(line->words[0], "include") == 0)
        return line->count == 2 ? include(config, place, line->words[1])
                                : bzs_config_refuse(place, "'include' takes exactly one name");
    if (strcasecmp(line->words[0], "rename-command") == 0)
        return rename_command(config, place, line);
    return bzs_config_apply(config, place, line);
}

/** Of a setting of ours, only a value that stands alone may begin with #, as a password may. */
static bool has_comment(const struct bzs_config_line *line) {
    for (size_t i = 1; line->count > 2 && i < line->count; i++)
        if (line->words[i][0] == '#')
            return true;
    return false;
}

/** Splits one line into words and does what it says. */
static bool parse_line(struct bzs_config *config, const struct bzs_config_place *place, char *text,
                       char *end) {
    struct bzs_config_line line;
    if (!bzs_config_split(place, text, end, &line))
        return false;
    if (line.count == 0)
        return true;
    const char *name = line.words[0];
    config->password_in_file |= strcasecmp(name, "requirepass") == 0 ||
                                strcasecmp(name, "requirepass-hash") == 0 ||
                                strcasecmp(name, "group-secret") == 0;
    config->password_in_file |= strcasecmp(name, "user") == 0 && strpbrk(line.words[1], ">#") != NULL;
    if (bzs_setting_find(name) != NULL && has_comment(&line))
        return bzs_config_refuse(place, "'%s': a comment needs a line of its own", name);
    return bzs_config_apply_directive(config, place, &line);
}

static bool parse(struct bzs_config *config, struct bzs_config_place *place, char *text, size_t size) {
    struct bzs_line_reader reader;
    struct bzs_line line;
    bzs_line_reader_init(&reader, BZS_SYNTAX_CONFIG, text, size);
    for (enum bzs_line_result result; (result = bzs_line_reader_next(&reader, &line)) != BZS_LINE_END;) {
        place->line = reader.number;
        line.text[line.size] = '\0'; /* this is the line ending, or the spare byte after the text */
        bool is_applied = result == BZS_LINE_OK ? parse_line(config, place, line.text, line.text + line.size)
                                                : bzs_config_refuse(place, "%s", reader.reason);
        if (!is_applied && !bzs_config_goes_on(place))
            return false;
    }
    return true;
}

bool bzs_config_parse(struct bzs_config *config, const char *source, char *text, size_t size,
                      struct bzs_config_error *error_out) {
    struct bzs_config_place place = {.source = source, .error = error_out};
    config->save_adds_up = false;
    return parse(config, &place, text, size);
}

char *bzs_config_read_stream(FILE *stream, size_t *size_out) {
    size_t size = 0;
    size_t capacity = 4096;
    char *text = malloc(capacity);
    while (text != NULL) {
        size_t got = fread(text + size, 1, capacity - size - 1, stream);
        size += got;
        if (got == 0)
            break;
        if (size > FILE_SIZE_MAX) { /* a device has no end */
            explicit_bzero(text, size);
            free(text);
            errno = EFBIG;
            return NULL;
        }
        if (size + 1 == capacity) {
            char *larger = malloc(capacity * 2);
            if (larger != NULL)
                memcpy(larger, text, size);
            explicit_bzero(text, size); /* a copy with a password in it would stay */
            free(text);
            if (larger == NULL)
                return NULL;
            text = larger;
            capacity *= 2;
        }
    }
    *size_out = size;
    return text;
}

/** Notes whether others may read a file with a password in it. */
static void note_mode(struct bzs_config *config, FILE *stream) {
    struct stat status;
    bool is_open_to_others =
        fstat(fileno(stream), &status) == 0 && S_ISREG(status.st_mode) && (status.st_mode & S_IROTH) != 0;
    config->password_is_exposed |= config->password_in_file && is_open_to_others;
}

bool bzs_config_read_file(struct bzs_config *config, const char *path, const struct bzs_config_place *from) {
    bool is_stdin = strcmp(path, "-") == 0;
    struct bzs_config_place place = {
        .source = is_stdin ? "standard input" : path, .depth = from->depth + 1, .error = from->error};
    if (++config->files_read > FILES_MAX)
        return bzs_config_refuse(from, "more than %d files", FILES_MAX);
    FILE *stream = is_stdin ? stdin : fopen(path, "re");
    if (stream == NULL)
        return bzs_config_refuse(from->line > 0 ? from : &place, "%s%scannot be opened: %s",
                                 from->line > 0 ? path : "", from->line > 0 ? " " : "", strerror(errno));
    size_t size = 0;
    setvbuf(stream, NULL, _IONBF, 0); /* its buffer would keep a password */
    char *text = bzs_config_read_stream(stream, &size);
    bool failed = ferror(stream) != 0;
    int read_errno = errno;
    bool done = false;
    bool before = config->password_in_file;
    config->password_in_file = false;
    if (text == NULL || failed)
        bzs_config_refuse(&place, "cannot be read: %s", strerror(read_errno));
    else
        done = parse(config, &place, text, size);
    note_mode(config, stream);
    config->password_in_file |= before;
    if (!is_stdin)
        fclose(stream);
    if (text != NULL)
        explicit_bzero(text, size); /* there may be a password in it */
    free(text);
    return done;
}
