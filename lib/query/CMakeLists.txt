# Query planning and execution on a read view of an index. execution.h gives an overview.
target_sources(
    blitzdb_internal
    PRIVATE execution.c
            datum.c
            distance.c
            circle_cover.c
            json_column.c
            key_batch.c
            lookup_table.c
            word_test.c
            text_term.c
            planner.c
            plan_filter.c
            index_scan.c
            hits.c
            text_search.c
            highlight.c
            column.c
            top_n.c
            field_distance.c
            nearest.c
            grouping.c
            result.c
            tags.c
            db_query.c)
