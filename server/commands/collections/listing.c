#include "commands/collections/listing.h"

#include <stdlib.h>
#include <string.h>

#include "base/integer_sort.h"
#include "commands/long.h"
#include "session/dispatch/offload.h"
#include "session/shared/shared.h"

enum { CHECK_INTERVAL_BYTES = 1024 * 1024, ESTIMATE_CHECKS_MIN = 5 };

/** Returns `size`, or the limit on the client's unsent bytes if that is less. */
static uint64_t within_output_limit(const struct bzs_call *call, uint64_t size) {
    int64_t limit = atomic_load_explicit(&call->server->config->output_limits[BZS_OUTPUT_NORMAL].hard,
                                         memory_order_relaxed);

    return limit > 0 && (uint64_t)limit < size ? (uint64_t)limit : size;
}

static bool has_pairs(unsigned shape) {
    return (shape & (BZS_WITH_VALUES | BZS_WITH_SCORES)) != 0 && (shape & BZS_WITHOUT_NAMES) == 0;
}

void bzs_listing_begin(struct bzs_listing *listing, struct bzs_call *call, unsigned shape,
                       const uint64_t *count) {
    if (call->reply->protocol >= 3 && has_pairs(shape) && (shape & (BZS_FLAT | BZS_AS_MAP)) == 0)
        shape |= BZS_NESTED;
    listing->call = call;
    listing->shape = shape;
    listing->count = count;
    listing->start = bzs_reply_stream_end(call->reply);
    listing->check_size = within_output_limit(call, CHECK_INTERVAL_BYTES);
    listing->checks = 0;
    listing->shown = listing->absent = listing->held = 0;
    listing->capacity = BZS_INTEGERS_INLINE;
    listing->integers = listing->few;
}

/**
 * Estimates from the elements so far whether the whole reply is large enough for the job pool. It decides
 * only after several size checks, because a few large elements say little about the others.
 */
static bool will_be_long(const struct bzs_listing *listing) {
    const uint64_t size = bzs_reply_stream_end(listing->call->reply) - listing->start;

    return listing->checks >= ESTIMATE_CHECKS_MIN &&
           size / (listing->shown - 1) * *listing->count / BZS_WEIGHT_BYTES >= BZS_LONG_ELEMENTS &&
           listing->shown <= *listing->count / 2; /* A later restart would waste more than it saves. */
}

bool bzs_listing_check_size(struct bzs_listing *listing) {
    struct bzs_call *call = listing->call;
    const uint64_t unsent = call->reply->size - call->reply->sent;

    listing->check_size = within_output_limit(call, unsent + CHECK_INTERVAL_BYTES);
    listing->checks++;
    call->reply->failed |= unsent > listing->check_size;
    if ((listing->shape & BZS_RESTARTABLE) != 0 && !call->reply->failed && bzs_call_may_suspend(call) &&
        will_be_long(listing) && bzs_offload(call))
        listing->shape ^= BZS_RESTARTABLE | BZS_RESTARTED;
    return !call->reply->failed && (listing->shape & BZS_RESTARTED) == 0;
}

static void announce(struct bzs_reply *reply, unsigned shape, uint64_t count) {
    if (count >
        /* The reply is certain to be too large, so it is not built. */
        BZS_REPLY_SIZE_MAX / (sizeof "$0\r\n\r\n" - 1))
        reply->failed = true;
    else if ((shape & BZS_AS_MAP) != 0)
        bzs_reply_map(reply, count);
    else if ((shape & BZS_AS_SET) != 0)
        bzs_reply_set(reply, count);
    else if ((shape & BZS_AS_ONE) == 0)
        bzs_reply_array(reply, has_pairs(shape) && (shape & BZS_NESTED) == 0 ? 2 * count : count);
}

/**
 * Writes the integers that were buffered for sorting, in ascending order if `sorts` is true. Later elements
 * are written directly, without sorting.
 */
static void write_held(struct bzs_listing *listing, bool sorts) {
    size_t ascending = 1;

    while (ascending < listing->held && listing->integers[ascending - 1] < listing->integers[ascending])
        ascending++;
    if (sorts && ascending < listing->held)
        bzs_sort_integers(listing->integers, listing->held);
    for (size_t i = 0; i < listing->held; i++)
        bzs_reply_bulk_integer(listing->call->reply, listing->integers[i]);
    if (listing->integers != listing->few)
        free(listing->integers);
    listing->integers = listing->few;
    listing->held = 0;
    listing->shape &= ~(unsigned)BZS_ASCENDING;
}

/** Makes room for one more integer. Returns false at the size limit of an intset, or if memory runs out. */
static bool reserve_integer(struct bzs_listing *listing) {
    if ((int64_t)listing->held >= listing->call->server->config->intset_length_max)
        return false;
    if (listing->held < listing->capacity)
        return true;

    int64_t *integers = malloc(2 * listing->capacity * sizeof(*integers));

    if (integers == NULL) {
        listing->call->reply->failed = true;
        return false;
    }
    memcpy(integers, listing->integers, listing->held * sizeof(*integers));
    if (listing->integers != listing->few)
        free(listing->integers);
    listing->integers = integers;
    listing->capacity *= 2;
    return true;
}

static bool parse_name(const blitzdb_element *element, int64_t *number_out) {
    return bzs_parse_integer((struct bzs_slice){element->data, element->size}, number_out);
}

/**
 * Buffers an integer element for sorting and returns true. If the element is not an integer or does not fit,
 * it writes the buffered integers and returns false, and the caller must write the element.
 */
static bool hold(struct bzs_listing *listing, const blitzdb_element *element) {
    int64_t number;
    bool is_integer = parse_name(element, &number);

    if (is_integer && reserve_integer(listing)) {
        listing->integers[listing->held++] = number;
        return true;
    }
    write_held(listing, !is_integer);
    return false;
}

void bzs_listing_skip(struct bzs_listing *listing, const blitzdb_element *element) {
    int64_t number;

    if ((listing->shape & BZS_ASCENDING) != 0 && !parse_name(element, &number))
        write_held(listing, true);
}

static void write_element(struct bzs_reply *reply, unsigned shape, const blitzdb_element *element) {
    if ((shape & BZS_NESTED) != 0)
        bzs_reply_array(reply, 2);
    if ((shape & BZS_WITHOUT_NAMES) == 0)
        bzs_reply_bulk(reply, element->data, element->size);
    if ((shape & BZS_WITH_VALUES) != 0)
        bzs_reply_bulk(reply, element->value, element->value_size);
    if ((shape & BZS_WITH_SCORES) != 0)
        bzs_reply_double(reply, element->score);
}

int bzs_listing_add(void *user, const blitzdb_element *element) {
    struct bzs_listing *listing = user;
    struct bzs_reply *reply = listing->call->reply;
    unsigned shape = listing->shape;

    if (listing->shown++ == 0 && listing->count != NULL)
        announce(reply, shape, *listing->count);
    listing->absent += element == NULL;
    if (!bzs_listing_may_continue(listing))
        return 1;
    if ((shape & BZS_AS_PRESENCE) != 0)
        bzs_reply_integer(reply, element != NULL);
    else if (element == NULL)
        bzs_reply_null(reply);
    else if ((shape & BZS_ASCENDING) == 0 || !hold(listing, element))
        write_element(reply, shape, element);
    return reply->failed;
}

bool bzs_listing_end(struct bzs_listing *listing, blitzdb_status status) {
    struct bzs_reply *reply = listing->call->reply;

    if (listing->held > 0)
        write_held(listing, true);
    if (status != BLITZDB_OK) {
        bzs_reply_truncate(reply, listing->start);
        return bzs_data_succeeded(listing->call, status);
    }
    if (listing->shown > 0)
        return true;
    if ((listing->shape & BZS_AS_ONE) != 0)
        bzs_reply_null(reply);
    else if ((listing->shape & BZS_NULL_IF_NONE) != 0)
        bzs_reply_null_array(reply);
    else if (listing->count != NULL)
        announce(reply, listing->shape, 0);
    return true;
}
