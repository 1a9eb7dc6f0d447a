#include "base/error.h"
#include "base/struct_size.h"
#include "questions/answer.h"
#include "questions/walk.h"
#include "write/core.h"

/** The way from the keys that pass to the answer. */
struct course {
    struct bzd_walk walk;
    struct bzd_answer answer;
    struct bzd_column near; /* has a gauge if only the nearest keys count */
    uint64_t total;
    uint64_t step;   /* of a walk in order: what the codes of the latest keys have in common */
    bool counts;     /* the total is wanted, and ranks do not tell it */
    bool holds_back; /* no row may be shown before the walk is over */
    bool has_enough;
};

struct nearest {
    const struct bzd_gauge *gauge;
    struct bzd_ranking ranking;
};

static bool take_nearest(void *user, struct bzd_bunch *bunch, uint64_t keys) {
    struct nearest *nearest = user;
    double distances[BZD_BUNCH_MAX];
    for (keys = bzd_gauge_distances(nearest->gauge, bunch, keys, distances); keys != 0;) {
        unsigned i = bzd_bunch_next(&keys);
        if (nearest->ranking.last != NULL && distances[i] > nearest->ranking.last->data->real)
            continue;
        struct bzd_ranked *row = bzd_ranking_prepare(&nearest->ranking, bunch->pairs[i].entry);
        if (row == NULL)
            return false;
        row->data[0] = blitzdb_datum_real(distances[i]);
        bzd_ranking_offer(&nearest->ranking);
    }
    return true;
}

/** As bzd_walk(), but only the nearest keys are handed on. */
static void walk_nearest(const struct bzd_walk *outer, const struct bzd_gauge *gauge) {
    static const struct bzd_criterion rising = {.order = 1};
    struct bzd_asking *asking = outer->asking;
    struct nearest nearest = {
        gauge,
        {.asking = asking, .criteria = &rising, .criterion_count = 1, .wanted = asking->question.nearest}};
    bzd_walk(
        &(struct bzd_walk){.asking = asking, .root = outer->root, .take = take_nearest, .user = &nearest},
        NULL);
    struct bzd_bunch one = {.asking = asking};
    const size_t count = bzd_ranking_finish(&nearest.ranking);
    for (size_t i = 0; i < count && bzd_asking_step(asking, 1); i++) {
        one.pairs->entry = nearest.ranking.rows[i]->subject;
        one.loaded = 0;
        if (!outer->take(outer->user, &one, 1))
            return;
    }
}

static void tell_total(const struct bzd_asking *asking, uint64_t total) {
    if (asking->question.total_out != NULL && asking->status == BLITZDB_OK)
        *asking->question.total_out = total;
}

/** In a walk in order: whether this key, and so every later one, comes behind all earlier ones. */
static bool is_next_step(struct course *course, uint64_t code) {
    const uint64_t before = course->step;
    const bool is_word = course->walk.order->is.kind == BLITZDB_FIELD_WORD;
    if (course->walk.is_at_absent)
        course->step = UINT64_MAX;
    else
        course->step = is_word ? code >> 32 : code;
    return course->step != before;
}

static bool take_key(struct course *course, struct bzd_pair pair) {
    struct bzd_answer *answer = &course->answer;
    if (!course->holds_back && answer->columns.criterion_count == 0)
        return bzd_answer_show(answer, pair.entry);
    if (course->walk.order != NULL && is_next_step(course, pair.code) &&
        (course->holds_back ? answer->kept.count >= answer->end : !bzd_answer_show_kept(answer)))
        return false;
    return bzd_answer_keep(answer, pair.entry);
}

static bool take_keys(void *user, struct bzd_bunch *bunch, uint64_t keys) {
    struct course *course = user;
    if (!course->holds_back && course->answer.columns.count == 0 && bunch->asking->question.flags == 0)
        return bzd_answer_show_keys(&course->answer, bunch, keys);
    if (course->counts)
        course->total += (uint64_t)__builtin_popcountll(keys);
    if (!course->has_enough)
        bzd_bunch_load(bunch, keys, course->answer.columns.count > 0 || bunch->asking->question.flags != 0);
    while (keys != 0 && !course->has_enough)
        course->has_enough = !take_key(course, bunch->pairs[bzd_bunch_next(&keys)]);
    return course->counts || !course->has_enough;
}

static void walk_keys(struct course *course) {
    const struct bzd_columns *columns = &course->answer.columns;
    const struct bzd_column *first =
        columns->criterion_count > 0 ? &columns->all[columns->criteria->column] : NULL;
    struct bzd_walk *walk = &course->walk;
    walk->take = take_keys;
    walk->user = course;
    walk->is_short = course->answer.end < BZD_BUNCH_MAX / 4;
    if (course->near.gauge != NULL)
        walk_nearest(walk, course->near.gauge);
    else if (first != NULL && first->kind == BLITZDB_COLUMN_FIELD &&
             bzd_walk_has_order(walk, first->field, course->counts ? UINT64_MAX : course->answer.end))
        bzd_walk_in_order(walk, first->field, columns->criteria->order < 0);
    else
        bzd_walk(walk, NULL);
}

static void answer_keys(struct course *course) {
    const struct bzd_asking *asking = course->walk.asking;
    const uint64_t known = course->near.gauge == NULL ? course->walk.root->count : BZD_UNKNOWN;
    course->counts = asking->question.total_out != NULL && known == BZD_UNKNOWN;
    course->total = course->counts ? 0 : known;
    course->holds_back = course->counts || asking->question.effort != 0;
    course->has_enough = course->answer.end == 0 || asking->question.offset >= known;
    if (!course->holds_back)
        tell_total(asking, course->total);
    if (course->counts || !course->has_enough)
        walk_keys(course);
    if (course->holds_back)
        tell_total(asking, course->total);
    if (course->answer.kept.count > 0)
        bzd_answer_show_kept(&course->answer);
}

static void answer_groups(struct course *course) {
    struct bzd_walk *walk = &course->walk;
    struct bzd_grouping *grouping = bzd_grouping_create(walk->asking, &course->answer.columns);
    if (grouping == NULL)
        return;
    const struct bzd_field *useful = bzd_grouping_field(grouping);
    course->answer.grouping = grouping;
    walk->take = bzd_grouping_take;
    walk->user = grouping;
    if (course->near.gauge != NULL)
        walk_nearest(walk, course->near.gauge);
    else if (useful == NULL && walk->root->count != BZD_UNKNOWN)
        bzd_grouping_take_count(grouping, walk->root->count);
    else if (walk->asking->view.keys[0] == NULL && bzd_grouping_reads_entries(grouping, useful))
        bzd_walk(walk, NULL); /* in the order of memory */
    else
        bzd_walk(walk, useful);
    tell_total(walk->asking, grouping->table.count);
    const struct bzd_key_group *group = grouping->groups;
    while (group != NULL && bzd_answer_keep(&course->answer, group))
        group = group->next;
    bzd_answer_show_kept(&course->answer);
}

static void run(struct bzd_asking *asking, blitzdb_row_fn fn, void *user) {
    struct course course = {.walk = {.asking = asking, .root = bzd_plan_create(asking)}};
    if (course.walk.root == NULL || !bzd_answer_init(&course.answer, asking, fn, user))
        return;
    if (asking->question.nearest != 0 &&
        !bzd_column_init(&course.near, asking, BLITZDB_COLUMN_DISTANCE, asking->question.near_field))
        return;
    if (course.answer.columns.are_grouped)
        answer_groups(&course);
    else
        answer_keys(&course);
}

static blitzdb_status check(const blitzdb_question *question, blitzdb_error *error) {
    if (question->struct_size != sizeof *question) /* no header has had another */
        return bzd_error_struct_size(error, "options of the question", question->struct_size,
                                     sizeof *question);
    if (question->index == NULL || !bzd_size_is_valid(question->columns, question->column_count) ||
        question->flags > BLITZDB_QUESTION_WHOLE_HASH)
        return bzd_error_set(error, BLITZDB_INVALID, 0,
                             "a question needs an index, known flags, and the columns that it counts");
    return BLITZDB_OK;
}

blitzdb_status blitzdb_ask(blitzdb *db, const blitzdb_question *question, blitzdb_row_fn fn, void *user) {
    if (question == NULL)
        return BLITZDB_INVALID;
    blitzdb_error *error = bzd_struct_has(question->struct_size, sizeof *question) ? question->error : NULL;
    struct bzd_asking asking;
    bzd_error_clear(error);
    blitzdb_status status = bzd_enter(db);
    if (status == BLITZDB_OK)
        status = check(question, error);
    if (status == BLITZDB_OK)
        status = bzd_asking_begin(&asking, db, question);
    if (status == BLITZDB_OK) {
        run(&asking, fn, user);
        status = bzd_asking_end(&asking);
    }
    return bzd_error_complete(error, status);
}
