/* Any ACL rules, one on each line, are refused, or make a user whose line in an ACL file recreates the same
 * user.
 */
#include <stdlib.h>

#include "acl/check.h"
#include "acl/user_text.h"
#include "base/line_check.h"
#include "catalog/catalog.h"
#include "commands/families.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { INPUT_MAX = 512, RULES_MAX = 4 * INPUT_MAX };

static void require(bool holds) {
    if (!holds)
        abort();
}

/** Returns NULL if the rules are refused. Passwords are dropped, because writing them is slow. */
static struct bzs_user *make(const struct bzs_slice *rules, size_t count, bool opens_channels) {
    struct bzs_user *user = bzs_user_create(bzs_slice_of("u"), opens_channels), *copy = NULL;
    if (bzs_user_apply(user, &(struct bzs_user_change){rules, count, .opens_channels = opens_channels})) {
        copy = bzs_user_copy(user);
        copy->password_count = 0;
    }
    bzs_user_release(user);
    return copy;
}

static void compare_decisions(const struct bzs_user *one, const struct bzs_user *other) {
    static const struct bzs_slice argv[] = {{"", 0}, {"a", 1}, {"1", 1}, {"x", 1}};
    struct bzs_catalog_walk walk = {0};
    for (const struct bzs_command *command; (command = bzs_catalog_next(&walk)) != NULL;)
        for (size_t argc = 1; argc <= sizeof(argv) / sizeof(*argv); argc++)
            if (argc == 1 || bzs_command_fits_arity(command, argc))
                require(bzs_check_call(one, command, argv, argc).denied ==
                        bzs_check_call(other, command, argv, argc).denied);
}

static void read_back(const struct bzs_user *user) {
    struct bzs_slice words[RULES_MAX];
    struct bzs_reply line = {0}, second_line = {0};
    size_t count = 0;
    bzs_user_write_line(user, true, &line);
    struct bzs_slice text = {line.data, line.size}, rest = bzs_slice_next_line(&text);
    char reason[BZS_LINE_REASON_SIZE];
    require(text.size == 0);
    require(bzs_line_check(rest, BZS_SYNTAX_ACL, reason) && bzs_line_check(rest, BZS_SYNTAX_CONFIG, reason));
    while (bzs_slice_next_word(&rest, &words[count]))
        count++;
    struct bzs_user *second = make(words + 2, count - 2, true);
    require(second != NULL);
    bzs_user_write_line(second, true, &second_line);
    require(line.size == second_line.size && memcmp(line.data, second_line.data, line.size) == 0);
    compare_decisions(user, second);
    bzs_user_release(second);
    bzs_reply_deinit(&line);
    bzs_reply_deinit(&second_line);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct bzs_slice rules[INPUT_MAX], rest = {(const char *)data, size < INPUT_MAX ? size : INPUT_MAX};
    size_t count = 0;
    bzs_families_declare();
    while (rest.size > 0)
        rules[count++] = bzs_slice_next_line(&rest);
    struct bzs_user *user = make(rules, count, false);
    if (user != NULL)
        read_back(user);
    bzs_user_release(user);
    return 0;
}
