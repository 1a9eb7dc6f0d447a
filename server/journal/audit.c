#include "journal/audit.h"

#include <errno.h>

#include "journal/files.h"
#include "journal/image.h"

static int stop_at_any(void *caller, const char *name) {
    (void)caller;
    (void)name;
    return EEXIST;
}

bool bzs_audit_applies(const blitzdb_env *env, const char *server_dir) {
    blitzdb_file *manifest = NULL;
    bool is_no_database = env->open(env->user, bzs_file_path(server_dir, "MANIFEST").text, BLITZDB_FILE_READ,
                                    &manifest) == ENOENT;
    bzs_file_close(env, &manifest);
    return is_no_database && env->list_dir(env->user, bzs_file_path(server_dir, BZS_GROUP_FOLDER).text,
                                           stop_at_any, NULL) == EEXIST;
}

static struct bzs_audit describe(const struct bzs_journal *journal, const struct bzs_image *image) {
    uint64_t first = bzs_journal_first(journal), last = bzs_journal_last(journal), index = image->label.index;
    struct bzs_audit audit = {bzs_journal_ballot(journal), last + 1 - first, index, image->label.term,
                              image->size};
    if (last > index && (index < first || bzs_journal_entry(journal, index).term == image->label.term)) {
        audit.last_index = last;
        audit.last_term = bzs_journal_entry(journal, last).term;
    }
    return audit;
}

bool bzs_audit(const blitzdb_env *env, const char *server_dir, struct bzs_audit *audit_out,
               blitzdb_error *error) {
    struct bzs_file_path dir = bzs_file_path(server_dir, BZS_GROUP_FOLDER);
    struct bzs_journal *journal = bzs_journal_inspect(env, dir.text, error);
    if (journal == NULL)
        return false;
    struct bzs_image image;
    int failure = bzs_image_inspect(&image, env, dir.text);
    if (failure == 0 && bzs_journal_first(journal) > image.label.index + 1)
        failure = EBADMSG;
    if (failure == 0)
        *audit_out = describe(journal, &image);
    else
        bzs_file_explain(failure, dir.text, "the file image", error);
    bzs_image_close(&image);
    bzs_journal_close(journal);
    return failure == 0;
}
