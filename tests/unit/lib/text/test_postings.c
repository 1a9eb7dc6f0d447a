/** The tree of postings and the document table, compared with plain arrays. */
#include <criterion/criterion.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "mem_env.h"
#include "rng.h"
#include "text/documents.h"
#include "text/postings.h"

enum { WORDS = 600, SLOTS = 600 };

static struct mem_env *env;
static struct bzd_text_memory memory;
static char words[WORDS][BZD_WORD_SIZE_MAX + 1];

/** A tree, and the postings that it should have. */
struct tree {
    struct bzd_text_node *root;
    bool has[WORDS][SLOTS];
};

static int compare_words(const void *a, const void *b) {
    return strcmp(a, b);
}

/** Makes words of all sizes, many of which share their first 16 bytes. */
static void begin(void) {
    env = mem_env_create(1);
    memory = (struct bzd_text_memory){mem_env_table(env), 0};
    for (int i = 1; i < WORDS; i++)
        (void)snprintf(words[i], sizeof words[i], "%0*d",
                       i % 3 == 0 ? i % (BZD_WORD_SIZE_MAX + 1) : i % 3 * 9 - 8, i);
    qsort(words, WORDS, sizeof words[0], compare_words);
}

static void end(void) {
    cr_assert_eq(mem_env_live_memory(env), 0);
    mem_env_destroy(env);
}

TestSuite(postings, .init = begin, .fini = end);

static struct bzd_slice word_at(size_t word) {
    return bzd_slice_of(words[word], strlen(words[word]));
}

/** Every document has two fields, and the documents are far enough apart to need several runs. */
static uint64_t posting_at(size_t slot) {
    return (uint64_t)(slot / 2 * 1000) << BZD_POSTING_DOCUMENT_SHIFT |
           (slot % 2 != 0 ? 1 << BZD_POSTING_FIELD_SHIFT | BZD_POSTING_REPEATS : 0) | 1;
}

static bool change(struct tree *tree, size_t word, size_t slot, bool adds) {
    const enum bzd_posting_outcome outcome =
        bzd_postings_change(&tree->root, &memory, word_at(word), posting_at(slot), adds);
    if (outcome == BZD_POSTING_NO_MEMORY)
        return false;
    if ((outcome == BZD_POSTING_UNCHANGED) != (tree->has[word][slot] == adds))
        cr_assert_fail("wrong outcome for word %zu, slot %zu", word, slot);
    tree->has[word][slot] = adds;
    return true;
}

static void check_word(const struct tree *tree, size_t word) {
    struct bzd_posting_run run, first;
    bool goes_on = bzd_postings_seek(tree->root, word_at(word), 0, &first);
    uint64_t count = 0;
    size_t seen = 0;
    run = first;
    for (size_t slot = 0; slot < SLOTS; slot++) {
        if (!tree->has[word][slot])
            continue;
        if (!goes_on || !bzd_slice_equal(run.word, word_at(word)) ||
            (run.upper | *run.at) != posting_at(slot))
            cr_assert_fail("word %zu lacks slot %zu", word, slot);
        count += slot % 2 == 0;
        seen++;
        goes_on = ++run.at < run.end || bzd_postings_next_run(tree->root, &run);
    }
    cr_assert(!goes_on || bzd_slice_compare(run.word, word_at(word)) > 0);
    if (seen == 0)
        return;
    cr_assert_eq(bzd_postings_count(tree->root, &first), count);
    cr_assert_eq(bzd_postings_next_word(tree->root, &first), goes_on);
    cr_assert(!goes_on || first.at == run.at);
}

static void check(const struct tree *tree) {
    for (size_t word = 0; word < WORDS; word++)
        check_word(tree, word);
}

/** The tree grows to three levels and shrinks to nothing, while an older version stays as it was. */
Test(postings, follow_random_changes) {
    static struct tree tree, old;
    struct rng rng = {7};
    for (unsigned round = 0; round < 6; round++) {
        bzd_text_node_release(old.root, memory.env);
        old = tree;
        bzd_text_node_retain(old.root);
        for (unsigned i = 0; i < 40000; i++)
            if (!change(&tree, rng_below(&rng, 1 + rng_below(&rng, WORDS)), rng_below(&rng, SLOTS),
                        rng_below(&rng, 10) < (round < 3 ? 9 : 1)))
                cr_assert_fail();
        check(&tree);
        check(&old);
    }
    cr_assert_geq(tree.root->height, 2);

    for (size_t i = 0; i < (size_t)WORDS * SLOTS; i++) {
        if (tree.has[i % WORDS][i / WORDS])
            change(&tree, i % WORDS, i / WORDS, false);
        if (i == (size_t)WORDS * (SLOTS - 5)) {
            check(&tree);
            cr_assert_lt(memory.bytes, 60000, "small leaves are merged");
        }
    }

    cr_assert(tree.root == NULL && memory.bytes == 0);
    check(&old);
    while (old.root != NULL)
        old.root = bzd_text_node_free_step(old.root, memory.env);
}

/** Whichever allocation fails, an older version is unharmed and nothing leaks. */
Test(postings, can_be_released_after_a_failed_allocation) {
    static struct tree tree, old;
    for (size_t i = 0; i < 300; i++)
        change(&old, i % 7, i, true);
    for (uint64_t nth = 1, faults = 1; faults > 0; nth++) {
        tree = old;
        bzd_text_node_retain(tree.root);
        mem_env_fail(env, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = nth, .error = ENOMEM});
        bool is_whole = true;
        for (size_t i = 0; i < 1200 && is_whole; i++)
            is_whole = change(&tree, i % 600 % 7, i % 600, i < 600);
        faults = mem_env_faults(env);
        mem_env_disarm(env);

        cr_assert(!is_whole || tree.root == NULL);
        bzd_text_node_release(tree.root, memory.env);
        for (size_t word = 0; word < 7; word++)
            check_word(&old, word);
    }
    bzd_text_node_release(old.root, memory.env);
}

/** The table grows by levels, reuses numbers, and leaves an older version alone. */
Test(postings, documents_reuse_their_numbers) {
    enum { COUNT = 3 * BZD_DOCUMENT_PAGE_SIZE * BZD_TEXT_NODE_WIDTH };
    static uint8_t entries[COUNT];
    struct bzd_documents documents = {0};
    for (uint32_t i = 0; i < COUNT; i++)
        if (bzd_documents_next(&documents) != i ||
            !bzd_documents_set(&documents, &memory, i, entries + i, (struct bzd_document_stats){.length = 2}))
            cr_assert_fail();
    const struct bzd_documents old = documents;
    bzd_text_node_retain(old.root);

    cr_assert(bzd_documents_set(&documents, &memory, 5, NULL, (struct bzd_document_stats){0}));
    cr_assert(bzd_documents_set(&documents, &memory, COUNT - 1, NULL, (struct bzd_document_stats){0}));
    cr_assert_eq(bzd_documents_next(&documents), COUNT - 1);
    cr_assert(
        bzd_documents_set(&documents, &memory, COUNT - 1, entries, (struct bzd_document_stats){.length = 9}));

    cr_assert(bzd_documents_next(&documents) == 5 && documents.end == COUNT);
    cr_assert_eq(documents.length, 2 * (COUNT - 2) + 9);
    cr_assert(bzd_documents_entry(&documents, 5) == NULL &&
              bzd_documents_entry(&documents, COUNT - 1) == entries);
    for (uint32_t i = 0; i < COUNT; i++)
        if (bzd_documents_entry(&old, i) != entries + i || bzd_documents_stats(&old, i).length != 2)
            cr_assert_fail();
    bzd_text_node_release(old.root, memory.env);
    bzd_text_node_release(documents.root, memory.env);
}
