#include "acl/saved_users.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "acl/user_changes.h"
#include "settings/whole_file.h"

bool bzs_saved_users_init(struct bzs_saved_users *copy, struct bzs_access *access, const char *dir,
                          const struct bzs_messages *messages) {
    *copy = (struct bzs_saved_users){.access = access, .messages = messages};
    if (asprintf(&copy->path, "%s/group/users", dir) < 0)
        copy->path = NULL;
    return copy->path != NULL;
}

void bzs_saved_users_deinit(struct bzs_saved_users *copy) {
    free(copy->path);
}

bool bzs_saved_users_load(const struct bzs_saved_users *copy) {
    size_t size = 0;
    char *text = bzs_whole_file_read(copy->path, &size);
    int error = text == NULL && errno != ENOENT ? errno : 0;
    const struct bzs_user_changes changes = {{text, size}, .is_whole = true};
    if (text != NULL && !bzs_user_changes_apply(copy->access, &changes, copy->messages))
        error = ENOMEM;
    free(text);
    if (error != 0)
        bzs_say(copy->messages, BZS_WARNING,
                "%s cannot be read: %s. Repair or remove the file, which the member writes again from the "
                "group's users",
                copy->path, strerror(error));
    return error == 0;
}

static bool put_text(void *user, FILE *out) {
    const struct bzs_reply *text = user;
    return fwrite(text->data, 1, text->size, out) == text->size;
}

static int replace(const struct bzs_saved_users *copy) {
    struct bzs_reply text = {0};
    bzs_user_changes_write_all(copy->access, &text);
    int error = text.failed ? ENOMEM : bzs_whole_file_replace(copy->path, put_text, &text);
    bzs_reply_deinit(&text);
    return error;
}

static bool append(const struct bzs_saved_users *copy, struct bzs_slice text) {
    int fd = open(copy->path, O_WRONLY | O_APPEND | O_CLOEXEC);
    if (fd < 0)
        return false;
    bool is_written = write(fd, text.data, text.size) == (ssize_t)text.size && fdatasync(fd) == 0;
    return close(fd) == 0 && is_written;
}

void bzs_saved_users_record(struct bzs_saved_users *copy, struct bzs_slice text, bool is_whole) {
    int error = !is_whole && !copy->is_stale && append(copy, text) ? 0 : replace(copy);
    if (error != 0 && !copy->is_stale)
        bzs_say(copy->messages, BZS_WARNING,
                "%s cannot be written: %s. After a restart, logins use older passwords until this member has "
                "caught up",
                copy->path, strerror(error));
    copy->is_stale = error != 0;
}
