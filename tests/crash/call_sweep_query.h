/**
 * @file
 * @brief The calls on query texts that call_sweep.c sweeps.
 */
#ifndef BLITZDB_TESTS_CALL_SWEEP_QUERY_H
#define BLITZDB_TESTS_CALL_SWEEP_QUERY_H

#include <blitzdb/aggregate.h>

#include "sweep.h"

/** The text has every construct that allocates. Its index is not declared, so the run ends after parsing. */
static blitzdb_status do_query_text(struct probe *probe) {
    static const char text[] = "-(a b\\-c d e f g h i j) @g:[1 2 3 km] | $v =>[KNN 1 @v $v]";
    static const blitzdb_field fields[] = {
        {.name = "t", .kind = BLITZDB_FIELD_TEXT},
        {.name = "g", .kind = BLITZDB_FIELD_POINT},
        {.name = "v", .kind = BLITZDB_FIELD_VECTOR, .format = BLITZDB_METRIC_L2, .size = 4}};
    const blitzdb_index index = {sizeof index, "absent", BLITZDB_TYPE_HASH, .fields = fields,
                                 .field_count = 3};
    const blitzdb_search_parameter vector = {{"v", 1}, {"AAAA", 4}};
    const blitzdb_search_options options = {sizeof options, &vector, 1, .declaration = &index};
    const blitzdb_column distance = {.field = "__v_score"};
    const blitzdb_query query = {sizeof query, "absent", .columns = &distance, .column_count = 1};
    blitzdb_search *search = NULL;
    blitzdb_status status =
        blitzdb_search_parse(probe->db, NULL, text, strlen(text), &options, &search, NULL);
    if ((status == BLITZDB_OK) != (search != NULL) || *blitzdb_search_stop_words(&index, NULL) != '\0')
        return BLITZDB_CORRUPT;
    blitzdb_search_destroy(search);
    if (status == BLITZDB_OK)
        status = blitzdb_search_run(probe->db, &query, text, strlen(text), &options, NULL, NULL);
    return status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status;
}

/** The index is not declared. tests/unit/lib/aggregate makes each allocation of a running pipeline fail. */
static blitzdb_status do_pipeline(struct probe *probe) {
    const blitzdb_query query = {sizeof query, .index = "absent"};
    const blitzdb_pipeline pipeline = BLITZDB_PIPELINE_INIT;
    const blitzdb_status status = blitzdb_pipeline_execute(probe->db, &query, &pipeline, NULL, NULL);
    return status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status;
}

#endif
