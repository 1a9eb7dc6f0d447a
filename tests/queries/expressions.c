/* Random expressions. One pass writes the text of an expression and computes its value. The text has
 * parentheses only where precedence needs them. All numbers stay exact in a double, so no comparison depends
 * on rounding. */
#include <ctype.h>
#include <math.h>

#include "documents.h"

enum { DEPTH = 3 };
enum precedence { ANY, OR, AND, NOT, COMPARISON, SUM, PRODUCT, ATOM };

struct generator {
    struct rng rng;
    const struct properties *properties;
    const struct value *values;
    struct text *text;
};

static struct value number(struct generator *g, unsigned depth, enum precedence least);
static struct value string(struct generator *g, unsigned depth);

static unsigned below(struct generator *g, size_t bound) {
    return (unsigned)rng_below(&g->rng, bound);
}

bool value_is_true(struct value value) {
    return value.kind == NUMBER_VALUE ? value.number != 0
                                      : value.kind == STRING_VALUE && value.string[0] != 0;
}

static struct value number_value(double result) {
    return (struct value){NUMBER_VALUE, .number = result};
}

/** Returns the result, or null if an operand is null. */
static struct value unless_null(struct value a, struct value b, double result) {
    return a.kind == NULL_VALUE || b.kind == NULL_VALUE ? (struct value){0} : number_value(result);
}

/** Reads a property of this kind, or takes a constant. */
static struct value atom(struct generator *g, enum value_kind kind) {
    struct value constant = {kind, .number = below(g, 24) / 2.0};
    for (unsigned tries = 0; tries < 3; tries++) {
        const unsigned i = below(g, g->properties->count);
        if (g->properties->kinds[i] == kind) {
            text_add(g->text, "@%s", g->properties->names[i]);
            return g->values[i];
        }
    }
    (void)snprintf(constant.string, STRING_SIZE, "%s", colors[below(g, COLORS)]);
    if (kind == NUMBER_VALUE)
        text_add(g->text, "%g", constant.number);
    else
        text_add(g->text, "'%s'", constant.string);
    return constant;
}

static struct value string(struct generator *g, unsigned depth) {
    static const char *const openings[] = {"upper(", "lower(", "substr(", "format('%s-x', "};
    const unsigned way = below(g, COUNT(openings) + 2), offset = below(g, 3), count = below(g, 5);
    if (depth == 0 || way >= COUNT(openings))
        return atom(g, STRING_VALUE);
    text_add(g->text, "%s", openings[way]);
    const struct value inner = string(g, depth - 1);
    struct value result = inner;
    for (char *at = result.string; way < 2 && *at != 0; at++)
        *at = (char)(way == 0 ? toupper(*at) : tolower(*at));
    if (way == 2) {
        text_add(g->text, ", %u, %u", offset, count);
        (void)snprintf(result.string, STRING_SIZE, "%.*s", (int)count,
                       offset < strlen(inner.string) ? inner.string + offset : "");
    } else if (way == 3) {
        result.kind = STRING_VALUE;
        (void)snprintf(result.string, STRING_SIZE, "%.90s-x",
                       inner.kind == NULL_VALUE ? "(null)" : inner.string);
    }
    text_add(g->text, ")");
    return result;
}

static struct value logic(struct generator *g, unsigned depth, enum precedence level) {
    const bool a = value_is_true(number(g, depth, level));
    text_add(g->text, level == OR ? " || " : " && ");
    const bool b = value_is_true(number(g, depth, level + 1));
    return number_value(level == OR ? a || b : a && b);
}

static struct value negation(struct generator *g, unsigned depth) {
    text_add(g->text, "!");
    return number_value(!value_is_true(number(g, depth, COMPARISON)));
}

static struct value comparison(struct generator *g, unsigned depth) {
    static const char *const operators[] = {"==", "!=", "<", "<=", ">", ">="};
    const unsigned which = below(g, COUNT(operators));
    const bool has_strings = below(g, 3) == 0;
    const struct value a = has_strings ? string(g, depth) : number(g, depth, SUM);
    text_add(g->text, " %s ", operators[which]);
    const struct value b = has_strings ? string(g, depth) : number(g, depth, SUM);
    const int text_order = has_strings ? strcmp(a.string, b.string) : 0;
    const double order = has_strings ? (double)text_order : a.number - b.number;
    const bool results[] = {order == 0, order != 0, (order < 0), order <= 0, (order > 0), order >= 0};
    return unless_null(a, b, results[which]);
}

static struct value sum(struct generator *g, unsigned depth) {
    const bool adds = below(g, 2);
    const struct value a = number(g, depth, SUM);
    text_add(g->text, adds ? " + " : " - ");
    const struct value b = number(g, depth, PRODUCT);
    return unless_null(a, b, adds ? a.number + b.number : a.number - b.number);
}

static struct value product(struct generator *g, unsigned depth) {
    const bool multiplies = below(g, 2);
    const struct value a = number(g, depth, PRODUCT);
    text_add(g->text, multiplies ? " * -3" : " / 2");
    return unless_null(a, a, multiplies ? a.number * -3 : a.number / 2);
}

static struct value choice(struct generator *g, unsigned depth) {
    struct value operands[3];
    for (unsigned i = 0; i < 3; i++) {
        text_add(g->text, i == 0 ? "case(" : ", ");
        operands[i] = number(g, depth, ANY);
    }
    text_add(g->text, ")");
    return operands[value_is_true(operands[0]) ? 1 : 2];
}

static struct value function(struct generator *g, unsigned depth) {
    static const char *const names[] = {"abs", "floor", "ceil", "exists", "strlen", "startswith", "contains"};
    const unsigned which = below(g, COUNT(names) + 1);
    if (which == COUNT(names))
        return choice(g, depth);
    text_add(g->text, "%s(", names[which]);
    const struct value a = which < 4 ? number(g, depth, ANY) : string(g, depth);
    text_add(g->text, which == 5 ? ", \"gre\")" : which == 6 ? ", 'e')" : ")");
    double occurrences = 0;
    for (const char *at = a.string; which == 6 && *at != 0; at++)
        occurrences += *at == 'e';
    const double results[] = {
        fabs(a.number),       floor(a.number),          ceil(a.number),
        a.kind != NULL_VALUE, (double)strlen(a.string), strncmp(a.string, "gre", 3) == 0,
        occurrences};
    return which == 3 ? number_value(results[which]) : unless_null(a, a, results[which]);
}

/** Generates a numeric expression as the operand of an operator that needs at least this precedence. */
static struct value number(struct generator *g, unsigned depth, enum precedence least) {
    const enum precedence level = below(g, ATOM + 1);
    if (depth == 0 || level == ANY)
        return atom(g, NUMBER_VALUE);
    text_add(g->text, "%s", level < least ? "(" : "");
    const struct value result = level <= AND          ? logic(g, depth - 1, level)
                                : level == NOT        ? negation(g, depth - 1)
                                : level == COMPARISON ? comparison(g, depth - 1)
                                : level == SUM        ? sum(g, depth - 1)
                                : level == PRODUCT    ? product(g, depth - 1)
                                                      : function(g, depth - 1);
    text_add(g->text, "%s", level < least ? ")" : "");
    return result;
}

struct value expression_of(uint64_t seed, enum value_kind kind, const struct properties *properties,
                           const struct value values[], struct text *text) {
    struct generator g = {{seed}, properties, values, text};
    if (text != NULL)
        text->size = 0;
    return kind == NUMBER_VALUE ? number(&g, DEPTH, ANY) : string(&g, DEPTH - 1);
}
