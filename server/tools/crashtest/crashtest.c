/**
 * @file
 * @brief blitzdb-crashtest: kills a server again and again while clients write, and looks for what it had
 * acknowledged.
 *
 * A customer of the server like any other: it speaks the Redis protocol and knows nothing of the library.
 */
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/wait.h>
#include <unistd.h>

#include <blitzdb/version.h>

#include "bzt_endpoint.h"
#include "crashtest_campaign.h"

enum { EXIT_LOST = 1, EXIT_USAGE = 2, DEFAULT_SECONDS = 30 };

static const char help_text[] =
    "usage: blitzdb-crashtest [option...] [-- server option...]\n"
    "\n"
    "Checks that blitzdb-server keeps every acknowledged write when it crashes. It starts its own\n"
    "server, writes to it, kills it with SIGKILL, restarts it with other settings and compares the\n"
    "data. Kills happen under load and during snapshots, WAL rotation, recovery and shutdown.\n"
    "\n"
    "  --seconds SECONDS   how long to run (default: 30, or no limit with --kills)\n"
    "  --kills NUMBER      stop after this many kills\n"
    "  --seed NUMBER       repeat the random choices of an earlier run, but not its timing\n"
    "  --server PATH       server program (default: blitzdb-server next to this program)\n"
    "  --dir DIRECTORY     new or empty data directory, which is kept (default: temporary)\n"
    "  --verbose           print a line for each round\n"
    "  --help, --version\n"
    "  -- OPTION...        pass options to the server; -- --appendonly no makes it lose data\n"
    "\n"
    "Exit status: 0 nothing was lost, 1 data was lost or the server failed (the directory is\n"
    "kept), 2 the test could not run.\n";

static void stop(int number) {
    (void)number;
    campaign_stop();
}

/** The server that was built or installed together with this program. */
static bool find_server(char path[PATH_MAX]) {
    static const char name[] = "blitzdb-server";
    ssize_t size = readlink("/proc/self/exe", path, PATH_MAX - sizeof(name));
    if (size < 0)
        return false;
    path[size] = '\0';
    char *slash = strrchr(path, '/');
    if (slash == NULL)
        return false;
    memcpy(slash + 1, name, sizeof(name));
    return true;
}

/** Takes what stands behind `--`. */
static bool take_more(struct campaign_settings *settings, int count, char *const words[]) {
    if (count > CAMPAIGN_MORE_MAX) {
        fprintf(stderr, "blitzdb-crashtest: too many options for the server\n");
        return false;
    }
    for (int i = 0; i < count; i++)
        settings->more[settings->more_count++] = words[i];
    return true;
}

/** Parses an option. Returns false after printing why it is invalid. */
static bool take_option(struct campaign_settings *settings, struct bzt_arguments *arguments) {
    const struct bzt_option_row rows[] = {
        {"--seconds", NULL, BZT_OPTION_NUMBER, &settings->seconds, .least = 1, .most = UINT32_MAX},
        {"--kills", NULL, BZT_OPTION_NUMBER, &settings->kills, .least = 1, .most = UINT64_MAX},
        {"--seed", NULL, BZT_OPTION_NUMBER, &settings->seed, .most = UINT64_MAX},
        {"--server", NULL, BZT_OPTION_TEXT, .target = &settings->server},
        {"--dir", NULL, BZT_OPTION_TEXT, .target = &settings->dir},
        {"--verbose", NULL, BZT_OPTION_FLAG, .target = &settings->is_verbose},
    };
    struct bzt_error error;
    if (bzt_option_read(rows, sizeof rows / sizeof rows[0], NULL, arguments, &error))
        return true;
    fprintf(stderr, "blitzdb-crashtest: %s; see --help\n", error.text);
    return false;
}

/** Reads the command line; false, after saying why: it makes no sense. */
static bool read_options(struct campaign_settings *settings, int argc, char *argv[]) {
    struct bzt_arguments arguments = {argc, argv, 1};
    for (; arguments.index < argc; arguments.index++) {
        if (strcmp(argv[arguments.index], "--") == 0)
            return take_more(settings, argc - arguments.index - 1, argv + arguments.index + 1);
        if (!take_option(settings, &arguments))
            return false;
    }
    if (settings->seconds == 0 && settings->kills == 0)
        settings->seconds = DEFAULT_SECONDS;
    return true;
}

/** Lets the server check the options that are handed on to it; it says itself what is wrong with them. */
static bool server_takes(const struct campaign_settings *settings) {
    const char *words[CAMPAIGN_MORE_MAX + 5] = {settings->server, "--dir", "."};
    unsigned count = 3;
    int status = -1;
    for (unsigned i = 0; i < settings->more_count; i++)
        words[count++] = settings->more[i];
    words[count] = "--check-config";
    pid_t child = fork();
    if (child == 0) {
        (void)!freopen("/dev/null", "w", stdout); /* where it says that all is well */
        execv(words[0], (char *const *)(const void *)words);
        _exit(EXIT_USAGE);
    }
    bool is_fine =
        child > 0 && waitpid(child, &status, 0) == child && WIFEXITED(status) && WEXITSTATUS(status) == 0;
    if (!is_fine)
        fprintf(stderr, "blitzdb-crashtest: the server %s does not start with these options\n",
                settings->server);
    return is_fine;
}

int main(int argc, char *argv[]) {
    char server[PATH_MAX] = "";
    uint32_t seed = 1;
    if (argc > 1 && strcmp(argv[1], "--help") == 0)
        return fputs(help_text, stdout) < 0 ? EXIT_USAGE : 0;
    if (argc > 1 && strcmp(argv[1], "--version") == 0)
        return printf("blitzdb-crashtest %s\n", BLITZDB_VERSION_TEXT) < 0 ? EXIT_USAGE : 0;
    (void)!getrandom(&seed, sizeof(seed), 0);
    struct campaign_settings settings = {.seed = seed};
    if (!read_options(&settings, argc, argv))
        return EXIT_USAGE;
    if (settings.server == NULL && find_server(server))
        settings.server = server;
    if (settings.server == NULL || access(settings.server, X_OK) != 0) {
        fprintf(stderr, "blitzdb-crashtest: there is no server at %s; name it with --server\n",
                settings.server != NULL ? settings.server : "?");
        return EXIT_USAGE;
    }
    if (!server_takes(&settings))
        return EXIT_USAGE;
    struct sigaction action = {.sa_handler = stop};
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    switch (campaign_run(&settings)) {
    case CAMPAIGN_SOUND:
        return 0;
    case CAMPAIGN_FAILED:
        return EXIT_LOST;
    default:
        return EXIT_USAGE;
    }
}
