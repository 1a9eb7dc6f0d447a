#include "collections/bulk_add.h"

#include "collections/db_collection_write.h"

/* The buffered elements take at most about this much memory. A larger element is not copied. */
enum { WAITING_BYTES_MAX = 1 << 20 };

void bzd_bulk_add_begin(struct bzd_bulk_add *bulk, blitzdb *value, uint32_t type) {
    const blitzdb_env *env = &value->core->env;
    *bulk = (struct bzd_bulk_add){.value = value, .type = type, .elements.env = env, .bytes.env = env};
}

static blitzdb_status add_now(const struct bzd_bulk_add *bulk, const blitzdb_element elements[],
                              size_t count) {
    blitzdb_outcome outcome;
    const struct bzd_request request = {.run = bzd_run_add,
                                        .type = bulk->type,
                                        .grows = true,
                                        .has_values = true,
                                        .count = count,
                                        .elements = elements,
                                        .results.outcome = &outcome};
    const blitzdb_status status = bzd_request_submit(&request, bulk->value, NULL, 0);
    return status == BLITZDB_OK && outcome.added != count ? BLITZDB_CONDITION_FAILED : status;
}

blitzdb_status bzd_bulk_add_flush(struct bzd_bulk_add *bulk) {
    blitzdb_element *elements = (void *)bulk->elements.data;
    const size_t count = bulk->elements.size / sizeof *elements;
    const uint8_t *at = bulk->bytes.data;
    for (size_t i = 0; i < count; i++) {
        elements[i].data = at;
        elements[i].value = at + elements[i].size;
        at += elements[i].size + elements[i].value_size;
    }
    bulk->elements.size = bulk->bytes.size = 0;
    return count > 0 ? add_now(bulk, elements, count) : BLITZDB_OK;
}

blitzdb_status bzd_bulk_add_element(struct bzd_bulk_add *bulk, const blitzdb_element *element) {
    const size_t size = element->size + element->value_size;
    if (bulk->elements.size + bulk->bytes.size + size > WAITING_BYTES_MAX) {
        blitzdb_status status = bzd_bulk_add_flush(bulk);
        if (status != BLITZDB_OK || size > WAITING_BYTES_MAX)
            return status == BLITZDB_OK ? add_now(bulk, element, 1) : status;
    }
    /* The extra byte gives empty elements an address. */
    if (bzd_buffer_reserve(&bulk->bytes, size + 1) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    (void)bzd_buffer_append(&bulk->bytes, element->data, element->size);
    (void)bzd_buffer_append(&bulk->bytes, element->value, element->value_size);
    return bzd_buffer_append(&bulk->elements, element, sizeof *element);
}

blitzdb_status bzd_bulk_add_end(struct bzd_bulk_add *bulk, blitzdb_status status) {
    if (status == BLITZDB_OK)
        status = bzd_bulk_add_flush(bulk);
    bzd_buffer_deinit(&bulk->elements);
    bzd_buffer_deinit(&bulk->bytes);
    return status;
}
