/**
 * @file
 * @brief A machine: disk, clocks and memory with their faults, and a process that hosts a member.
 *
 * A process can end amid a call. The call then runs to its end without reaching disk or network, and the
 * member is closed behind it.
 */
#ifndef BLITZDB_TESTS_MACHINE_H
#define BLITZDB_TESTS_MACHINE_H

#include "consensus/member.h"
#include "disk.h"
#include "journal/raft_log.h"
#include "world.h"

enum { MACHINES_MAX = 6 };

/** How a process ends, from mild to severe. */
enum ending { ENDING_NONE, ENDING_KILL, ENDING_POWER, ENDING_WIPE };

/** Zeroed: none. Those that end in `_in` count down calls. */
struct faults {
    int64_t paused_until, slow_until, full_until, down_until;
    int64_t only_read_until;         /**< a write would hold back all answers of a leader that is cut off */
    int64_t cut_until[MACHINES_MAX]; /**< of what it sends to another */
    unsigned file_call_ends_in, tick_ends_in, sync_fails_in, memory_fails_in;
    bool gets_forged_messages;
};

/** What begins anew with each start. */
struct process {
    blitzdb *db;
    struct bzs_member *member;
    struct bzs_raft_status raft_status;
    enum ending ending;
    bool may_fail; /**< it was refused something that it cannot do without */
    bool has_work;
    long block_count;
    enum bzs_admin_op op;        /**< until it is answered */
    const char *request_address; /**< until it is given */
    const char *request_failure;
    char last_warning[200];
};

struct machine {
    struct disk disk; /**< first: both are the `user` of the environment */
    unsigned number, starts;
    blitzdb_env env;
    struct bzs_member_setup setup;
    int64_t clock_offset, clock_ns_per_us, wall_offset;
    struct faults faults;
    struct actor tick, work;
    struct packet *inbox;
    uint64_t led_term;
    struct bzs_hard_state last_vote;
    struct process process;
};

/** The founders, then one that has no contacts and is not started. */
extern struct machine machines[MACHINES_MAX];
extern unsigned machine_count;

/** Sets up the machines with random settings; the founders start when time passes. */
void machines_begin(unsigned founders);
/** Ends their processes, and frees all. */
void machines_end(void);
/** The one that leads in the highest term, or NULL. */
struct machine *machines_leader(void);
/** The one at an address, or NULL. */
struct machine *machine_at(const char *address);

/** Ends the process, if there is one, and has it started after a time. */
void machine_stop(struct machine *machine, enum ending ending, int64_t down_span);
/** Kills it or takes its power, mostly for a short time. */
void machine_crash(struct machine *machine);
/** Has an order given in the next turn, unless one is under way. */
void machine_request(struct machine *machine, enum bzs_admin_op op, const char *address);

/** Gives it its environment, with clocks of its own. */
void machine_init_env(struct machine *machine);
/** Reads its monotonic clock. */
int64_t machine_clock_ms(struct machine *machine);
/** Now and then lets the others act, as if the calling thread had lost its processor. */
void machine_preempt(void);

/** Whether its process runs. */
static inline bool machine_is_up(const struct machine *machine) {
    return machine->process.member != NULL && machine->process.ending == ENDING_NONE;
}

/** Counts down to a fault: true once. */
static inline bool count_down(unsigned *calls) {
    return *calls > 0 && --*calls == 0;
}

#endif
