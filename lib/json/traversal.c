#include "json/traversal.h"

struct walk {
    bzd_json_visit_fn visit;
    void *user;
    uint64_t rows_left;
};

static blitzdb_status walk_from(struct walk *walk, struct bzd_slice name, const struct bzd_json_node *node) {
    struct bzd_json_children children;
    struct bzd_json_node child;
    blitzdb_status status = walk->visit(walk->user, name, node);
    bzd_json_children_init(&children, node, 0);
    while (status == BLITZDB_OK && bzd_json_next(&children, &name, &child))
        status =
            node->run != 0 && --walk->rows_left == 0 ? BLITZDB_DAMAGED_VALUE : walk_from(walk, name, &child);
    return status;
}

blitzdb_status bzd_json_walk(const struct bzd_json_node *node, bzd_json_visit_fn visit, void *user) {
    return walk_from(&(struct walk){visit, user, bzd_json_row_limit(node)}, bzd_slice_of(NULL, 0), node);
}
