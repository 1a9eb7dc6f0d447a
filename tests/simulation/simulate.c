/**
 * @file
 * @brief Runs Raft groups through random faults: simulate [--seed N] [--runs N] [--seconds N] [--trace]
 *
 * The runs have consecutive seeds, and stop at the first limit or failure. Without a limit there is one run.
 */
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "client.h"
#include "nemesis.h"
#include "single.h"
#include "users.h"

enum { WATCHDOG_S = 60 };

static char last_warning[64];

static void print_seed(int number) {
    (void)!write(STDOUT_FILENO, last_warning, strlen(last_warning));
    (void)signal(number, SIG_DFL);
    (void)raise(number);
}

static void run(uint64_t seed) {
    (void)snprintf(last_warning, sizeof(last_warning), "failed: --seed %" PRIu64 " by a signal\n", seed);
    alarm(WATCHDOG_S);
    world_begin(seed);
    machines_begin(one_in(4) ? 5 : 3);
    clients_begin();
    users_begin();
    machines[machine_count - 1].setup.is_replica = one_in(3);
    bool converts = one_in(6);
    if (converts) {
        struct machine *founder = &machines[below(machine_count - 1)];
        single_begin(founder);
        founder->faults.file_call_ends_in = below(48);
    }
    if (!one_in(converts ? 2 : 8))
        clients_await_write(); /* Otherwise the faults hit the bootstrap. */
    nemesis_begin();
    world_pass(15 * TIMEOUT);
    nemesis_end();
    clients_end();
    machines_end();
}

static bool report_count(const char *name, uint64_t count, uint64_t least) {
    printf("%s %" PRIu64 "%s\n", name, count, count < least ? " failed: too few" : "");
    return count >= least;
}

/** Prints the counts. Returns false if some event was too rare for the runs to have tested it. */
static bool report(uint64_t runs) {
    bool is_enough = report_count("runs", runs, 1);
#define REPORT(name, least) is_enough &= report_count(#name, counts.name, runs / 1000 * (least));
    WORLD_COUNTS(REPORT)
#undef REPORT
    return is_enough;
}

int main(int argc, char **argv) {
    uint64_t seed = rng_seed(NULL), runs = 0, seconds = 0, done = 0;
    for (int i = 1; i < argc; i++) {
        uint64_t *number = strcmp(argv[i], "--seed") == 0      ? &seed
                           : strcmp(argv[i], "--runs") == 0    ? &runs
                           : strcmp(argv[i], "--seconds") == 0 ? &seconds
                                                               : NULL;
        if (number != NULL && i + 1 < argc) {
            *number = strtoull(argv[++i], NULL, 0);
        } else if (strcmp(argv[i], "--trace") == 0) {
            world.is_traced = true;
        } else {
            (void)fputs("usage: simulate [--seed N] [--runs N] [--seconds N] [--trace]\n", stderr);
            return 2;
        }
    }
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    (void)signal(SIGABRT, print_seed);
    (void)signal(SIGSEGV, print_seed);
    (void)signal(SIGALRM, print_seed);
    printf("from seed %" PRIu64 "\n", seed);
    time_t end = time(NULL) + (time_t)seconds;
    do
        run(seed + done++);
    while (done != runs && (seconds > 0 ? time(NULL) < end : runs > 0));
    return !report(done);
}
