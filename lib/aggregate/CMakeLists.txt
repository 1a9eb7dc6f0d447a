# Aggregation pipelines: steps that compute, filter, group and sort the rows of a query.
target_sources(blitzdb_internal PRIVATE saved_row.c json_values.c reducer.c group_stage.c sort_stage.c stage_planner.c db_aggregate.c)
