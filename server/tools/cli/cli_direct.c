#include "cli_direct.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/import_marks.h"
#include "bzt_interrupt.h"
#include "check_directory.h"
#include "process/embedded.h"
#include "progress_line.h"

static bool show_progress(void *user, double percent) {
    progress_line_show(user, percent / 100, NULL);
    return bzt_interrupted();
}

/** Says why a directory cannot be opened, and what helps. */
static void explain(blitzdb_status status, const char *dir, const char *reason, struct bzt_error *error) {
    if (status == BLITZDB_NOT_FOUND)
        bzt_error_set(error,
                      "cannot open %.150s: %s; `blitzdb-server --dir DIR`, `blitzdb-cli restore` and "
                      "`blitzdb-cli import` create a database",
                      dir, reason);
    else if (status == BLITZDB_CORRUPT)
        bzt_error_set(error,
                      "cannot open %.100s: %.200s; `blitzdb-check %.100s --salvage OUT` saves what is sound",
                      dir, reason, dir);
    else
        bzt_error_set(error, "cannot open %s: %s", dir, reason);
}

bool cli_direct_open(struct cli_settings *settings, struct bzs_embedded **embedded_out,
                     struct bzt_error *error) {
    struct progress_line progress;
    char reason[BZS_EMBEDDED_ERROR_SIZE];
    const char *refusal = bzk_member_refusal(settings->dir);
    if (refusal != NULL)
        return bzt_error_set(error, "%s %s", settings->dir, refusal);
    bzt_interrupt_catch_ends(BZT_INTERRUPT_EACH); /* the folder of the socket has to be removed */
    progress_line_begin(&progress, "loading", false);
    struct bzs_embedded_settings embedded = {
        .dir = settings->dir, .writes = settings->writes, .progress = show_progress, .user = &progress};
    blitzdb_status status = bzs_embedded_open(&embedded, embedded_out, reason);
    /* The directory may have keys beyond the default 16 databases. Only then are more offered, because a key
     * that is written there stops a server with 16 databases from starting. */
    if (status == BLITZDB_INVALID) {
        embedded.has_all_databases = true;
        status = bzs_embedded_open(&embedded, embedded_out, reason);
    }
    progress_line_clear(&progress);
    if (status == BLITZDB_LOCKED)
        return bzt_error_set(
            error, "%s is open in another process; if that is a server, ask it: -p PORT or -s SOCKET",
            settings->dir);
    if (status != BLITZDB_OK) {
        explain(status, settings->dir, reason, error);
        return false;
    }
    if (bzs_embedded_has_partial_import(*embedded_out))
        bzs_import_warn(settings->dir);
    bzt_endpoint_forget_login(&settings->endpoint); /* it is for servers: this one has no password */
    settings->endpoint.socket = strdup(bzs_embedded_socket(*embedded_out));
    if (settings->endpoint.socket != NULL)
        return true;
    bzt_error_set(error, "out of memory");
    bzs_embedded_close(*embedded_out);
    *embedded_out = NULL;
    return false;
}

void cli_direct_close(struct bzs_embedded *embedded) {
    blitzdb_status status = bzs_embedded_close(embedded);
    if (status != BLITZDB_OK)
        fprintf(stderr, "Error: the last sync failed: %s\n", blitzdb_status_text(status));
}
