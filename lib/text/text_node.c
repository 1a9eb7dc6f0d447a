#include "text/text_node.h"

void *bzd_text_node_create(struct bzd_text_memory *memory, size_t size, unsigned height) {
    struct bzd_text_node *node = bzd_alloc_zeroed(memory->env, size);
    if (node == NULL)
        return NULL;
    *node = (struct bzd_text_node){.owners = 1, .size = (uint16_t)size, .height = (uint8_t)height};
    memory->bytes += size;
    return node;
}

void bzd_text_node_destroy(struct bzd_text_memory *memory, struct bzd_text_node *node) {
    memory->bytes -= node->size;
    bzd_free(memory->env, node);
}

bool bzd_text_node_resize(struct bzd_text_memory *memory, struct bzd_text_node **link, size_t size) {
    struct bzd_text_node *node = bzd_realloc(memory->env, *link, size);
    if (node == NULL)
        return false;
    memory->bytes += (uint64_t)size - node->size;
    node->size = (uint16_t)size;
    *link = node;
    return true;
}

bool bzd_text_node_copy(const struct bzd_text_memory *memory, struct bzd_text_node **link) {
    struct bzd_text_node *node = *link, *copy = bzd_alloc(memory->env, node->size);
    if (copy == NULL)
        return false;
    *link = memcpy(copy, node, node->size);
    copy->owners = 1;
    node->owners--;
    for (unsigned i = 0; node->height > 0 && i < node->count; i++)
        bzd_text_node_children(node)[i]->owners++;
    return true;
}

void bzd_text_node_release(struct bzd_text_node *root, const blitzdb_env *env) {
    if (root == NULL || --root->owners > 0)
        return;
    for (unsigned i = 0; root->height > 0 && i < root->count; i++)
        bzd_text_node_release(bzd_text_node_children(root)[i], env);
    bzd_free(env, root);
}

struct bzd_text_node *bzd_text_node_free_step(struct bzd_text_node *root, const blitzdb_env *env) {
    if (root->height > 1 && root->count > 0) {
        if (bzd_text_node_free_step(bzd_text_node_children(root)[root->count - 1], env) == NULL)
            root->count--;
        return root;
    }
    bzd_text_node_release(root, env);
    return NULL;
}
