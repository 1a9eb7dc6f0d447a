/**
 * @file
 * @brief Sends forged Raft messages to the members of a simulated group. They may fail, but not crash, hang
 * or leak.
 *
 * An input message is three bytes (receiver, sender and the time that passes; size; whether the leader writes
 * or saves), followed by its XOR difference from a message with the right ids and term. So most inputs pass
 * those checks.
 */
#include <string.h>

#include "data.h"
#include "network.h"
#include "raft/consensus/raft_message.h"

enum { FOUNDERS = 3, MESSAGES_MAX = 16 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void forge(struct machine *to, struct machine *from, const uint8_t *difference, size_t size) {
    const struct bzs_group_view *view = &from->process.raft_status.view;
    struct bzs_raft_message message = {.group_id = view->group_id,
                                       .from = view->id,
                                       .to = to->process.raft_status.view.id,
                                       .term = view->term,
                                       .index_term = view->term,
                                       .entry_term = view->term,
                                       .timestamp_ms = (uint64_t)machine_clock_ms(from),
                                       .address = from->setup.address};
    char bytes[BZS_RAFT_HEADER_SIZE_MAX + UINT8_MAX] = {0};
    (void)bzs_raft_message_encode_header(&message, bytes);
    for (size_t i = 0; i < size; i++)
        bytes[i] = (char)(bytes[i] ^ difference[i]);
    network_send(from, to->setup.address, (struct bzs_slice){bytes, size}, (struct bzs_slice){0});
}

static void use_leader(uint8_t how) {
    struct machine *leader = machines_leader();
    if (leader != NULL && (how & 1) != 0)
        (void)data_write(leader->process.db);
    if (leader != NULL && (how & 2) != 0)
        bzs_member_save(leader->process.member);
}

static bool has_leader(void) {
    return machines_leader() != NULL;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    world_begin(1);
    machines_begin(FOUNDERS);
    for (unsigned i = 0; i < machine_count; i++) {
        machines[i].faults.gets_forged_messages = true;
        wake(&machines[i].tick, 0);
    }
    world_await(has_leader, "there is a leader");
    for (unsigned i = 0; i < MESSAGES_MAX && size > 3 && data[1] > 0; i++) {
        size_t length = data[1] < size - 3 ? data[1] : size - 3;
        use_leader(data[2]);
        forge(&machines[data[0] & 3], &machines[data[0] >> 2 & 3], data + 3, length);
        world_pass((data[0] >> 4) * TIMEOUT / 10);
        data += 3 + length;
        size -= 3 + length;
    }
    world_pass(TIMEOUT);
    machines_end();
    return 0;
}
