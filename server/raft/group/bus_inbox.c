#include "raft/group/bus_inbox.h"

#include <stdlib.h>
#include <string.h>

#include "jobs/job_pool.h"
#include "telemetry/messages.h"

/*
 * The limit for waiting messages. One message counts as at most half of it, so that a huge message leaves
 * room for later ones.
 */
enum { WAITING_BYTES_MAX = 256 << 20 };

struct delivery {
    struct bzs_job job;
    struct bzs_bus_inbox *inbox;
    uint8_t kind;
    struct bzs_input message;
    char from[];
};

static size_t weigh(const struct bzs_input *message) {
    size_t size = bzs_input_size(message);
    return sizeof(struct delivery) + (size < WAITING_BYTES_MAX / 2 ? size : WAITING_BYTES_MAX / 2);
}

static void destroy(struct delivery *delivery) {
    delivery->inbox->waiting_bytes -= weigh(&delivery->message);
    bzs_input_deinit(&delivery->message);
    free(delivery);
}

static void deliver(struct bzs_job *job) {
    struct delivery *delivery = BZS_LINK_OWNER(job, struct delivery, job);
    const struct bzs_bus_inbox *inbox = delivery->inbox;
    const struct bzs_input *message = &delivery->message;
    inbox->deliver(inbox->user, delivery->from, delivery->kind,
                   (struct bzs_slice){message->data + message->begin, bzs_input_size(message)});
    destroy(delivery);
}

void bzs_bus_inbox_take(struct bzs_bus_inbox *inbox, const char *from, uint8_t kind,
                        struct bzs_input *message) {
    size_t from_size = strlen(from) + 1;
    struct delivery *delivery =
        inbox->waiting_bytes < WAITING_BYTES_MAX ? malloc(sizeof(*delivery) + from_size) : NULL;
    if (delivery == NULL && !inbox->is_dropping)
        bzs_say(inbox->messages, BZS_WARNING,
                "group: messages from %s arrive faster than they can be delivered; dropping some", from);
    inbox->is_dropping = delivery == NULL;
    if (delivery == NULL)
        return;
    *delivery = (struct delivery){.job.run = deliver, .inbox = inbox, .kind = kind, .message = *message};
    memcpy(delivery->from, from, from_size);
    *message = (struct bzs_input){0};
    inbox->waiting_bytes += weigh(&delivery->message);
    if (!bzs_job_pool_submit(inbox->jobs, BZS_JOB_BUS, &delivery->job))
        destroy(delivery);
}

void bzs_bus_inbox_receive(struct bzs_bus_inbox *inbox, const char *from, uint8_t kind,
                           struct bzs_slice message) {
    struct bzs_input copy = {0};
    if (inbox->waiting_bytes == 0)
        inbox->deliver(inbox->user, from, kind, message);
    else if (message.size > 0 && bzs_input_append(&copy, message.data, message.size))
        bzs_bus_inbox_take(inbox, from, kind, &copy);
    bzs_input_deinit(&copy);
}
