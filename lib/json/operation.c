#include "json/operation.h"

#include "base/elementary.h"
#include "json/merge.h"
#include "json/text.h"

/** One application of an operation. */
struct step {
    struct bzd_json_editor *editor;
    const struct bzd_json_operation *operation;
    struct bzd_json_node value;
    struct bzd_json_node operand; /**< the first of the operation's values */
    struct bzd_json_target *target;
};

/**
 * A change of an array of `length` elements. New elements replace those in the range [begin, end), and the
 * elements from `tail` on are removed.
 */
struct splice {
    size_t begin, end, tail, length;
};

static enum bzd_json_effect skip(struct step *step) {
    step->target->is_changed = false;
    return BZD_JSON_KEPT;
}

static enum bzd_json_effect fail(struct step *step, blitzdb_status status) {
    (void)bzd_json_editor_note(step->editor, status);
    return BZD_JSON_KEPT;
}

/** Writes the new scalar value that the operation has stored in the target's node. */
static enum bzd_json_effect write_scalar(struct step *step) {
    uint8_t bytes[BZD_JSON_SCALAR_MAX];
    const uint8_t *end = bzd_json_put_scalar(bytes, &step->target->node);
    bzd_json_editor_write(step->editor, bzd_slice_of(bytes, (size_t)(end - bytes)));
    return BZD_JSON_WRITTEN;
}

static enum bzd_json_effect add_member(struct step *step) {
    struct bzd_json_editor *editor = step->editor;
    const bool has_run = step->value.run != 0;
    const size_t offset = has_run ? editor->work.size : bzd_json_editor_open(editor);
    bzd_json_editor_write(editor, bzd_slice_of(step->value.data, step->value.size));
    bzd_json_editor_write_string(editor, step->target->name);
    bzd_json_editor_write(editor, step->operation->values);
    if (!has_run) {
        bzd_json_editor_close(editor, offset, BLITZDB_JSON_OBJECT);
        return BZD_JSON_WRITTEN;
    }
    if (editor->status == BLITZDB_OK)
        bzd_json_editor_add_member(editor, step->value.run,
                                   bzd_slice_of(editor->work.data + offset, editor->work.size - offset));
    editor->work.size = offset;
    return BZD_JSON_KEPT;
}

static enum bzd_json_effect clear(struct step *step) {
    struct bzd_json_node *result = &step->target->node;
    if (bzd_json_is_number(&step->value) && bzd_json_number(&step->value) != 0) {
        result->kind = BLITZDB_JSON_INTEGER;
        result->integer = 0;
        return write_scalar(step);
    }
    if (!bzd_json_is_container(&step->value) || bzd_json_length(&step->value) == 0)
        return skip(step);
    bzd_json_editor_drop(step->editor, &step->value);
    bzd_json_editor_close(step->editor, bzd_json_editor_open(step->editor), step->value.kind);
    return BZD_JSON_WRITTEN;
}

static __int128_t wide_of(const struct bzd_json_node *number) {
    return number->kind == BLITZDB_JSON_UNSIGNED ? (__int128_t)(uint64_t)number->integer : number->integer;
}

/** Calculates with two integers. Returns false if the result is not a signed or unsigned 64-bit integer. */
static bool calculate_exactly(const struct step *step, struct bzd_json_node *result) {
    const __int128_t left = wide_of(&step->value), right = wide_of(&step->operand);
    __int128_t exact = left + right;
    if (step->operation->number != BLITZDB_JSON_INCREMENT) {
        const bool is_power = step->operation->number == BLITZDB_JSON_POWER;
        if (is_power && right < 0)
            return false;
        /* With an exponent above 64, only the powers of -1, 0 and 1 fit. They depend only on the parity of
         * the exponent, so a large exponent is replaced by 66 or 67. */
        const int factors = !is_power ? 1 : right > 66 ? 66 + (int)(right & 1) : (int)right;
        bool is_negative = !is_power && right < 0;
        uint64_t size = !is_power ? (uint64_t)(right < 0 ? -right : right) : 1;
        for (int i = 0; i < factors; i++, is_negative ^= left < 0)
            if (__builtin_mul_overflow(size, (uint64_t)(left < 0 ? -left : left), &size))
                return false;
        exact = is_negative ? -(__int128_t)size : (__int128_t)size;
    }
    result->kind = exact > INT64_MAX ? BLITZDB_JSON_UNSIGNED : BLITZDB_JSON_INTEGER;
    result->integer = (int64_t)(uint64_t)exact;
    return exact >= INT64_MIN && exact <= UINT64_MAX;
}

static enum bzd_json_effect calculate(struct step *step) {
    struct bzd_json_node *result = &step->target->node;
    const unsigned number = step->operation->number;
    if (!bzd_json_is_number(&step->value))
        return skip(step);
    if (step->value.kind == BLITZDB_JSON_DOUBLE || step->operand.kind == BLITZDB_JSON_DOUBLE ||
        !calculate_exactly(step, result)) {
        const double left = bzd_json_number(&step->value), right = bzd_json_number(&step->operand);
        result->kind = BLITZDB_JSON_DOUBLE;
        result->real = number == BLITZDB_JSON_INCREMENT  ? left + right
                       : number == BLITZDB_JSON_MULTIPLY ? left * right
                                                         : bzd_pow(left, right);
        if (!__builtin_isfinite(result->real))
            return fail(step, BLITZDB_OUT_OF_RANGE);
    }
    return write_scalar(step);
}

static enum bzd_json_effect concat(struct step *step) {
    const struct bzd_slice more = bzd_slice_of(step->operand.data, step->operand.size);
    if (step->value.kind != BLITZDB_JSON_STRING)
        return skip(step);
    const size_t size = bzd_json_length(&step->value);
    step->target->result = (int64_t)(size + more.size);
    if (size + more.size > BLITZDB_SIZE_MAX)
        return fail(step, BLITZDB_TOO_LARGE);
    if (step->value.run != 0) {
        bzd_json_editor_extend(step->editor, step->value.run, size, more);
        return BZD_JSON_KEPT;
    }
    const size_t offset = bzd_json_editor_open(step->editor);
    bzd_json_editor_write(step->editor, bzd_slice_of(step->value.data, size));
    bzd_json_editor_write(step->editor, more);
    bzd_json_editor_close(step->editor, offset, BLITZDB_JSON_STRING);
    return BZD_JSON_WRITTEN;
}

static enum bzd_json_effect splice_inline(struct step *step, const struct splice *splice) {
    struct bzd_json_editor *editor = step->editor;
    struct bzd_json_children children;
    struct bzd_json_node child;
    size_t bounds[3]; /* the offsets of `begin`, `end` and `tail` */
    for (size_t i = 0; i < 3; i++) {
        const size_t index = i == 0 ? splice->begin : i == 1 ? splice->end : splice->tail;
        bzd_json_children_init(&children, &step->value, index < splice->length ? index : 0);
        bounds[i] = index < splice->length ? children.position : step->value.size;
        /* The elements in [begin, end) and those from `tail` on are removed, so their runs are dropped. */
        for (size_t k = index; i != 1 && k < (i == 0 ? splice->end : splice->length); k++)
            if (bzd_json_next(&children, NULL, &child))
                bzd_json_editor_drop(editor, &child);
    }
    const size_t offset = bzd_json_editor_open(editor);
    bzd_json_editor_write(editor, bzd_slice_of(step->value.data, bounds[0]));
    bzd_json_editor_write(editor, step->operation->values);
    bzd_json_editor_write(editor, bzd_slice_of(step->value.data + bounds[1], bounds[2] - bounds[1]));
    bzd_json_editor_close(editor, offset, BLITZDB_JSON_ARRAY);
    return BZD_JSON_WRITTEN;
}

static enum bzd_json_effect splice_run(struct step *step, const struct splice *splice) {
    struct bzd_json_editor *editor = step->editor;
    struct bzd_slice rest = step->operation->values;
    bzd_json_editor_drop_elements(editor, &step->value, splice->tail, splice->length);
    bzd_json_editor_drop_elements(editor, &step->value, splice->begin, splice->end);
    if (rest.size == 0)
        return BZD_JSON_KEPT;
    uint64_t rank =
        bzd_json_rank(bzd_json_editor_tree(editor), step->value.run, BZD_JSON_ELEMENT) + splice->begin;
    for (size_t i = 0; i < step->operation->count; i++) {
        struct bzd_json_node element;
        bzd_json_of_packed(rest, &element);
        const struct bzd_json_row row = {step->value.run, BZD_JSON_ELEMENT, bzd_json_bytes(&element)};
        bzd_json_editor_store(editor, BZD_EDIT_INSERT, rank++, &row);
        rest = bzd_slice_of(element.data + element.size, rest.size - row.body.size);
    }
    return BZD_JSON_KEPT;
}

/** Keeps the text of the element that is popped. */
static void take(struct step *step, size_t index) {
    struct bzd_buffer *taken = &step->editor->editing->taken;
    struct bzd_json_node element;
    step->target->text_offset = taken->size;
    if (bzd_json_element(&step->value, index, &element))
        (void)bzd_json_editor_note(step->editor, bzd_json_print(&element, NULL, 0, taken));
    step->target->text_size = taken->size - step->target->text_offset;
}

static size_t clamp(int64_t index, int64_t low, int64_t high) {
    return (size_t)(index < low ? low : index > high ? high : index);
}

static enum bzd_json_effect change_array(struct step *step) {
    const struct bzd_json_operation *operation = step->operation;
    if (step->value.kind != BLITZDB_JSON_ARRAY)
        return skip(step);
    const size_t count = bzd_json_length(&step->value);
    const int64_t length = (int64_t)count, start = operation->start + (operation->start < 0 ? length : 0);
    struct splice splice = {count, count, count, count};
    if (operation->number == BLITZDB_JSON_INSERT) {
        if (start < 0 || start > length)
            return fail(step, BLITZDB_OUT_OF_RANGE);
        splice.begin = splice.end = (size_t)start;
    } else if (operation->number == BLITZDB_JSON_POP && count > 0) {
        splice.begin = clamp(start, 0, length - 1);
        splice.end = splice.begin + 1;
        take(step, splice.begin);
    } else if (operation->number == BLITZDB_JSON_TRIM && count > 0) {
        splice.begin = 0;
        splice.end = clamp(start, 0, length);
        splice.tail = clamp(operation->stop + (operation->stop < 0 ? length : 0), 0, length - 1) + 1;
        splice.tail = splice.tail > splice.end ? splice.tail : splice.end;
    }
    step->target->result = (int64_t)(splice.tail - (splice.end - splice.begin) + operation->count);
    if (step->target->result == length)
        return BZD_JSON_KEPT;
    return step->value.run != 0 ? splice_run(step, &splice) : splice_inline(step, &splice);
}

static enum bzd_json_effect replace(struct step *step, bool is_member) {
    const unsigned number = step->operation->number;
    if (step->target->name.data != NULL)
        return add_member(step);
    if (number == BLITZDB_JSON_MERGE && (step->operand.kind != BLITZDB_JSON_NULL || !is_member)) {
        bzd_json_merge(step->editor, &step->value, &step->operand);
        return BZD_JSON_WRITTEN;
    }
    bzd_json_editor_drop(step->editor, &step->value);
    if (number != BLITZDB_JSON_SET)
        return BZD_JSON_REMOVED;
    bzd_json_editor_write(step->editor, step->operation->values);
    return BZD_JSON_WRITTEN;
}

enum bzd_json_effect bzd_json_operate(struct bzd_json_editor *editor,
                                      const struct bzd_json_operation *operation,
                                      const struct bzd_json_node *value, bool is_member,
                                      struct bzd_json_target *target) {
    struct step step = {.editor = editor, .operation = operation, .value = *value, .target = target};
    step.value.tree = bzd_json_editor_tree(editor);
    bzd_json_of_packed(operation->values, &step.operand);
    target->is_changed = true;
    switch (operation->number) {
    case BLITZDB_JSON_SET:
    case BLITZDB_JSON_MERGE:
    case BLITZDB_JSON_DELETE:
        return replace(&step, is_member);
    case BLITZDB_JSON_CLEAR:
        return clear(&step);
    case BLITZDB_JSON_TOGGLE:
        if (value->kind != BLITZDB_JSON_BOOLEAN)
            return skip(&step);
        target->node.integer = !value->integer;
        return write_scalar(&step);
    case BLITZDB_JSON_INCREMENT:
    case BLITZDB_JSON_MULTIPLY:
    case BLITZDB_JSON_POWER:
        return calculate(&step);
    case BLITZDB_JSON_CONCAT:
        return concat(&step);
    default:
        return change_array(&step);
    }
}
