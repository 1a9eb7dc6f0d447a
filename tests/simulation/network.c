#include "network.h"

#include <string.h>

#include "invariants.h"

static struct {
    unsigned loses_one_in, doubles_one_in, delays_one_in;
    int64_t latency;
} network;

static unsigned choose_rate(void) {
    return one_in(3) ? 0 : 8u << below(5);
}

void network_begin(void) {
    network.loses_one_in = choose_rate();
    network.doubles_one_in = choose_rate();
    network.delays_one_in = choose_rate();
    network.latency = up_to(TIMEOUT / 8);
}

static bool happens(unsigned rate, uint64_t *count) {
    bool does = !world.is_calm && one_in(rate);
    *count += does;
    return does;
}

static void post(unsigned sender, struct machine *to, struct bzs_slice message, int64_t departure,
                 bool is_late) {
    const size_t size = message.size;
    struct packet *packet = resize(NULL, sizeof(*packet) + size);
    *packet = (struct packet){.arrival = departure + MS / 2, .sender = sender, .size = size};
    memcpy(packet->bytes, message.data, size);
    packet->arrival += machines[sender].distance + to->distance;
    if (!world.is_calm)
        packet->arrival += is_late ? up_to(8 * TIMEOUT) : below((uint64_t)network.latency);
    struct packet **place = &to->inbox;
    while (*place != NULL && (*place)->arrival <= packet->arrival)
        place = &(*place)->next;
    packet->next = *place;
    *place = packet;
    if (machine_is_up(to))
        wake(&to->tick, packet->arrival);
}

/** Queues a message on a connection, and returns the time at which its last byte leaves. Only the body
 * counts, because real chunks are much larger than simulated ones. */
static int64_t enqueue(const struct machine *from, struct machine *to, size_t size) {
    int64_t *busy_until = &to->busy_until[from->number];
    if (*busy_until < world.now)
        *busy_until = world.now;
    if (to->bytes_per_ms > 0)
        *busy_until += (int64_t)size * MS / to->bytes_per_ms;
    return *busy_until;
}

static void transmit(struct machine *from, const char *address, struct bzs_slice header,
                     struct bzs_slice body, bool is_ping) {
    struct machine *to = machine_at(address);
    machine_preempt();
    if (to == NULL || from->process.ending != ENDING_NONE || world.now < from->faults.cut_until[to->number] ||
        (from->faults.sends_only_pings && !is_ping) || happens(network.loses_one_in, &counts.lost_messages))
        return;
    size_t size = header.size + body.size;
    char *bytes = memcpy(resize(NULL, size + 1), header.data, header.size);
    if (body.size > 0)
        memcpy(bytes + header.size, body.data, body.size);
    counts.messages++;
    invariants_check_message(from, bytes, size);
    to->body_bytes += body.size;
    const int64_t departure = is_ping ? world.now : enqueue(from, to, body.size);
    post(from->number, to, (struct bzs_slice){bytes, size}, departure,
         happens(network.delays_one_in, &counts.late_messages));
    if (happens(network.doubles_one_in, &counts.duplicated_messages))
        post(from->number, to, (struct bzs_slice){bytes, size}, departure, true);
    free(bytes);
}

void network_send(void *user, const char *address, struct bzs_slice header, struct bzs_slice body) {
    transmit(user, address, header, body, false);
}

void network_send_ping(void *user, const char *address, struct bzs_slice header, struct bzs_slice body) {
    transmit(user, address, header, body, true);
}

void network_deliver(struct machine *machine, int64_t until) {
    for (struct packet *packet; (packet = machine->inbox) != NULL && packet->arrival <= until; free(packet)) {
        machine->inbox = packet->next;
        if (!machine_is_up(machine))
            continue;
        trace("m%u message: from m%u, %zu bytes", machine->number, packet->sender, packet->size);
        bzs_member_receive(machine->process.member, packet->bytes, packet->size);
    }
    if (machine->inbox != NULL)
        wake(&machine->tick, machine->inbox->arrival);
}
