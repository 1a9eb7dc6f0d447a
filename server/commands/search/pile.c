#include "commands/search/pile.h"

#include <stdint.h>
#include <stdlib.h>

struct bzs_pile_piece {
    struct bzs_pile_piece *below;
    max_align_t items[];
};

void *bzs_pile_take(struct bzs_pile *pile, size_t count, size_t item_size) {
    if (count > SIZE_MAX / 2 / item_size)
        return NULL;
    struct bzs_pile_piece *piece = calloc(1, sizeof(*piece) + count * item_size);
    if (piece == NULL)
        return NULL;
    piece->below = pile->top;
    pile->top = piece;
    return piece->items;
}

char *bzs_pile_copy(struct bzs_pile *pile, struct bzs_slice text) {
    char *copy = bzs_pile_take(pile, text.size + 1, 1);
    if (copy != NULL && text.size > 0)
        memcpy(copy, text.data, text.size);
    return copy;
}

void bzs_pile_deinit(struct bzs_pile *pile) {
    while (pile->top != NULL) {
        struct bzs_pile_piece *piece = pile->top;
        pile->top = piece->below;
        free(piece);
    }
}
