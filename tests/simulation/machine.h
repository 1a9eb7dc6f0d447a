/**
 * @file
 * @brief A simulated machine: a disk, clocks and memory with their faults, and a process that hosts a member.
 *
 * A process can die in the middle of a call. The call then runs to its end without reaching the disk or the
 * network, and the member is closed afterwards.
 */
#ifndef BLITZDB_TESTS_MACHINE_H
#define BLITZDB_TESTS_MACHINE_H

#include "disk.h"
#include "raft/consensus/member.h"
#include "raft/storage/raft_log.h"
#include "world.h"

enum { MACHINES_MAX = 6 };

/** How a process ends, from mild to severe. */
enum ending { ENDING_NONE, ENDING_KILL, ENDING_POWER, ENDING_WIPE };

/** The active faults; zero means none. A field that ends in `_in` counts down the calls until its fault. */
struct faults {
    int64_t paused_until, slow_until, full_until, down_until;
    /** Clients only read, because a write would block all replies of a partitioned leader. */
    int64_t only_read_until;
    /** Work of each kind waits until this time, as on a disk that hangs or behind a lock. */
    int64_t stalled_until[BZS_WORK_KINDS];
    int64_t cut_until[MACHINES_MAX]; /**< Messages to each other machine are dropped until this time. */
    unsigned file_call_ends_in, tick_ends_in, sync_fails_in, memory_fails_in;
    bool sends_only_pings; /**< All other messages of this machine are lost. */
    bool gets_forged_messages;
};

/** The state that is reset at each start. */
struct process {
    blitzdb *db;
    struct bzs_member *member;
    struct bzs_raft_status raft_status;
    enum ending ending;
    bool may_fail; /**< A fault has been injected that the member need not survive. */
    bool has_work[BZS_WORK_KINDS];
    long block_count;
    enum bzs_admin_op op;        /**< The admin request, until it is complete. */
    const char *request_address; /**< Its address, until the member has been told. */
    const char *request_failure;
    char last_warning[200];
};

/** The thread that does one kind of a member's work. */
struct worker {
    struct actor actor;
    struct machine *machine;
    enum bzs_work kind;
};

struct machine {
    struct disk disk; /**< This comes first, because disk and machine share the environment's `user`. */
    unsigned number, starts;
    blitzdb_env env;
    struct bzs_member_setup setup;
    int64_t clock_offset, clock_ns_per_us, wall_offset;
    int64_t distance; /**< Messages from and to this machine take this much longer. */
    /** The rate of each connection to this machine, or 0 for no limit. Pings do not queue behind other
     * messages. */
    int64_t bytes_per_ms;
    int64_t busy_until[MACHINES_MAX]; /**< The connection from each other machine is busy until this time. */
    uint64_t
        body_bytes; /**< The total size of the entries and snapshot chunks that were sent to this machine. */
    struct faults faults;
    struct actor tick;
    struct worker workers[BZS_WORK_KINDS];
    int64_t sync_span; /**< A scenario makes each flush of the log take this long. */
    struct packet *inbox;
    uint64_t led_term;
    struct bzs_hard_state last_vote;
    struct process process;
};

/** The founders, followed by one spare machine that has no contacts and is not started. */
extern struct machine machines[MACHINES_MAX];
extern unsigned machine_count;

/** Sets up the machines with random settings. The founders start when time passes. */
void machines_begin(unsigned founders);
/** Ends all processes and frees everything. */
void machines_end(void);
/** Returns the leader with the highest term, or NULL. */
struct machine *machines_leader(void);
/** Returns the machine at an address, or NULL. */
struct machine *machine_at(const char *address);

/** Ends the process, if there is one, and restarts it after `down_span`. */
void machine_stop(struct machine *machine, enum ending ending, int64_t down_span);
/** Kills the process or cuts the power, usually for a short time. */
void machine_crash(struct machine *machine);
/** Passes an admin request to the member at its next tick, unless one is in progress. */
void machine_request(struct machine *machine, enum bzs_admin_op op, const char *address);

/** Gives the machine its environment, with its own clocks. */
void machine_init_env(struct machine *machine);
/** Reads the machine's monotonic clock. */
int64_t machine_clock_ms(struct machine *machine);
/** Occasionally lets the other actors run, as if the calling thread had been preempted. */
void machine_preempt(void);

/** Returns true if the machine's process is running. */
static inline bool machine_is_up(const struct machine *machine) {
    return machine->process.member != NULL && machine->process.ending == ENDING_NONE;
}

/** Returns true if the running code is inside some work of this machine. */
static inline bool machine_is_working(const struct machine *machine) {
    for (unsigned kind = 0; kind < BZS_WORK_KINDS; kind++)
        if (machine->workers[kind].actor.is_acting)
            return true;
    return false;
}

/** Returns true if the running code is the thread that steps Raft on this machine, after the start. */
static inline bool machine_is_stepping(const struct machine *machine) {
    return world.running == &machine->tick && machine->process.member != NULL;
}

/** Counts down to a fault. Returns true once, when the count reaches 0. */
static inline bool count_down(unsigned *calls) {
    return *calls > 0 && --*calls == 0;
}

#endif
