/* A precedence-climbing parser. It runs twice: first to check and measure the text, and then to compile
 * it. */
#include "expression/expression.h"

#include <math.h>

#include "base/alloc.h"
#include "base/error.h"
#include "base/number.h"

struct compiler {
    struct bzd_slice text;
    size_t at;
    const blitzdb_search_parameter *parameters;
    size_t parameter_count;
    blitzdb_error *error;
    blitzdb_status status;
    size_t instruction_count, reference_count, stack_size, nesting;
    bool ends_with_null;               /* the latest instruction pushes the literal NULL */
    struct bzd_expression *expression; /* NULL in the first run */
    char *strings;                     /* the free space for names and strings, in the second run */
};

static bool fail_at(struct compiler *compiler, size_t at, const char *reason) {
    const size_t left = compiler->text.size - at;
    if (compiler->status == BLITZDB_OK)
        compiler->status = BLITZDB_INVALID;
    bzd_error_set(compiler->error, compiler->status, 0, "%s at offset %zu of the expression, near '%.*s'",
                  reason, at, left < 24 ? (int)left : 24,
                  left > 0 ? (const char *)compiler->text.data + at : "");
    return false;
}

/** Returns the byte at this distance from the current position, or 0 after the end. */
static uint8_t peek(const struct compiler *compiler, size_t ahead) {
    const size_t at = compiler->at + ahead;
    return at < compiler->text.size ? ((const uint8_t *)compiler->text.data)[at] : 0;
}

static bool is_digit(uint8_t byte) {
    return byte >= '0' && byte <= '9';
}

static bool is_in_word(uint8_t byte) {
    return is_digit(byte) || ((byte | 32) >= 'a' && (byte | 32) <= 'z') || byte == '_' || byte >= 128;
}

/** Skips white space, and consumes the token if it comes next. */
static bool accept_token(struct compiler *compiler, const char *token) {
    while (peek(compiler, 0) == ' ' || (peek(compiler, 0) >= '\t' && peek(compiler, 0) <= '\r'))
        compiler->at++;
    size_t size = 0;
    for (; token[size] != '\0'; size++) {
        const uint8_t byte = peek(compiler, size);
        if ((byte >= 'A' && byte <= 'Z' ? byte | 32 : byte) != token[size])
            return false;
    }
    if (size > 0 && is_in_word((uint8_t)token[0]) && is_in_word(peek(compiler, size)))
        return false;
    compiler->at += size;
    return true;
}

static bool emit(struct compiler *compiler, const struct bzd_instruction *instruction) {
    compiler->stack_size = compiler->stack_size + 1 - instruction->count;
    compiler->ends_with_null =
        instruction->operation == BZD_OP_CONSTANT && instruction->constant.kind == BLITZDB_DATUM_NONE;
    if (compiler->instruction_count == BZD_EXPRESSION_INSTRUCTIONS_MAX)
        return fail_at(compiler, compiler->at, "More than 8192 operands and operators");
    if (compiler->stack_size > BZD_EVALUATION_STACK_MAX)
        return fail_at(compiler, compiler->at, "Too many nested arguments");
    if (compiler->expression != NULL)
        compiler->expression->instructions[compiler->instruction_count] = *instruction;
    compiler->instruction_count++;
    return true;
}

static bool emit_operation(struct compiler *compiler, size_t operation, size_t count) {
    return emit(compiler,
                &(struct bzd_instruction){.operation = (uint8_t)operation, .count = (uint8_t)count});
}

static bool emit_constant(struct compiler *compiler, blitzdb_datum constant) {
    return emit(compiler, &(struct bzd_instruction){.operation = BZD_OP_CONSTANT, .constant = constant});
}

/**
 * Reads a string up to the closing `quote`, or a name if `quote` is 0, and removes the escapes. The result
 * ends with a zero byte. In the compiler's first run, only the size of the result is set.
 */
static struct bzd_slice read_escaped(struct compiler *compiler, uint8_t quote) {
    char *copy = compiler->strings;
    size_t size = 0;
    for (; compiler->at < compiler->text.size; compiler->at++, size++) {
        const uint8_t byte = peek(compiler, 0), next = peek(compiler, 1);
        if (byte == '\\' && next != 0 && !is_in_word(next))
            compiler->at++;
        else if (quote != 0 ? byte == quote : !is_in_word(byte) && byte != '$' && byte != '.')
            break;
        if (copy != NULL)
            copy[size] = (char)peek(compiler, 0);
    }
    if (copy != NULL)
        compiler->strings += size + 1;
    return bzd_slice_of(copy, size);
}

static bool parse_property(struct compiler *compiler) {
    struct bzd_expression *expression = compiler->expression;
    const size_t begin = compiler->at - 1;
    const struct bzd_slice name = read_escaped(compiler, 0);
    size_t number = 0;
    if (name.size == 0)
        return fail_at(compiler, begin, "Syntax error: expected the name of a property");
    compiler->reference_count++;
    if (expression != NULL) {
        while (number < expression->property_count && strcmp(expression->properties[number], name.data) != 0)
            number++;
        if (number == BZD_EXPRESSION_PROPERTIES_MAX)
            return fail_at(compiler, begin, "More than 128 properties");
        expression->properties[number] = name.data;
        expression->property_count += number == expression->property_count;
    }
    return emit(compiler,
                &(struct bzd_instruction){.operation = BZD_OP_PROPERTY, .property = (uint8_t)number});
}

static struct bzd_slice read_since(const struct compiler *compiler, size_t begin) {
    return bzd_slice_of((const char *)compiler->text.data + begin, compiler->at - begin);
}

static bool parse_parameter(struct compiler *compiler) {
    const size_t begin = compiler->at;
    while (is_in_word(peek(compiler, 0)))
        compiler->at++;
    for (size_t i = 0; i < compiler->parameter_count; i++) {
        const blitzdb_search_parameter *parameter = &compiler->parameters[i];
        if (bzd_slice_compare(bzd_slice_of(parameter->name.data, parameter->name.size),
                              read_since(compiler, begin)) == 0)
            return emit_constant(compiler, blitzdb_datum_bytes(parameter->value.data, parameter->value.size));
    }
    return fail_at(compiler, begin - 1, "No such parameter");
}

static bool parse_number(struct compiler *compiler) {
    const size_t begin = compiler->at;
    double number;
    for (uint8_t byte; is_in_word(byte = peek(compiler, 0)) || byte == '.'; compiler->at++)
        compiler->at += (byte | 32) == 'e' && (peek(compiler, 1) == '-' || peek(compiler, 1) == '+');
    return bzd_parse_double(read_since(compiler, begin), &number)
               ? emit_constant(compiler, blitzdb_datum_real(number))
               : fail_at(compiler, begin, "Syntax error: invalid number");
}

static bool parse_from(struct compiler *compiler, unsigned precedence);

static bool expect_closing(struct compiler *compiler) {
    return accept_token(compiler, ")") || fail_at(compiler, compiler->at, "Syntax error: expected ')'");
}

/** Parses a function call, or a prefix operator and its operand. */
static bool parse_call(struct compiler *compiler) {
    const size_t begin = compiler->at;
    size_t operation = BZD_OP_NEGATE, count = 0;
    while (operation < BZD_OP_CONSTANT && !accept_token(compiler, bzd_signatures[operation].name))
        operation++;
    if (operation == BZD_OP_CONSTANT && accept_token(compiler, "matched_terms")) {
        compiler->status = bzd_error_set(compiler->error, BLITZDB_UNSUPPORTED, 0,
                                         "The function matched_terms is not supported");
        return false;
    }
    if (operation == BZD_OP_CONSTANT)
        return fail_at(compiler, begin,
                       is_in_word(peek(compiler, 0)) ? "Unknown function name, or a property without '@',"
                                                     : "Syntax error: expected a value");
    const struct bzd_signature *signature = &bzd_signatures[operation];
    if (operation == BZD_OP_NEGATE || operation == BZD_OP_NOT)
        return parse_from(compiler, signature->least) && emit_operation(compiler, operation, 1);
    if (!accept_token(compiler, "("))
        return fail_at(compiler, compiler->at, "Syntax error: expected '('");
    if (!accept_token(compiler, ")")) {
        for (; count == 0 || accept_token(compiler, ","); count++)
            if (!parse_from(compiler, 0))
                return false;
        if (!expect_closing(compiler))
            return false;
    }
    return count >= signature->least && count <= signature->most
               ? emit_operation(compiler, operation, count)
               : fail_at(compiler, begin, "Wrong number of arguments");
}

static bool parse_operand(struct compiler *compiler) {
    (void)accept_token(compiler, "+");
    if (accept_token(compiler, "("))
        return parse_from(compiler, 0) && expect_closing(compiler);
    if (accept_token(compiler, "@"))
        return parse_property(compiler);
    if (accept_token(compiler, "$"))
        return parse_parameter(compiler);
    if (accept_token(compiler, "null"))
        return emit_constant(compiler, blitzdb_datum_none());
    if (accept_token(compiler, "inf"))
        return emit_constant(compiler, blitzdb_datum_real(HUGE_VAL));
    const uint8_t first = peek(compiler, 0);
    if (first != '"' && first != '\'')
        return is_digit(first) || first == '.' ? parse_number(compiler) : parse_call(compiler);
    const size_t begin = compiler->at++;
    const struct bzd_slice string = read_escaped(compiler, first);
    if (compiler->at == compiler->text.size)
        return fail_at(compiler, begin, "Syntax error: unterminated string");
    compiler->at++;
    return emit_constant(compiler, blitzdb_datum_bytes(string.data, string.size));
}

/** Parses an operand and the binary operators after it that have at least this precedence. */
static bool parse_from(struct compiler *compiler, unsigned precedence) {
    if (compiler->nesting++ > BZD_EXPRESSION_NESTING_MAX)
        return fail_at(compiler, compiler->at, "More than 64 levels of nesting");
    bool is_good = parse_operand(compiler);
    for (size_t operation = 0; is_good && operation <= BZD_OP_POWER;) {
        const struct bzd_signature *signature = &bzd_signatures[operation];
        if (signature->least < precedence || !accept_token(compiler, signature->name)) {
            operation++;
            continue;
        }
        const bool is_left_null = compiler->ends_with_null;
        is_good = parse_from(compiler, signature->least + (operation != BZD_OP_POWER ? 1u : 0u));
        /* A comparison with null gives null, so `x == NULL` becomes `exists(x) == 0`. */
        if (is_good && (operation == BZD_OP_EQUAL || operation == BZD_OP_UNEQUAL) &&
            (is_left_null || compiler->ends_with_null))
            is_good =
                emit_operation(compiler, BZD_OP_EXISTS, 2) && emit_constant(compiler, blitzdb_datum_real(0));
        is_good = is_good && emit_operation(compiler, operation, 2);
        operation = 0;
    }
    compiler->nesting--;
    return is_good;
}

static bool parse_text(struct compiler *compiler) {
    return parse_from(compiler, 0) && (compiler->at == compiler->text.size ||
                                       fail_at(compiler, compiler->at, "Syntax error: expected an operator"));
}

blitzdb_status bzd_expression_compile(const blitzdb_env *env, struct bzd_slice text,
                                      const blitzdb_search_parameter *parameters, size_t parameter_count,
                                      struct bzd_expression **expression_out, blitzdb_error *error) {
    struct compiler first = {
        .text = text, .parameters = parameters, .parameter_count = parameter_count, .error = error};
    struct compiler second = first;
    if (text.size > BZD_EXPRESSION_SIZE_MAX ? !fail_at(&first, BZD_EXPRESSION_SIZE_MAX, "More than 64 KiB")
                                            : !parse_text(&first))
        return first.status;
    /* `text.size` bytes are enough for all names and strings: each is copied without its `@` or its quotes,
     * which leaves room for its zero byte. */
    struct bzd_expression *expression = bzd_alloc_zeroed(
        env, sizeof *expression + first.instruction_count * sizeof *expression->instructions +
                 first.reference_count * sizeof *expression->properties + text.size);
    if (expression == NULL)
        return BLITZDB_NO_MEMORY;
    expression->instruction_count = first.instruction_count;
    expression->properties = (const char **)(void *)(expression->instructions + first.instruction_count);
    second.expression = expression;
    second.strings = (char *)(expression->properties + first.reference_count);
    if (parse_text(&second))
        *expression_out = expression;
    else
        bzd_free(env, expression);
    return second.status;
}
