#include "aof_files.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/decimal.h"
#include "base/grow.h"
#include "base/line_reader.h"
#include "base/words.h"
#include "file_in.h"

enum { MANIFEST_MAX = 1 << 20 };

void bzx_aof_files_deinit(struct bzx_aof_files *files) {
    for (size_t i = 0; i < files->count; i++)
        free(files->paths[i]);
    free(files->paths);
    *files = (struct bzx_aof_files){NULL, 0};
}

/* Takes over an allocated path. */
static bool add(struct bzx_aof_files *files, char *path, struct bzx_failure *failure) {
    char **paths = path != NULL ? realloc(files->paths, (files->count + 1) * sizeof *paths) : NULL;
    if (paths == NULL) {
        free(path);
        return bzx_fail_memory(failure);
    }
    files->paths = paths;
    files->paths[files->count++] = path;
    return true;
}

static char *join(const char *folder, const char *name) {
    char *path = NULL;
    return asprintf(&path, "%s/%s", folder, name) < 0 ? NULL : path;
}

/* One line of a manifest. */
struct row {
    struct bzs_slice name;
    int64_t seq;
    char type;
    size_t line;
};

/* The rows of the files that have to be read. */
struct rows {
    struct row *items;
    size_t count, capacity;
};

static bool refuse(const char *path, size_t line, const char *reason, struct bzx_failure *failure) {
    return bzx_fail(failure, BZX_EXIT_DAMAGED, "%s:%zu: %s", path, line, reason);
}

/* Returns NULL, or the rule that the line breaks. As in Redis, unknown fields are skipped. */
static const char *parse_row(const struct bzs_line *line, struct row *row) {
    static const char form[] = "a line of a manifest must be \"file NAME seq NUMBER type b|i|h\"";
    char *cursor = line->text, *end = line->text + line->size;
    struct bzs_slice key, value;
    enum bzs_words_result result;
    while ((result = bzs_words_next(&cursor, end, &key)) == BZS_WORDS_WORD) {
        if (bzs_words_next(&cursor, end, &value) != BZS_WORDS_WORD)
            return form;
        if (bzs_slice_is(key, "file") && row->name.data != NULL)
            return "each file needs a line of its own";
        if (bzs_slice_is(key, "file"))
            row->name = value;
        else if (bzs_slice_is(key, "seq") && !bzs_parse_integer(value, &row->seq))
            return form;
        else if (bzs_slice_is(key, "type") && bzs_slice_is_among(value, "b i h"))
            row->type = bzs_lower(value.data[0]);
    }
    if (result != BZS_WORDS_END || row->name.size == 0 || row->seq <= 0 || row->type == '\0')
        return form;
    bool is_plain_name = memchr(row->name.data, '/', row->name.size) == NULL &&
                         memchr(row->name.data, '\0', row->name.size) == NULL;
    return is_plain_name ? NULL : "the file must be in the same directory as the manifest";
}

static bool read_rows(struct rows *rows, const char *path, struct bzs_line_reader *reader,
                      struct bzx_failure *failure) {
    struct bzs_line line;
    for (enum bzs_line_result result; (result = bzs_line_reader_next(reader, &line)) != BZS_LINE_END;) {
        struct row row = {.line = reader->number};
        if (result == BZS_LINE_OK && bzs_line_is_blank(bzs_line_text(&line), reader->syntax))
            continue;
        const char *reason = result == BZS_LINE_OK ? parse_row(&line, &row) : reader->reason;
        if (reason != NULL)
            return refuse(path, row.line, reason, failure);
        if (row.type == 'h')
            continue;
        struct row *items = bzs_grow(rows->items, rows->count, &rows->capacity, sizeof *items);
        if (items == NULL)
            return bzx_fail_memory(failure);
        rows->items = items;
        items[rows->count++] = row;
    }
    return true;
}

/* Orders the base file first, and then the incremental files by sequence number. */
static int compare_rows(const void *left, const void *right) {
    const struct row *one = left, *other = right;
    if (one->type != other->type)
        return one->type == 'b' ? -1 : 1;
    if (one->seq != other->seq)
        return one->seq < other->seq ? -1 : 1;
    return (one->line > other->line) - (one->line < other->line);
}

static bool add_rows(struct bzx_aof_files *files, const char *path, struct rows *rows,
                     struct bzx_failure *failure) {
    const char *slash = strrchr(path, '/');
    int folder_size = slash != NULL ? (int)(slash + 1 - path) : 0;
    if (rows->count == 0)
        return bzx_fail(failure, BZX_EXIT_DAMAGED, "%s: the manifest names no file of the log", path);
    qsort(rows->items, rows->count, sizeof *rows->items, compare_rows);
    for (size_t i = 0; i < rows->count; i++) {
        const struct row *row = &rows->items[i];
        char *file = NULL;
        if (i > 0 && row->type == 'b')
            return refuse(path, row->line, "a manifest can name only one base file", failure);
        if (i > 0 && row[-1].type == row->type && row[-1].seq == row->seq)
            return refuse(path, row->line, "an earlier line has the same sequence number", failure);
        /* The prefix keeps a file named "-" from being taken for standard input. */
        if (asprintf(&file, "%s%.*s%.*s", slash != NULL ? "" : "./", folder_size, path, (int)row->name.size,
                     row->name.data) < 0)
            return bzx_fail_memory(failure);
        if (!add(files, file, failure))
            return false;
    }
    return true;
}

bool bzx_aof_files_parse(struct bzx_aof_files *files, const char *path, char *manifest, size_t size,
                         struct bzx_failure *failure) {
    struct bzs_line_reader reader;
    struct rows rows = {NULL, 0, 0};
    bzs_line_reader_init(&reader, BZS_SYNTAX_CONFIG, manifest, size);
    bool is_read = read_rows(&rows, path, &reader, failure) && add_rows(files, path, &rows, failure);
    free(rows.items);
    return is_read;
}

static bool read_manifest(struct bzx_aof_files *files, const char *path, struct bzx_failure *failure) {
    struct bzx_file_in in;
    struct bzx_byte_buffer text = {NULL, 0, 0};
    size_t size = 0;
    if (!bzx_file_in_open(&in, path, failure))
        return false;
    bool is_read = bzx_file_in_read(&in, MANIFEST_MAX + 1, &text, &size, failure) &&
                   (size <= MANIFEST_MAX ||
                    bzx_fail(failure, BZX_EXIT_DAMAGED, "%s: not a manifest: larger than 1 MiB", path)) &&
                   bzx_aof_files_parse(files, path, (char *)text.data, size, failure);
    bzx_file_in_close(&in);
    bzx_byte_buffer_deinit(&text);
    return is_read;
}

static bool ends_with(const char *text, const char *end) {
    size_t size = strlen(text), end_size = strlen(end);
    return size >= end_size && strcmp(text + size - end_size, end) == 0;
}

/* The only manifest of a folder; NULL with a failure. */
static char *find_manifest(const char *path, struct bzx_failure *failure) {
    DIR *folder = opendir(path);
    char *found = NULL;
    unsigned count = 0;
    if (folder == NULL) {
        (void)bzx_fail(failure, BZX_EXIT_FAILED, "%s: %s", path, strerror(errno));
        return NULL;
    }
    for (struct dirent *entry = readdir(folder); entry != NULL; entry = readdir(folder))
        if (ends_with(entry->d_name, ".manifest") && count++ == 0)
            found = join(path, entry->d_name);
    (void)closedir(folder);
    if (count == 1)
        return found; /* NULL: no memory, which the caller says */
    free(found);
    (void)bzx_fail(failure, BZX_EXIT_FAILED, "%s: has %s; name the manifest or the file itself", path,
                   count == 0 ? "no manifest of an append-only log" : "more than one manifest");
    return NULL;
}

bool bzx_aof_files_find(struct bzx_aof_files *files, const char *path, struct bzx_failure *failure) {
    struct stat status;
    *files = (struct bzx_aof_files){NULL, 0};
    if (stat(path, &status) != 0)
        return bzx_fail(failure, BZX_EXIT_FAILED, "%s: %s", path, strerror(errno));
    if (!S_ISDIR(status.st_mode) && !ends_with(path, ".manifest"))
        return add(files, strdup(path), failure);
    char *manifest = S_ISDIR(status.st_mode) ? find_manifest(path, failure) : strdup(path);
    bool is_found = manifest != NULL ? read_manifest(files, manifest, failure) : bzx_fail_memory(failure);
    free(manifest);
    return is_found;
}
