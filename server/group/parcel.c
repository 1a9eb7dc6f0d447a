#include "group/parcel.h"

#include <stdlib.h>
#include <string.h>

#include "consensus/member.h"

/* A member sends again what was lost; nobody repeats a note. */
enum { LETTERS_WEIGHT_MAX = 16 << 20, NOTES_WEIGHT_MAX = 128 << 20, NOTE_SIZE_MAX = 1 << 30 };

size_t bzs_parcel_size_max(uint8_t kind) {
    return kind == BZS_PARCEL_LETTER ? (size_t)BZS_LETTER_SIZE_MAX : (size_t)NOTE_SIZE_MAX;
}

struct bzs_parcel *bzs_parcel_create(const char *address, uint8_t kind, struct bzs_slice message) {
    if (message.size > bzs_parcel_size_max(kind))
        return NULL;
    struct bzs_parcel *parcel = malloc(sizeof(*parcel) + message.size + strlen(address) + 1);
    if (parcel == NULL)
        return NULL;
    *parcel = (struct bzs_parcel){.size = message.size, .kind = kind};
    if (message.size > 0)
        memcpy(parcel->bytes, message.data, message.size);
    parcel->address = memcpy(parcel->bytes + message.size, address, strlen(address) + 1);
    return parcel;
}

/** Its memory, but so that one huge note for each member leaves room for those that follow. */
static size_t weigh(const struct bzs_parcel *parcel) {
    size_t most = NOTES_WEIGHT_MAX / BZS_MEMBERS_MAX;
    return sizeof(*parcel) + (parcel->size < most ? parcel->size : most);
}

bool bzs_parcels_add(struct bzs_parcels *parcels, struct bzs_parcel *parcel) {
    if (parcels->weight >= (parcel->kind == BZS_PARCEL_LETTER ? LETTERS_WEIGHT_MAX : NOTES_WEIGHT_MAX)) {
        free(parcel);
        return false;
    }
    parcel->next = NULL;
    *(parcels->first != NULL ? &parcels->last->next : &parcels->first) = parcel;
    parcels->last = parcel;
    parcels->weight += weigh(parcel);
    return true;
}

struct bzs_parcel *bzs_parcels_take(struct bzs_parcels *parcels) {
    struct bzs_parcel *parcel = parcels->first;
    if (parcel != NULL) {
        parcels->first = parcel->next;
        parcels->weight -= weigh(parcel);
    }
    return parcel;
}

void bzs_parcels_clear(struct bzs_parcels *parcels) {
    while (parcels->first != NULL)
        free(bzs_parcels_take(parcels));
}
