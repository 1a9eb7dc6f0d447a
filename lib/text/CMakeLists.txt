# The data structures of full-text search. Each file depends only on those before it.
target_sources(
    blitzdb_internal
    PRIVATE text_node.c
            documents.c
            posting_leaf.c
            postings.c
            term_counts.c
            word_match.c)
