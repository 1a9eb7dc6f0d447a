#include "json/arguments.h"

#include "collections/scope.h"
#include "json/escape.h"
#include "json/text.h"

/** The values that an operation takes. */
enum operands { NONE, ONE, NUMBER, STRING, SEVERAL, PATHS };

static const uint8_t operands_of[] = {
    [BLITZDB_JSON_PRINT] = PATHS,   [BLITZDB_JSON_FIND] = ONE,         [BLITZDB_JSON_SET] = ONE,
    [BLITZDB_JSON_MERGE] = ONE,     [BLITZDB_JSON_INCREMENT] = NUMBER, [BLITZDB_JSON_MULTIPLY] = NUMBER,
    [BLITZDB_JSON_CONCAT] = STRING, [BLITZDB_JSON_APPEND] = SEVERAL,   [BLITZDB_JSON_INSERT] = SEVERAL,
    [BLITZDB_JSON_POWER] = NUMBER};

static bool is_valid(const blitzdb_json_request *request, bool is_update) {
    const unsigned operation = request->operation;
    if (is_update ? operation < BLITZDB_JSON_SET || operation > BLITZDB_JSON_POWER
                  : operation > BLITZDB_JSON_MEMORY)
        return false;
    const unsigned operands = operands_of[operation];
    if (request->flags > (operation == BLITZDB_JSON_SET ? BLITZDB_ONLY_EXISTING : 0u) ||
        (request->count > 0 && request->values == NULL))
        return false;
    for (size_t i = 0; i < request->count; i++)
        if (request->values[i].data == NULL && request->values[i].size > 0)
            return false;
    return operands == PATHS ||
           (operands == SEVERAL ? request->count > 0 : request->count == (operands != NONE));
}

static blitzdb_status pack_values(struct bzd_json_arguments *arguments, blitzdb_json_error *error_out) {
    const blitzdb_json_request *request = &arguments->request;
    const unsigned operands = operands_of[request->operation];
    for (size_t i = 0; i < request->count && operands != PATHS; i++) {
        unsigned depth;
        const blitzdb_status status =
            bzd_json_pack(bzd_element_name(&request->values[i]), &arguments->values, &depth, error_out);
        if (status != BLITZDB_OK) {
            if (error_out != NULL)
                error_out->argument = (uint32_t)i;
            return status;
        }
        arguments->depth = depth > arguments->depth ? depth : arguments->depth;
    }
    if (operands != NUMBER && operands != STRING)
        return BLITZDB_OK;
    struct bzd_json_node operand;
    bzd_json_of_packed(bzd_slice_of(arguments->values.data, arguments->values.size), &operand);
    if (operands == NUMBER ? bzd_json_is_number(&operand) : operand.kind == BLITZDB_JSON_STRING)
        return BLITZDB_OK;
    return bzd_json_refuse(error_out, BLITZDB_JSON_BAD_OPERAND, bzd_slice_of(NULL, 0), 0);
}

/**
 * Checks that a path is valid UTF-8, because it may supply the name of a new member. A document that contains
 * invalid UTF-8 could not be parsed again.
 */
static blitzdb_status check_new_name(struct bzd_slice path, blitzdb_json_error *error_out) {
    const size_t valid = bzd_json_utf8_prefix(path);
    if (valid == path.size)
        return BLITZDB_OK;
    (void)bzd_json_refuse(error_out, BLITZDB_JSON_BAD_UTF8, path, valid);
    if (error_out != NULL)
        error_out->problem = BLITZDB_JSON_BAD_PATH;
    return BLITZDB_INVALID;
}

blitzdb_status bzd_json_arguments_init(struct bzd_json_arguments *arguments, const blitzdb *db,
                                       const blitzdb_json_request *request, bool is_update,
                                       blitzdb_json_error *error_out) {
    blitzdb_json_request *copy = &arguments->request;
    if (error_out != NULL)
        (void)bzd_json_refuse(error_out, BLITZDB_JSON_NO_PROBLEM, bzd_slice_of(NULL, 0), 0);
    blitzdb_status status = bzd_enter_any(db);
    if (status != BLITZDB_OK)
        return status;
    if (request == NULL || request->struct_size != sizeof *request || !is_valid(request, is_update))
        return BLITZDB_INVALID;
    *copy = *request;
    if (copy->path == NULL) {
        copy->path = ".";
        copy->path_size = 1;
    }
    const struct bzd_slice path = bzd_slice_of(copy->path, copy->path_size);
    if (is_update && copy->operation <= BLITZDB_JSON_MERGE && check_new_name(path, error_out) != BLITZDB_OK)
        return BLITZDB_INVALID;
    arguments->values = (struct bzd_buffer){.env = bzd_stack_memory_init(&arguments->memory, &db->core->env)};
    arguments->depth = 0;
    status = bzd_json_path_init(&arguments->path, &db->core->env, path, error_out);
    if (status == BLITZDB_OK && copy->count > 0 && (status = pack_values(arguments, error_out)) != BLITZDB_OK)
        bzd_json_arguments_deinit(arguments);
    return status;
}

void bzd_json_arguments_deinit(struct bzd_json_arguments *arguments) {
    bzd_json_path_deinit(&arguments->path);
    bzd_free(arguments->values.env, arguments->values.data);
}

blitzdb_json_value bzd_json_describe(const struct bzd_json_node *node) {
    return (blitzdb_json_value){.kind = node->kind,
                                .integer = node->kind < BLITZDB_JSON_DOUBLE ? node->integer : 0,
                                .number = node->kind <= BLITZDB_JSON_DOUBLE ? bzd_json_number(node) : 0};
}
