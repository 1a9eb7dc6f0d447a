#include "json/update.h"

#include "write/evict.h"
#include "write/section.h"

struct update {
    const struct bzd_json_operation *operation;
    /** The document before the call. Its pages do not change until bzd_json_editor_end(). */
    struct bzd_tree original;
    struct bzd_buffer *list;
    struct bzd_json_target *targets;
    size_t count;
    size_t growth;         /**< the total size of the values that will be copied to the targets */
    const uint64_t *order; /**< the indexes of the targets, in the order of their addresses */
    size_t next, row_end;  /**< the range of `order` with the remaining targets of the current row */
    struct bzd_buffer spare;
    bool is_single_set; /**< The operation is SET, and the path has at most one match. */
    bool is_done;       /**< That match has already been replaced. */
    struct bzd_json_editor editor;
};

/**
 * The fast path for the most common update, which replaces one scalar or string in the first row. It returns
 * false if the head (tag and size) of a container around the match would change its length.
 */
static bool replace_directly(struct update *update, const struct bzd_json_match *match) {
    const struct bzd_json_node *node = &match->value;
    const struct bzd_json_match *root = match;
    if (match->is_missing || node->address.run != 0 || bzd_json_is_container(node) || bzd_json_has_run(node))
        return false;
    const struct bzd_slice old = bzd_json_bytes(node), value = update->operation->values;
    while (root->parent != NULL) {
        root = root->parent;
        if (root->value.head_size != (root->value.size - old.size + value.size < 32 ? 1 : 3))
            return false;
    }
    const struct bzd_slice body = bzd_json_bytes(&root->value);
    const struct bzd_json_row row = {.body.size = body.size - old.size + value.size};
    if (row.body.size > BZD_JSON_INLINE_MAX)
        return false;
    uint8_t *to = bzd_json_editor_defer(&update->editor, BZD_EDIT_REPLACE, 0, &row);
    if (to == NULL)
        return true;
    const size_t offset = node->address.offset;
    memcpy(to, body.data, offset);
    memcpy(to + offset, value.data, value.size);
    memcpy(to + offset + value.size, node->data + node->size, body.size - offset - old.size);
    while ((match = match->parent) != NULL)
        (void)bzd_json_put_head(to + match->value.address.offset, match->value.kind,
                                match->value.size - old.size + value.size);
    return true;
}

static blitzdb_status add_target(void *user, const struct bzd_json_match *match) {
    struct update *update = user;
    const struct bzd_json_operation *operation = update->operation;
    const bool is_set = operation->number <= BLITZDB_JSON_MERGE;
    if (is_set && (operation->flags & (match->is_missing ? BLITZDB_ONLY_EXISTING : BLITZDB_ONLY_NEW)) != 0)
        return BLITZDB_CONDITION_FAILED;
    struct bzd_json_target target = {.node = match->is_missing ? match->parent->value : match->value};
    if (match->is_missing)
        target.name = match->name.size > 0 ? match->name : bzd_slice_of("", 0);
    const unsigned depth = target.node.depth + operation->depth + (match->is_missing || !is_set);
    if (depth > BLITZDB_JSON_DEPTH_MAX && (is_set || target.node.kind == BLITZDB_JSON_ARRAY))
        return BLITZDB_INVALID;
    /* Each match gets a copy of the values, so a short request could ask for any amount of memory. */
    if (is_set || target.node.kind ==
                      (operation->number == BLITZDB_JSON_CONCAT ? BLITZDB_JSON_STRING : BLITZDB_JSON_ARRAY))
        update->growth += operation->values.size;
    if (update->growth > BLITZDB_SIZE_MAX)
        return BLITZDB_TOO_LARGE;
    update->is_done = target.is_changed = update->is_single_set && replace_directly(update, match);
    return bzd_buffer_append(update->list, &target, sizeof target);
}

/** Compares two matches by the order in which their rows are rewritten. */
static int compare_rows(const struct bzd_json_node *a, const struct bzd_json_node *b) {
    const uint64_t left[] = {a->row_depth, a->address.run, a->address.number, a->address.skip};
    const uint64_t right[] = {b->row_depth, b->address.run, b->address.number, b->address.skip};
    for (size_t i = 0; i < 4; i++)
        if (left[i] != right[i])
            return left[i] > right[i] ? -1 : 1;
    return 0;
}

static int compare(const struct bzd_json_node *a, const struct bzd_json_node *b) {
    const int order = compare_rows(a, b);
    return order != 0 ? order
                      : (a->address.offset > b->address.offset) - (a->address.offset < b->address.offset);
}

static bool is_before(const void *user, uint64_t a, uint64_t b) {
    const struct bzd_json_target *targets = user;
    return compare(&targets[a].node, &targets[b].node) < 0;
}

static struct bzd_json_target *target_at(const struct update *update, size_t position) {
    return &update->targets[update->order[position]];
}

/** Marks the next target as hidden, so that it is skipped, if one of its ancestors is a target too. */
static blitzdb_status hide_if_nested(void *user, const struct bzd_json_match *match) {
    struct update *update = user;
    struct bzd_json_target *target = &update->targets[update->next++];
    while (!target->is_hidden && (match = match->parent) != NULL) {
        size_t low = 0;
        for (size_t high = update->count - 1; low < high;) {
            const size_t middle = (low + high) / 2;
            if (compare(&target_at(update, middle)->node, &match->value) < 0)
                low = middle + 1;
            else
                high = middle;
        }
        target->is_hidden = compare(&target_at(update, low)->node, &match->value) == 0;
    }
    return BLITZDB_OK;
}

/** Returns the offset of the next target in the current row, or SIZE_MAX if there is none. */
static size_t next_offset(const struct update *update) {
    return update->next < update->row_end ? target_at(update, update->next)->node.address.offset : SIZE_MAX;
}

static bool has_targets(const struct update *update, const struct bzd_json_node *node) {
    return next_offset(update) < node->address.offset + bzd_json_bytes(node).size;
}

static enum bzd_json_effect rewrite(struct update *update, const struct bzd_json_node *node, bool is_member);

/**
 * Finds the child of a container that holds the next target. `begin_out` receives the offset at which the
 * child begins, including the name of a member. Only DELETE and MERGE need that name, because they can remove
 * a member. For other operations, a direct child that is itself the target is used without a search, and the
 * offset is that of its value.
 */
static bool find_child(const struct update *update, struct bzd_json_children *children, size_t *begin_out,
                       struct bzd_json_node *child_out) {
    const struct bzd_json_node *parent = &children->parent, *target = &target_at(update, update->next)->node;
    const size_t offset = (size_t)target->address.offset - parent->address.offset - parent->head_size;
    const unsigned number = update->operation->number;
    if (target->depth == parent->depth + 1 && number != BLITZDB_JSON_DELETE && number != BLITZDB_JSON_MERGE &&
        offset >= children->position && offset < parent->size &&
        target->data - target->head_size == parent->data + offset) {
        *child_out = *target;
        *begin_out = offset;
        children->position = (uint32_t)(offset + bzd_json_bytes(target).size);
        return true;
    }
    *begin_out = bzd_json_skip_to(children, offset);
    return bzd_json_next(children, NULL, child_out);
}

/** Rewrites the children of a container that have targets, and copies the bytes between them. */
static enum bzd_json_effect rewrite_children(struct update *update, const struct bzd_json_node *node) {
    struct bzd_json_editor *editor = &update->editor;
    struct bzd_json_children children;
    struct bzd_json_node child;
    size_t copied = 0, begin;
    const size_t offset = bzd_json_editor_open(editor);
    bzd_json_children_init(&children, node, 0);
    while (has_targets(update, node) && find_child(update, &children, &begin, &child)) {
        const size_t value_begin = children.position - bzd_json_bytes(&child).size;
        const size_t before = editor->work.size + (begin - copied);
        bzd_json_editor_write(editor, bzd_slice_of(node->data + copied, value_begin - copied));
        const enum bzd_json_effect effect = rewrite(update, &child, node->kind == BLITZDB_JSON_OBJECT);
        if (effect == BZD_JSON_KEPT)
            bzd_json_editor_write(editor, bzd_json_bytes(&child));
        if (effect == BZD_JSON_REMOVED && editor->status == BLITZDB_OK)
            editor->work.size = before;
        copied = children.position;
    }
    bzd_json_editor_write(editor, bzd_slice_of(node->data + copied, node->size - copied));
    bzd_json_editor_close(editor, offset, node->kind);
    return BZD_JSON_WRITTEN;
}

/**
 * Applies the operation to a value that has already been rewritten because of targets inside it. The
 * rewritten value is at the end of `work`, from `offset` on.
 */
static enum bzd_json_effect operate_again(struct update *update, size_t offset, bool is_member,
                                          struct bzd_json_target *target) {
    struct bzd_json_editor *editor = &update->editor;
    struct bzd_buffer *spare = &update->spare;
    struct bzd_json_node value;
    spare->size = 0;
    if (!bzd_json_editor_note(
            editor, bzd_buffer_append(spare, editor->work.data + offset, editor->work.size - offset)))
        return BZD_JSON_KEPT;
    editor->work.size = offset;
    bzd_json_of_packed(bzd_slice_of(spare->data, spare->size), &value);
    const enum bzd_json_effect effect =
        bzd_json_operate(editor, update->operation, &value, is_member, target);
    if (effect == BZD_JSON_KEPT)
        bzd_json_editor_write(editor, bzd_json_bytes(&value));
    return effect == BZD_JSON_KEPT ? BZD_JSON_WRITTEN : effect;
}

/**
 * Applies the operation to the targets inside a value of the current row, and then to the value itself if it
 * is a target.
 */
static enum bzd_json_effect rewrite(struct update *update, const struct bzd_json_node *node, bool is_member) {
    struct bzd_json_editor *editor = &update->editor;
    const size_t first = update->next, offset = editor->work.size;
    while (next_offset(update) == node->address.offset)
        update->next++;
    const size_t end = update->next;
    const bool has_inner = bzd_json_is_container(node) && node->run == 0 && has_targets(update, node);
    enum bzd_json_effect effect = has_inner ? rewrite_children(update, node) : BZD_JSON_KEPT;
    if (first == end || target_at(update, first)->is_hidden || editor->status != BLITZDB_OK)
        return effect;
    struct bzd_json_target *target = target_at(update, first);
    effect = has_inner ? operate_again(update, offset, is_member, target)
                       : bzd_json_operate(editor, update->operation, node, is_member, target);
    for (size_t i = first + 1; i < end && effect != BZD_JSON_REMOVED; i++)
        *target_at(update, i) = *target;
    return effect;
}

static uint64_t rank_of(const struct bzd_tree *tree, const struct bzd_json_address *address) {
    return bzd_json_rank(tree, address->run, address->number) + address->skip;
}

/** Returns the rank that a row of the original document has in the edited document. */
static uint64_t current_rank(struct update *update, const struct bzd_json_address *address,
                             uint64_t old_rank) {
    const struct bzd_tree *tree = bzd_json_editor_tree(&update->editor);
    return tree->root == update->original.root ? old_rank : rank_of(tree, address);
}

static void rewrite_row(struct update *update, const struct bzd_json_node *first) {
    struct bzd_json_editor *editor = &update->editor;
    const struct bzd_json_address address = first->address;
    struct bzd_json_node node = {.depth = first->row_depth};
    struct bzd_json_row row;
    struct bzd_slice name;
    uint64_t rank = rank_of(&update->original, &address);
    if (!bzd_json_row_at(&update->original, rank, address.run, &row) ||
        !bzd_json_row_value(&row, &name, &node)) {
        (void)bzd_json_editor_note(editor, BLITZDB_DAMAGED_VALUE);
        return;
    }
    editor->work.size = 0;
    (void)bzd_json_editor_note(
        editor, bzd_buffer_reserve(&editor->work, row.body.size + update->operation->values.size + 64));
    bzd_json_editor_write(editor, bzd_slice_of(row.body.data, node.address.offset));
    const enum bzd_json_effect effect = rewrite(update, &node, name.data != NULL);
    const struct bzd_slice body = bzd_slice_of(editor->work.data, editor->work.size);
    /* A SET is a write even if the value stays the same, so that WATCH detects it. */
    const bool is_same = effect == BZD_JSON_WRITTEN && update->operation->number != BLITZDB_JSON_SET &&
                         bzd_slice_equal(body, row.body);
    if (editor->status != BLITZDB_OK || effect == BZD_JSON_KEPT || is_same)
        return;
    rank = current_rank(update, &address, rank);
    row.body = body;
    if (effect == BZD_JSON_WRITTEN)
        bzd_json_editor_store(editor, BZD_EDIT_REPLACE, rank, &row);
    else if (name.data != NULL)
        bzd_json_editor_cut_member(editor, row.run, name);
    else
        bzd_json_editor_cut(editor, rank, rank + 1);
}

static void rewrite_rows(struct update *update) {
    for (update->next = 0; update->next < update->count && update->editor.status == BLITZDB_OK;
         update->next = update->row_end) {
        const struct bzd_json_node *first = &target_at(update, update->next)->node;
        for (update->row_end = update->next + 1;
             update->row_end < update->count &&
             compare_rows(first, &target_at(update, update->row_end)->node) == 0;)
            update->row_end++;
        rewrite_row(update, first);
    }
}

/**
 * Returns CONDITION_FAILED for a SET or a MERGE without targets, and MEMORY_LIMIT if the copies of the values
 * do not fit within the memory limit.
 */
static blitzdb_status check_targets(const struct update *update) {
    const struct bzd_editing *editing = update->editor.editing;
    const struct bzd_txn *txn = editing->subject.txn;
    if (update->count == 0 && update->operation->number <= BLITZDB_JSON_MERGE)
        return BLITZDB_CONDITION_FAILED;
    /* The memory check at the start of the call covered only one copy of the values. Keys cannot be evicted
     * while the locks are held, so more copies are accepted if eviction can make room after the call. */
    const bool fits = update->growth <= update->operation->values.size ||
                      (txn != NULL && bzd_passes_limit(txn->db)) ||
                      bzd_evict_has_room(editing->core, update->growth) ||
                      bzd_evict_can_make_room(editing->core, update->growth);
    return fits ? BLITZDB_OK : BLITZDB_MEMORY_LIMIT;
}

static void update_matches(struct update *update, const struct bzd_json_path *path) {
    struct bzd_json_editor *editor = &update->editor;
    const unsigned number = update->operation->number;
    struct bzd_json_node root;
    uint64_t only = 0;
    bzd_json_root(&update->original, &root);
    update->is_single_set = number == BLITZDB_JSON_SET && path->is_definite;
    update->is_done = false;
    update->growth = 0;
    const unsigned flags = number <= BLITZDB_JSON_MERGE ? BZD_JSON_PATH_MISSING : 0;
    if (!bzd_json_editor_note(editor, bzd_json_path_evaluate(path, &root, flags, add_target, update)) ||
        update->is_done)
        return;
    update->targets = (void *)update->list->data;
    update->count = update->list->size / sizeof *update->targets;
    if (!bzd_json_editor_note(editor, check_targets(update)))
        return;
    uint64_t *order =
        update->count > 1 ? bzd_alloc(editor->work.env, 2 * update->count * sizeof *order) : &only;
    update->order = order;
    if (order == NULL) {
        editor->status = BLITZDB_NO_MEMORY;
    } else if (order != &only) {
        for (size_t i = 0; i < update->count; i++)
            order[i] = i;
        bzd_json_sort(order, update->count, is_before, update->targets);
        update->next = 0;
        if (number == BLITZDB_JSON_DELETE)
            editor->status = bzd_json_path_evaluate(path, &root, 0, hide_if_nested, update);
    }
    rewrite_rows(update);
    if (order != &only)
        bzd_free(editor->work.env, order);
    update->order = NULL;
}

/** Sets or removes the whole document, without reading the old one. */
static void update_root(struct update *update) {
    struct bzd_json_editor *editor = &update->editor;
    const struct bzd_json_operation *operation = update->operation;
    const uint64_t rows = bzd_value_count(&editor->editing->value);
    const struct bzd_json_target target = {.is_changed = true};
    const bool is_removal = operation->number == BLITZDB_JSON_DELETE;
    if ((operation->flags & (rows > 0 ? BLITZDB_ONLY_NEW : BLITZDB_ONLY_EXISTING)) != 0)
        editor->status = BLITZDB_CONDITION_FAILED;
    else
        editor->status = bzd_buffer_append(update->list, &target, sizeof target);
    bzd_json_editor_cut(editor, !is_removal, rows);
    if (!is_removal)
        bzd_json_editor_store(editor, rows > 0 ? BZD_EDIT_REPLACE : BZD_EDIT_INSERT, 0,
                              &(struct bzd_json_row){.body = operation->values});
}

blitzdb_status bzd_json_update(struct bzd_editing *editing, const struct bzd_json_operation *operation,
                               const struct bzd_json_path *path, struct bzd_buffer *targets) {
    const bool is_root = path->step_count == 0, is_there = editing->value.trees->root != 0;
    if (!is_there && !(is_root && operation->number <= BLITZDB_JSON_MERGE))
        return BLITZDB_NOT_FOUND;
    struct update update; /* The structure is large, so each member is set only when needed. */
    update.operation = operation;
    update.original = editing->value.trees[0];
    update.list = targets;
    update.spare = (struct bzd_buffer){.env = targets->env};
    bzd_json_editor_begin(&update.editor, editing, targets->env);
    if (is_root &&
        (!is_there || operation->number == BLITZDB_JSON_SET || operation->number == BLITZDB_JSON_DELETE))
        update_root(&update);
    else
        update_matches(&update, path);
    bzd_free(targets->env, update.spare.data);
    return bzd_json_editor_end(&update.editor);
}
