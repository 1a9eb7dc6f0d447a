# Questions to an index, answered from a frozen view; asking.h shows the way.
target_sources(
    blitzdb_internal
    PRIVATE asking.c
            datum.c
            distance.c
            bunch.c
            plan.c
            plan_select.c
            slots.c
            walk.c
            column.c
            ranking.c
            gauge.c
            grouping.c
            answer.c
            db_ask.c)
