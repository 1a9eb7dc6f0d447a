/** Copies requests and calls with all their arguments, so that a batch can run them later. */
#include "collections/request.h"

/** Copies bytes to `*to`, advances it, and returns the copy. It returns NULL for NULL. */
static const void *copy_bytes(uint8_t **to, const void *data, size_t size) {
    if (data == NULL)
        return NULL;
    *to += size;
    return memcpy(*to - size, data, size);
}

struct bzd_request *bzd_request_copy(const struct bzd_request *request, const blitzdb_env *env) {
    struct copy {
        struct bzd_request request;
        blitzdb_range range;
        blitzdb_element elements[];
    } * copy;
    blitzdb_range range = request->range != NULL ? *request->range : (blitzdb_range){0};
    size_t bytes = bzd_request_bytes(request) + range.min_size + range.max_size;
    copy = bzd_alloc(env, sizeof *copy + request->count * sizeof *copy->elements + bytes);
    if (copy == NULL)
        return NULL;
    uint8_t *to = (uint8_t *)(copy->elements + request->count);
    for (size_t i = 0; i < request->count; i++) {
        blitzdb_element *element = &copy->elements[i];
        *element = request->elements[i];
        element->data = copy_bytes(&to, element->data, element->size);
        element->value = copy_bytes(&to, element->value, bzd_request_value_size(request, i));
    }
    range.min = copy_bytes(&to, range.min, range.min_size);
    range.max = copy_bytes(&to, range.max, range.max_size);
    copy->range = range;
    copy->request = *request;
    copy->request.elements = copy->elements;
    copy->request.range = &copy->range;
    copy->request.results = (struct bzd_results){0};
    return &copy->request;
}

struct bzd_call *bzd_call_copy(const struct bzd_call *call, const blitzdb_env *env) {
    struct copy {
        struct bzd_call call;
        blitzdb_key sources[];
    } * copy;
    size_t bytes = call->arguments.size + call->more.size + call->target.size;
    for (size_t i = 0; i < call->count; i++)
        bytes += sizeof *call->sources + call->sources[i].size;
    for (size_t i = 0; i < call->element_count; i++)
        bytes += sizeof *call->elements + call->elements[i].size;
    copy = bzd_alloc(env, sizeof *copy + bytes);
    if (copy == NULL)
        return NULL;
    blitzdb_element *elements = (void *)(copy->sources + call->count);
    uint8_t *to = (uint8_t *)(elements + call->element_count);
    copy->call = *call;
    copy->call.sources = copy->sources;
    copy->call.elements = elements;
    copy->call.results = NULL;
    copy->call.arguments.data = copy_bytes(&to, call->arguments.data, call->arguments.size);
    copy->call.more.data = copy_bytes(&to, call->more.data, call->more.size);
    copy->call.target.data = copy_bytes(&to, call->target.data, call->target.size);
    for (size_t i = 0; i < call->count; i++) {
        copy->sources[i] = call->sources[i];
        copy->sources[i].data = copy_bytes(&to, call->sources[i].data, call->sources[i].size);
    }
    for (size_t i = 0; i < call->element_count; i++) {
        elements[i] = call->elements[i];
        elements[i].data = copy_bytes(&to, elements[i].data, elements[i].size);
    }
    return &copy->call;
}
