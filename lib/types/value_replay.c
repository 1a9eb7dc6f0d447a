#include "types/value_replay.h"

#include "types/value_load.h"

/**
 * Most records have few PUTs, which are collected on the stack. PUTS_MAX limits the memory for larger
 * records.
 */
enum { FEW_PUTS = 32, PUTS_MAX = 2048 };

/** Consecutive PUTs that are decoded but not yet applied. */
struct puts {
    blitzdb_element *elements;
    size_t count;
    blitzdb_element few[FEW_PUTS];
};

/** Applies the collected PUTs. */
static blitzdb_status flush(struct bzd_value *value, struct puts *puts) {
    const size_t count = puts->count;
    puts->count = 0;
    return count > 0 ? bzd_value_put_all(value, puts->elements, count) : BLITZDB_OK;
}

static blitzdb_status collect(struct bzd_value *value, struct puts *puts, const blitzdb_element *element) {
    if (puts->count == FEW_PUTS && puts->elements == puts->few) {
        blitzdb_element *many = bzd_alloc(value->trees->home.heap->arenas->env, PUTS_MAX * sizeof *many);
        if (many == NULL)
            return BLITZDB_NO_MEMORY;
        puts->elements = memcpy(many, puts->few, sizeof puts->few);
    }
    puts->elements[puts->count++] = *element;
    return puts->count == PUTS_MAX ? flush(value, puts) : BLITZDB_OK;
}

blitzdb_status bzd_value_replay(struct bzd_value *value, struct bzd_slice edits) {
    struct bzd_cursor cursor = bzd_cursor_over(edits);
    struct bzd_edit edit;
    struct puts puts; /* Zeroing the whole structure would be slow. */
    blitzdb_status status = BLITZDB_OK;
    puts.elements = puts.few;
    puts.count = 0;
    while (status == BLITZDB_OK && cursor.at < cursor.end && bzd_edit_decode(&cursor, &edit)) {
        struct bzd_found found;
        const bool is_alone = puts.count == 0 && cursor.at == cursor.end;
        if (edit.kind == BZD_EDIT_PUT && !is_alone)
            status = collect(value, &puts, &edit.element);
        else if ((status = flush(value, &puts)) == BLITZDB_OK && bzd_value_can_apply(value, &edit, &found))
            status = value->type->apply(value->trees, &edit, &found);
    }
    if (status == BLITZDB_OK)
        status = flush(value, &puts);
    if (puts.elements != puts.few)
        bzd_free(value->trees->home.heap->arenas->env, puts.elements);
    return status;
}
