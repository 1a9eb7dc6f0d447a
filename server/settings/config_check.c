#include "settings/config_check.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/dirname.h"

/** The configuration to check, and the place to report for a setting that was not given. */
struct check {
    const struct bzs_config *config;
    const struct bzs_config_place *otherwise;
};

/** Refuses the value of a setting, and reports the place where it was given. */
static void refuse(const struct check *check, const char *setting, const char *kind, const char *name,
                   const char *why) {
    const struct bzs_config_place place = bzs_config_place_of(check->config, setting, check->otherwise);
    bzs_config_refuse(&place, "'%s': %s%s: %s", setting, kind, name, why);
    bzs_config_goes_on(&place);
}

/** Takes the address with a port that the system chooses, and gives it back at once; 0, or errno. */
static int try_address(const struct addrinfo *address) {
    int fd = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return errno;
    int found = bind(fd, address->ai_addr, address->ai_addrlen) == 0 ? 0 : errno;
    close(fd);
    return found;
}

/** Checks one address; one with a minus in front may be missing. */
static void check_address(const struct check *check, const char *setting, const char *word) {
    const char *node = strcmp(word, "*") == 0 ? "0.0.0.0" : strcmp(word, "::*") == 0 ? "::" : word;
    struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE};
    struct addrinfo *found = NULL;
    if (word[0] == '-')
        return;
    int resolved = getaddrinfo(node, "0", &hints, &found);
    int why = EADDRNOTAVAIL;
    for (const struct addrinfo *address = found; why != 0 && address != NULL; address = address->ai_next)
        why = try_address(address);
    if (resolved == 0)
        freeaddrinfo(found);
    if (resolved == 0 && why == 0)
        return;
    refuse(check, setting, "", word, resolved != 0 ? gai_strerror(resolved) : strerror(why));
}

/** Service managers make folders there when they start a service, and remove them at its end. */
static bool is_made_at_start(const char *path) {
    return strncmp(path, "/run/", 5) == 0 || strncmp(path, "/var/run/", 9) == 0;
}

/** Refuses what is no folder. */
static void check_folder(const struct check *check, const char *setting, const char *folder) {
    struct stat status;
    errno = 0;
    if (stat(folder, &status) == 0 && S_ISDIR(status.st_mode))
        return;
    refuse(check, setting, "the folder ", folder, strerror(errno != 0 ? errno : ENOTDIR));
}

/** Checks the folder that something shall be in. */
static void check_surroundings(const struct check *check, const char *setting, const char *path) {
    char copy[BZS_CONFIG_VALUE_SIZE]; /* dirname() changes it */
    if (path == NULL || is_made_at_start(path))
        return;
    snprintf(copy, sizeof(copy), "%s", path);
    check_folder(check, setting, dirname(copy));
}

/** The server makes the directory of its data, but not the one around it. */
static void check_directory(const struct check *check, const char *path) {
    if (path != NULL && access(path, F_OK) != 0 && errno == ENOENT)
        check_surroundings(check, "dir", path);
    else if (path != NULL)
        check_folder(check, "dir", path);
}

void bzs_config_check(const struct bzs_config *config, const struct bzs_config_place *otherwise) {
    const struct check check = {config, otherwise};
    char words[BZS_CONFIG_VALUE_SIZE];
    char *rest = NULL;
    snprintf(words, sizeof(words), "%s", config->bind != NULL ? config->bind : "");
    for (char *word = strtok_r(words, " \t", &rest); word != NULL; word = strtok_r(NULL, " \t", &rest))
        check_address(&check, "bind", word);
    if (config->group.address != NULL && config->bind_source != NULL)
        check_address(&check, "bind-source-addr", config->bind_source);
    if (config->http_port != 0 && config->http_bind != NULL)
        check_address(&check, "http-bind", config->http_bind);
    if (config->http_port != 0 && !BZS_HAS_HTTP)
        refuse(&check, "http-port", "", "HTTP",
               "this program was built without libmicrohttpd (libmicrohttpd-dev)");
    check_surroundings(&check, "logfile", config->logfile);
    check_surroundings(&check, "unixsocket", config->unixsocket);
    check_directory(&check, config->dir);
}
