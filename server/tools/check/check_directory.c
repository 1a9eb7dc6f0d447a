#include "check_directory.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <blitzdb/check.h>

#include "base/import_marks.h"
#include "progress_line.h"
#include "raft/storage/audit.h"
#include "staged_directory.h"

/* What is asked for, and what the callbacks need. */
struct request {
    const char *program;
    const char *dir;
    const char *out;
    bool is_quiet;
    bool is_partial_import;
    struct progress_line progress;
};

static void print_finding(void *user, const blitzdb_finding *finding) {
    struct request *request = user;
    bool is_note = finding->severity == BLITZDB_SEVERITY_NOTE;
    bool is_import_mark = strcmp(finding->file, BZS_IMPORT_PARTIAL_FILE) == 0;
    request->is_partial_import |= is_import_mark;
    if (is_import_mark || (is_note && request->is_quiet))
        return;
    progress_line_clear(&request->progress);
    (void)printf("%s: ", finding->file);
    if (finding->offset > 0) /* else it is about the file as a whole */
        (void)printf("offset %llu: ", (unsigned long long)finding->offset);
    (void)printf("%s%s", is_note ? "note: " : "", finding->reason);
    if (finding->bytes > 0)
        (void)printf(" (%llu bytes)", (unsigned long long)finding->bytes);
    (void)printf("\n");
}

static void show_progress(void *user, uint64_t bytes_done, uint64_t bytes_total) {
    struct request *request = user;
    char detail[64];
    (void)snprintf(detail, sizeof detail, "%llu of %llu MiB", (unsigned long long)(bytes_done >> 20),
                   (unsigned long long)(bytes_total >> 20));
    progress_line_show(&request->progress, (double)bytes_done / (double)bytes_total, detail);
}

static void print_damage(const blitzdb_check_result *result) {
    (void)printf("damaged in %llu place%s", (unsigned long long)result->damages,
                 result->damages == 1 ? "" : "s");
    if (result->damage_bytes > 0)
        (void)printf(", %llu bytes or more cannot be used", (unsigned long long)result->damage_bytes);
    (void)printf("\n");
}

static void print_summary(const struct request *request, const blitzdb_check_result *result) {
    if (request->is_quiet && result->damages == 0)
        return;
    (void)printf("%s: %llu entries in the snapshot, %llu records in the log, %llu bytes in %llu files read: ",
                 request->dir, (unsigned long long)result->entries, (unsigned long long)result->records,
                 (unsigned long long)result->bytes, (unsigned long long)result->files);
    if (result->damages == 0)
        (void)printf("sound\n");
    else
        print_damage(result);
    if (request->out != NULL)
        (void)printf(
            "%s: %llu keys written%s\n", request->out, (unsigned long long)result->keys,
            result->damages == 0
                ? ""
                : "; some may be missing, have older values or have been deleted, as reported above");
}

/* Whether the directory was read and the findings are all there is to say. */
static bool is_about_damage(blitzdb_status status, const blitzdb_check_result *result) {
    bool is_damage = status == BLITZDB_CORRUPT || status == BLITZDB_VERSION || status == BLITZDB_IO ||
                     status == BLITZDB_NOT_A_DATABASE;
    return status == BLITZDB_OK || (is_damage && result->damages > 0);
}

/** Says why nothing is known; the text of the error says it all, but where memory was refused. */
static void print_trouble(const struct request *request, blitzdb_status status, const blitzdb_error *error) {
    const char *what = error->text[0] != '\0' ? error->text : request->dir;
    if (status == BLITZDB_LOCKED)
        (void)fprintf(stderr,
                      "%s: %s; stop the process that has it open and wait for it to exit, or inspect the "
                      "files: blitzdb-cli info --files %s\n",
                      request->program, what, request->dir);
    else if (error->text[0] != '\0' && (status != BLITZDB_NO_MEMORY || error->system_errno != 0))
        (void)fprintf(stderr, "%s: %s\n", request->program, what);
    else
        (void)fprintf(stderr, "%s: %s: %s\n", request->program, what, blitzdb_status_text(status));
}

static bool is_of_database(const char *name) {
    return strcmp(name, "MANIFEST") == 0 || strcmp(name, "LOCK") == 0 || strncmp(name, "log-", 4) == 0 ||
           strncmp(name, "snapshot-", 9) == 0 || strcmp(name, "HISTORY") == 0 ||
           strncmp(name, "times-", 6) == 0;
}

/** Whether the files may be read; else they would be found damaged. */
static bool may_read(const struct request *request) {
    DIR *dir = opendir(request->dir);
    const char *refused = dir == NULL && errno == EACCES ? "." : NULL;
    for (const struct dirent *file; dir != NULL && refused == NULL && (file = readdir(dir)) != NULL;)
        if (is_of_database(file->d_name) && faccessat(dirfd(dir), file->d_name, R_OK, 0) != 0 &&
            errno == EACCES)
            refused = file->d_name;
    if (refused != NULL)
        (void)fprintf(stderr, "%s: %s/%s: %s; run this as the user that owns the files\n", request->program,
                      request->dir, refused, strerror(EACCES));
    if (dir != NULL)
        (void)closedir(dir);
    return refused == NULL;
}

struct salvage {
    const struct request *request;
    const blitzdb_check_options *options;
    blitzdb_check_result *result;
};

/** Writes the salvaged copy, including the mark of an unfinished import. */
static blitzdb_status salvage_into(void *user, const char *path) {
    const struct salvage *salvage = user;
    blitzdb_error *error = salvage->options->error;
    blitzdb_status status = blitzdb_salvage(salvage->request->dir, path, salvage->options, salvage->result);
    if (status != BLITZDB_OK || !salvage->request->is_partial_import ||
        bzs_import_mark_directory(path) == BLITZDB_OK)
        return status;
    (void)snprintf(error->text, sizeof error->text, "cannot create %.400s/%s", path, BZS_IMPORT_PARTIAL_FILE);
    return BLITZDB_IO;
}

/** Returns false, with a message, if the report could not be written. */
static bool flush_report(const char *program) {
    const bool is_written = fflush(stdout) == 0 && !ferror(stdout);
    if (!is_written)
        (void)fprintf(stderr, "%s: cannot write to standard output\n", program);
    return is_written;
}

static int run(struct request *request) {
    blitzdb_error error = {0};
    blitzdb_check_result result = BLITZDB_CHECK_RESULT_INIT;
    blitzdb_check_options options = BLITZDB_CHECK_OPTIONS_INIT;
    options.finding = print_finding;
    options.finding_user = request;
    options.progress = show_progress;
    options.progress_user = request;
    options.error = &error;
    struct salvage salvage = {request, &options, &result};
    blitzdb_status status = request->out != NULL ? bzt_staged_directory_write(request->dir, request->out,
                                                                              salvage_into, &salvage, &error)
                                                 : blitzdb_verify(request->dir, &options, &result);
    progress_line_clear(&request->progress);
    bool is_done = request->out != NULL ? status == BLITZDB_OK : is_about_damage(status, &result);
    if (!is_done) {
        print_trouble(request, status, &error);
        return BZK_CHECK_TROUBLE;
    }
    print_summary(request, &result);
    const bool is_reported = flush_report(request->program);
    if (request->is_partial_import)
        bzs_import_warn(request->dir);
    if (!is_reported)
        return BZK_CHECK_TROUBLE;
    return result.damages == 0 ? 0 : BZK_CHECK_DAMAGE;
}

const char *bzk_member_refusal(const char *dir) {
    return bzs_audit_applies(blitzdb_env_default(), dir)
               ? "belongs to a member of a group, and only the group knows which of its changes count; ask a "
                 "server with -p or -s, or check the files with blitzdb-check"
               : NULL;
}

static void print_member(const char *dir, const struct bzs_audit *audit) {
    (void)printf(
        "%s: a member of group %016llx, last entry: term %llu, index %llu; %llu entries in the journal, "
        "%llu bytes in the image: sound\n",
        dir, (unsigned long long)audit->hard_state.group_id, (unsigned long long)audit->last_term,
        (unsigned long long)audit->last_index, (unsigned long long)audit->entries,
        (unsigned long long)audit->snapshot_bytes);
}

static int check_member(const struct bzk_check *check) {
    struct bzs_audit audit;
    blitzdb_error error = {
        .text = "a member of a group is not salvaged. If the rest of the group works, empty its "
                "directory, and the other members will restore it. Otherwise keep it, and try "
                "blitzdb-cli history and then blitzdb-cli recover"};
    bool is_sound = check->out == NULL && bzs_audit(blitzdb_env_default(), check->dir, &audit, &error);
    if (!is_sound && error.status != BLITZDB_CORRUPT) {
        (void)fprintf(stderr, "%s: %s\n", check->program, error.text);
        return BZK_CHECK_TROUBLE;
    }
    if (!is_sound)
        (void)printf("%s\n", error.text);
    else if (!check->is_quiet)
        print_member(check->dir, &audit);
    return !flush_report(check->program) ? BZK_CHECK_TROUBLE : is_sound ? 0 : BZK_CHECK_DAMAGE;
}

int bzk_check_directory(const struct bzk_check *check) {
    if (bzs_audit_applies(blitzdb_env_default(), check->dir))
        return check_member(check);
    struct request request = {
        .program = check->program, .dir = check->dir, .out = check->out, .is_quiet = check->is_quiet};
    progress_line_begin(&request.progress, check->out != NULL ? "salvaging" : "checking", check->is_quiet);
    return may_read(&request) ? run(&request) : BZK_CHECK_TROUBLE;
}
