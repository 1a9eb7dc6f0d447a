/**
 * @file
 * @brief The lookup of commands by name.
 */
#include <string.h>

#include "catalog/lookup.h"

/*
 * The hash table is at most half full, so that probe sequences stay short. 400 commands fill a fifth of it.
 */
enum { SLOT_BITS = 11, SLOT_COUNT = 1 << SLOT_BITS, COMMANDS_MAX = SLOT_COUNT / 2 };
/*
 * RENAMED_SIZE_MAX is the longest name that rename-command may give. A name of up to WORD_SIZE letters is
 * compared as one integer.
 */
enum { RENAMED_SIZE_MAX = 128, WORD_SIZE = 8 };

/** A slot of the hash table: a command, and the values with which a name is compared. */
struct slot {
    const struct bzs_command *command; /**< NULL if the slot is empty. */
    const char *name;                  /**< The declared name, or the name from rename-command. */
    uint64_t word;                     /**< The packed name; see word_of(). */
    uint32_t size;                     /**< The length of the name. */
    /** If true, `word` and `size` identify the name without a string comparison. */
    bool is_exact;
};

/** The command table. It is filled once, and is read-only from then on. */
static struct {
    struct slot slots[SLOT_COUNT];
    const struct bzs_command *list[COMMANDS_MAX];
    const char *names[COMMANDS_MAX]; /**< The name under which each command is called. */
    size_t count;
    size_t row_count;
} catalog;

/**
 * Packs a name into eight bytes: its first and last four bytes, or up to three single bytes. A name of at
 * most eight bytes is included completely. Setting bit 5 turns upper-case letters into lower-case ones, and
 * turns no other byte into a letter.
 */
static uint64_t word_of(const char *name, size_t size) {
    const uint64_t small_letters = 0x2020202020202020;
    uint32_t first = 0;
    uint32_t last = 0;
    if (size >= sizeof(first)) {
        memcpy(&first, name, sizeof(first));
        memcpy(&last, name + size - sizeof(last), sizeof(last));
    } else if (size > 0) {
        first = (uint32_t)(unsigned char)name[0] | (uint32_t)(unsigned char)name[size / 2] << 8 |
                (uint32_t)(unsigned char)name[size - 1] << 16;
    }
    return ((uint64_t)last << 32 | first) | small_letters;
}

/**
 * Returns the first slot to probe, by Fibonacci hashing. Clients cannot add names to the table, so they
 * cannot cause collisions.
 */
static size_t slot_of(uint64_t word, size_t size) {
    return (size_t)((word + size) * 0x9e3779b97f4a7c15 >> (64 - SLOT_BITS));
}

static bool has_only_letters(const char *name) {
    return name[strspn(name, "abcdefghijklmnopqrstuvwxyz")] == '\0';
}

struct bzs_command bzs_command_rows[BZS_COMMAND_ROWS_MAX];

/** Copies a command into the catalog and fills in its derived fields. A row without a name ends a table. */
static struct bzs_command *add_row(const struct bzs_command *declared, const struct bzs_command *parent) {
    struct bzs_command *row = &bzs_command_rows[catalog.row_count++];
    *row = *declared;
    if (row->name != NULL)
        bzs_declaration_complete(row, parent);
    return row;
}

static size_t count_rows(const struct bzs_command *table) {
    size_t count = 0;
    while (table != NULL && table[count].name != NULL)
        count++;
    return count;
}

static void add_slot(const struct bzs_command *command, const char *name) {
    size_t size = strlen(name);
    uint64_t word = word_of(name, size);
    size_t slot = slot_of(word, size);
    while (catalog.slots[slot].command != NULL)
        slot = (slot + 1) % SLOT_COUNT;
    bool is_exact = size <= WORD_SIZE && has_only_letters(name);
    catalog.slots[slot] = (struct slot){command, name, word, (uint32_t)size, is_exact};
}

/** Adds a command and its subcommands. Each gets its own row, and therefore its own id. */
static bool add_command(const struct bzs_command *declared) {
    size_t children = count_rows(declared->subcommands);
    if (catalog.count == COMMANDS_MAX || catalog.row_count + children + 2 > BZS_COMMAND_ROWS_MAX)
        return false;
    struct bzs_command *row = add_row(declared, NULL);
    if (declared->subcommands != NULL) {
        row->subcommands = row + 1;
        for (size_t i = 0; i <= children; i++)
            add_row(&declared->subcommands[i], row);
    }
    catalog.list[catalog.count] = row;
    catalog.names[catalog.count++] = row->name;
    add_slot(row, row->name);
    return true;
}

bool bzs_command_add_table(const struct bzs_command table[]) {
    bool fits = true;
    while (fits && table->name != NULL)
        fits = add_command(table++);
    return fits;
}

size_t bzs_command_row_count(void) {
    return catalog.row_count;
}

const struct bzs_command *bzs_command_find(struct bzs_slice name) {
    if (name.size > RENAMED_SIZE_MAX)
        return NULL;
    uint64_t word = word_of(name.data, name.size);
    const struct slot *slot = &catalog.slots[slot_of(word, name.size)];
    while (slot->command != NULL) {
        if (slot->word == word && slot->size == name.size &&
            (slot->is_exact || bzs_slice_is(name, slot->name)))
            return slot->command;
        slot = slot + 1 < catalog.slots + SLOT_COUNT ? slot + 1 : catalog.slots;
    }
    return NULL;
}

/** Rebuilds the hash table, because an emptied slot would end a probe sequence too early. */
static void fill_slots(void) {
    memset(catalog.slots, 0, sizeof(catalog.slots));
    for (size_t i = 0; i < catalog.count; i++)
        add_slot(catalog.list[i], catalog.names[i]);
}

/** Removes one command from the list. */
static void forget(size_t index) {
    size_t following = --catalog.count - index;
    memmove(&catalog.list[index], &catalog.list[index + 1], following * sizeof(catalog.list[0]));
    memmove(&catalog.names[index], &catalog.names[index + 1], following * sizeof(catalog.names[0]));
}

const char *bzs_command_rename(const char *from, const char *to) {
    const struct bzs_command *command = bzs_command_find((struct bzs_slice){from, strlen(from)});
    size_t index = 0;
    if (command == NULL)
        return "there is no such command";
    if (bzs_command_find((struct bzs_slice){to, strlen(to)}) != NULL)
        return "there is a command of the new name";
    if (strlen(to) > RENAMED_SIZE_MAX)
        return "the new name is too long";
    while (catalog.list[index] != command)
        index++;
    if (to[0] == '\0')
        forget(index);
    else
        catalog.names[index] = to;
    fill_slots();
    return NULL;
}

size_t bzs_command_count(void) {
    return catalog.count;
}

const struct bzs_command *bzs_command_at(size_t index) {
    return index < bzs_command_count() ? catalog.list[index] : NULL;
}

const struct bzs_command *bzs_command_find_child(const struct bzs_command *parent, struct bzs_slice name) {
    size_t own_begin = strlen(parent->name) + 1;
    char initial = name.size > 0 ? bzs_lower(name.data[0]) : '\0';
    for (const struct bzs_command *child = parent->subcommands; child->name != NULL; child++)
        if (child->name[own_begin] == initial && bzs_slice_is(name, child->name + own_begin))
            return child;
    return NULL;
}

const struct bzs_command *bzs_command_find_full(struct bzs_slice full_name) {
    const char *bar = full_name.size > 0 ? memchr(full_name.data, '|', full_name.size) : NULL;
    if (bar == NULL)
        return bzs_command_find(full_name);
    size_t parent_size = (size_t)(bar - full_name.data);
    const struct bzs_command *parent = bzs_command_find((struct bzs_slice){full_name.data, parent_size});
    bool has_children = parent != NULL && parent->subcommands != NULL;
    struct bzs_slice child = {bar + 1, full_name.size - parent_size - 1};
    return has_children ? bzs_command_find_child(parent, child) : NULL;
}
