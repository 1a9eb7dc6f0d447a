#include "json/path_compile.h"

#include "base/alloc.h"
#include "base/number.h"
#include "json/number_text.h"
#include "json/path_regex.h"

/** The limit on the work of validating all regular expressions of one path. */
enum { REGEX_WORK_MAX = 1 << 20 };

struct compiler {
    struct bzd_json_path *path;
    const char *at, *end;
    struct bzd_json_term *terms;
    uint32_t capacity;
    unsigned nesting;
    size_t unescaped_size;
    int64_t regex_work;
    const char *problem; /* stays NULL if the failure is a lack of memory */
};

static bool fail(struct compiler *compiler, const char *problem) {
    compiler->problem = problem;
    return false;
}

static char peek(const struct compiler *compiler) {
    return compiler->at < compiler->end ? *compiler->at : '\0';
}

static bool skip(struct compiler *compiler, char wanted) {
    bool is_there = peek(compiler) == wanted;
    compiler->at += is_there;
    return is_there;
}

/** Skips blanks, and returns the character after them. */
static char peek_token(struct compiler *compiler) {
    while (peek(compiler) == ' ' || (peek(compiler) >= '\t' && peek(compiler) <= '\r'))
        compiler->at++;
    return peek(compiler);
}

static bool skip_token(struct compiler *compiler, const char *token) {
    peek_token(compiler);
    size_t size = strlen(token);
    bool is_there = (size_t)(compiler->end - compiler->at) >= size && memcmp(compiler->at, token, size) == 0;
    compiler->at += is_there ? size : 0;
    return is_there;
}

static bool grow(struct compiler *compiler) {
    struct bzd_json_path *path = compiler->path;
    size_t size = compiler->capacity * sizeof *compiler->terms;
    struct bzd_json_term *terms = bzd_alloc(path->env, 4 * size);
    if (terms == NULL)
        return false;
    memcpy(terms, compiler->terms, size);
    bzd_free(path->env, path->allocated_terms);
    compiler->terms = path->allocated_terms = terms;
    compiler->capacity *= 4;
    return true;
}

/** Appends a term without children. The result is valid until the next term is added. */
static struct bzd_json_term *add(struct compiler *compiler, enum bzd_json_term_kind kind) {
    if (compiler->path->term_count == compiler->capacity && !grow(compiler))
        return NULL;
    struct bzd_json_term *term = &compiler->terms[compiler->path->term_count++];
    *term = (struct bzd_json_term){.kind = (uint8_t)kind, .span = 1};
    return term;
}

/**
 * Makes all terms after the term at `index` its descendants. Their number fits in `span`, because each byte
 * of the text produces at most two terms.
 */
static bool close_term(struct compiler *compiler, uint32_t index) {
    _Static_assert(2 * BZD_JSON_PATH_SIZE_MAX <= UINT16_MAX, "a span must fit its field");
    compiler->terms[index].span = (uint16_t)(compiler->path->term_count - index);
    return true;
}

static bool add_text(struct compiler *compiler, enum bzd_json_term_kind kind, const char *text, size_t size) {
    struct bzd_json_term *term = add(compiler, kind);
    if (term == NULL)
        return false;
    term->text = text;
    term->size = (uint32_t)size;
    return true;
}

/** A name without quotes ends at a blank, a control character, or one of the characters !"&'()*,.<=>?[\]| */
static inline bool is_in_name(char character) {
    static const uint64_t bits[] = {0x0FFFA83800000000, 0xEFFFFFFFC7FFFFFF, UINT64_MAX, UINT64_MAX};
    return (bits[(uint8_t)character >> 6] >> (character & 63) & 1) != 0;
}

/** Compiles what follows a dot. */
static bool compile_name(struct compiler *compiler) {
    const char *first = compiler->at, *at = first;
    while (at < compiler->end && is_in_name(*at))
        at++;
    compiler->at = at;
    if (at > first)
        return add_text(compiler, BZD_JSON_TERM_NAME, first, (size_t)(at - first));
    if (!skip(compiler, '*'))
        return fail(compiler, "expected a name, * or [");
    return add(compiler, BZD_JSON_TERM_WILDCARD) != NULL;
}

static bool is_quote(char character) {
    return character == '"' || character == '\'';
}

static bool is_escape(const char *at, const char *end) {
    return at[0] == '\\' && end - at >= 2 && (at[1] == '\\' || is_quote(at[1]));
}

static bool compile_string(struct compiler *compiler, enum bzd_json_term_kind kind) {
    const char *first = compiler->at + 1, *last = first;
    size_t size = 0;
    for (; last < compiler->end && *last != *compiler->at; size++)
        last += 1 + is_escape(last, compiler->end);
    if (last == compiler->end)
        return fail(compiler, "the string has no closing quote");
    compiler->at = last + 1;
    if (first + size == last)
        return add_text(compiler, kind, first, size);

    struct bzd_json_path *path = compiler->path;
    if (path->unescaped == NULL)
        path->unescaped = bzd_alloc(path->env, (size_t)(compiler->end - first));
    if (path->unescaped == NULL)
        return false;
    char *text = path->unescaped + compiler->unescaped_size;
    compiler->unescaped_size += size;
    for (size_t i = 0; i < size; i++) {
        first += is_escape(first, last);
        text[i] = *first++;
    }
    return add_text(compiler, kind, text, size);
}

static bool is_digit(char character) {
    return character >= '0' && character <= '9';
}

/** Reads an index if there is one. No array has 2^31 elements, so a larger index is clamped to 2^31 - 1. */
static bool read_index(struct compiler *compiler, int32_t *index_out) {
    bool is_negative = peek_token(compiler) == '-';
    const char *at = compiler->at + is_negative;
    if (at == compiler->end || !is_digit(*at))
        return false;
    int64_t index = 0;
    for (; at < compiler->end && is_digit(*at); at++) {
        index = index * 10 + (*at - '0');
        index = index < INT32_MAX ? index : INT32_MAX;
    }
    compiler->at = at;
    *index_out = (int32_t)(is_negative ? -index : index);
    return true;
}

static bool compile_selector(struct compiler *compiler) {
    if (is_quote(peek_token(compiler)))
        return compile_string(compiler, BZD_JSON_TERM_NAME);
    struct bzd_json_term *term = add(compiler, BZD_JSON_TERM_INDEX);
    if (term == NULL)
        return false;
    int32_t start = 0, end = INT32_MAX, stride = 1;
    bool has_start = read_index(compiler, &start);
    term->integer = start;
    if (peek_token(compiler) != ':')
        return has_start || fail(compiler, "expected an index, a slice, a name in quotes, * or ?");
    compiler->at++;
    read_index(compiler, &end);
    if (skip_token(compiler, ":"))
        read_index(compiler, &stride);
    term->kind = BZD_JSON_TERM_SLICE;
    term->range.start = start;
    term->range.end = end;
    term->size = (uint32_t)stride;
    return stride > 0 || fail(compiler, "the step of a slice must be positive");
}

static bool compile_selectors(struct compiler *compiler) {
    uint32_t index = compiler->path->term_count;
    if (!compile_selector(compiler))
        return false;
    if (peek_token(compiler) != ',')
        return true;
    struct bzd_json_term *second = add(compiler, BZD_JSON_TERM_UNION);
    if (second == NULL)
        return false;
    *second = second[-1];
    second[-1].kind = BZD_JSON_TERM_UNION;
    while (skip_token(compiler, ","))
        if (!compile_selector(compiler))
            return false;
    return close_term(compiler, index);
}

static bool compile_steps(struct compiler *compiler, uint32_t *count);
static bool compile_condition(struct compiler *compiler, enum bzd_json_term_kind kind);

static bool compile_number(struct compiler *compiler, struct bzd_json_term *term) {
    const char *at = compiler->at;
    while (at < compiler->end && *at != '\0' && strchr("0123456789+-.eE", *at) != NULL)
        at++;
    struct bzd_slice text = bzd_slice_of(compiler->at, (size_t)(at - compiler->at));
    struct bzd_json_node number;
    if (text.size > 0 && bzd_json_number_text_decode(text, false, &number) == text.size &&
        number.kind == BLITZDB_JSON_UNSIGNED) {
        term->kind = BZD_JSON_TERM_UNSIGNED;
        term->integer = number.integer;
    } else if (!bzd_parse_integer(text, &term->integer)) {
        term->kind = BZD_JSON_TERM_REAL;
        if (!bzd_parse_double(text, &term->real))
            return fail(compiler, "expected @, $, a string, a number, true, false or null");
    }
    compiler->at = at;
    return true;
}

static bool compile_operand(struct compiler *compiler) {
    char first = peek_token(compiler);
    if (is_quote(first))
        return compile_string(compiler, BZD_JSON_TERM_STRING);
    uint32_t index = compiler->path->term_count, step_count = 0;
    struct bzd_json_term *term = add(compiler, BZD_JSON_TERM_INTEGER);
    if (term == NULL)
        return false;
    if (skip(compiler, '@') || skip(compiler, '$')) {
        term->kind = first == '@' ? BZD_JSON_TERM_CURRENT : BZD_JSON_TERM_ROOT;
        return compile_steps(compiler, &step_count) && close_term(compiler, index);
    }
    static const char words[][6] = {"null", "false", "true"};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        if (skip_token(compiler, words[i])) {
            term->kind = (uint8_t)(BZD_JSON_TERM_NULL + i);
            return true;
        }
    }
    return compile_number(compiler, term);
}

/** Reads a comparison operator. Returns 0 if there is none. */
static uint8_t read_relation(struct compiler *compiler) {
    static const struct {
        char token[3];
        uint8_t relation;
    } operators[] = {{"==", BZD_JSON_EQUAL},
                     {"!=", BZD_JSON_EQUAL | BZD_JSON_NEGATED},
                     {"<=", BZD_JSON_LESS | BZD_JSON_EQUAL},
                     {">=", BZD_JSON_GREATER | BZD_JSON_EQUAL},
                     {"<", BZD_JSON_LESS},
                     {">", BZD_JSON_GREATER},
                     {"=~", BZD_JSON_MATCHES}};
    for (size_t i = 0; i < sizeof operators / sizeof *operators; i++)
        if (skip_token(compiler, operators[i].token))
            return operators[i].relation;
    return 0;
}

/** Compiles the right operand of `=~`. A literal pattern is validated immediately. */
static bool compile_pattern(struct compiler *compiler) {
    bool is_literal = is_quote(peek_token(compiler));
    const char *first = compiler->at;
    if (!compile_operand(compiler))
        return false;
    const struct bzd_json_term *term = &compiler->terms[compiler->path->term_count - 1];
    if (!is_literal || bzd_json_regex_search(bzd_slice_of(term->text, term->size), bzd_slice_of(NULL, 0),
                                             &compiler->regex_work) != BLITZDB_INVALID)
        return true;
    compiler->at = first;
    return fail(compiler, "the regular expression is malformed, unsupported or too large");
}

static bool compile_comparison(struct compiler *compiler) {
    uint32_t index = compiler->path->term_count;
    if (add(compiler, BZD_JSON_TERM_TEST) == NULL || !compile_operand(compiler))
        return false;
    uint8_t relation = read_relation(compiler);
    compiler->terms[index].relation = relation;
    if (relation == 0 && compiler->terms[index + 1].kind > BZD_JSON_TERM_ROOT)
        return fail(compiler, "expected ==, !=, <, <=, >, >= or =~");
    if (relation != 0 && !(relation == BZD_JSON_MATCHES ? compile_pattern : compile_operand)(compiler))
        return false;
    return close_term(compiler, index);
}

/** Compiles the condition of a filter, or one in parentheses. */
static bool compile_nested(struct compiler *compiler) {
    if (++compiler->nesting > BZD_JSON_PATH_NESTING_MAX)
        return fail(compiler, "filters and parentheses are nested more than 16 deep");
    bool is_compiled = compile_condition(compiler, BZD_JSON_TERM_OR);
    compiler->nesting--;
    return is_compiled;
}

static bool compile_test(struct compiler *compiler) {
    uint32_t index = compiler->path->term_count;
    bool is_negated = skip_token(compiler, "!");
    bool has_parentheses = skip_token(compiler, "(");
    if (!(has_parentheses ? compile_nested : compile_comparison)(compiler))
        return false;
    compiler->terms[index].relation ^= is_negated ? BZD_JSON_NEGATED : 0;
    return !has_parentheses || skip_token(compiler, ")") || fail(compiler, "expected an operator or )");
}

/** Compiles an OR of ANDs, or an AND of tests. */
static bool compile_condition(struct compiler *compiler, enum bzd_json_term_kind kind) {
    uint32_t index = compiler->path->term_count;
    bool is_or = kind == BZD_JSON_TERM_OR;
    if (add(compiler, kind) == NULL)
        return false;
    do {
        if (!(is_or ? compile_condition(compiler, BZD_JSON_TERM_AND) : compile_test(compiler)))
            return false;
    } while (skip_token(compiler, is_or ? "||" : "&&"));
    return close_term(compiler, index);
}

/** Compiles what follows an opening bracket. */
static bool compile_bracket(struct compiler *compiler) {
    uint32_t index = compiler->path->term_count;
    bool is_compiled;
    peek_token(compiler);
    if (skip(compiler, '*'))
        is_compiled = add(compiler, BZD_JSON_TERM_WILDCARD) != NULL;
    else if (skip(compiler, '?'))
        is_compiled = add(compiler, BZD_JSON_TERM_FILTER) != NULL && compile_nested(compiler) &&
                      close_term(compiler, index);
    else
        is_compiled = compile_selectors(compiler);
    if (!is_compiled)
        return false;
    peek_token(compiler);
    return skip(compiler, ']') || fail(compiler, "expected ]");
}

/** Compiles steps until something else follows, and adds their number to `count`. */
static bool compile_steps(struct compiler *compiler, uint32_t *count) {
    while (peek_token(compiler) == '.' || peek(compiler) == '[') {
        if (++*count > BZD_JSON_PATH_STEPS_MAX)
            return fail(compiler, "the path has more than 256 steps");
        const bool has_dot = skip(compiler, '.');
        if (has_dot && skip(compiler, '.') && add(compiler, BZD_JSON_TERM_DESCENT) == NULL)
            return false;
        if (!(skip(compiler, '[') ? compile_bracket(compiler) : compile_name(compiler)))
            return false;
    }
    return true;
}

static bool compile_path(struct compiler *compiler) {
    struct bzd_json_path *path = compiler->path;
    const char *text = compiler->at;
    size_t size = (size_t)(compiler->end - text);
    if (size > BZD_JSON_PATH_SIZE_MAX) {
        compiler->at += BZD_JSON_PATH_SIZE_MAX;
        return fail(compiler, "the path is longer than 16384 bytes");
    }
    char first = peek(compiler);
    path->is_legacy = bzd_json_path_is_legacy(bzd_slice_of(text, size));
    if (!path->is_legacy || (first == '.' && size == 1)) {
        compiler->at++;
    } else if (first != '.' && first != '[') {
        path->step_count = 1;
        if (!compile_name(compiler))
            return false;
    }
    if (!compile_steps(compiler, &path->step_count))
        return false;
    return compiler->at == compiler->end ||
           fail(compiler, "expected . or [; write a name with such characters as [\"name\"]");
}

static __attribute__((noinline)) blitzdb_status compile(struct bzd_json_path *path, struct bzd_slice text,
                                                        blitzdb_json_error *error_out) {
    const char *first = text.size > 0 ? text.data : "";
    struct compiler compiler = {.path = path,
                                .at = first,
                                .end = first + text.size,
                                .terms = path->inline_terms,
                                .capacity = BZD_JSON_PATH_INLINE_TERMS,
                                .regex_work = REGEX_WORK_MAX};
    if (compile_path(&compiler)) {
        path->is_definite = true;
        for (uint32_t i = 0; i < path->term_count; i++)
            path->is_definite &= compiler.terms[i].kind <= BZD_JSON_TERM_INDEX;
        return BLITZDB_OK;
    }
    bzd_json_path_deinit(path);
    if (compiler.problem == NULL)
        return BLITZDB_NO_MEMORY;
    size_t offset = (size_t)(compiler.at - first);
    if (error_out != NULL)
        *error_out = (blitzdb_json_error){.problem = BLITZDB_JSON_BAD_PATH,
                                          .offset = offset,
                                          .line = 1,
                                          .column = offset + 1,
                                          .message = compiler.problem};
    return BLITZDB_INVALID;
}

/** Compiles the most common paths, such as `$` and `$.a.b`. Returns false for any other path. */
static bool compile_names(struct bzd_json_path *path, const char *text, size_t size) {
    if (size == 0 || size > BZD_JSON_PATH_SIZE_MAX || text[0] != '$')
        return false;
    uint32_t count = 0;
    for (size_t at = 1; at < size; count++) {
        if (text[at] != '.' || count == BZD_JSON_PATH_INLINE_TERMS)
            return false;
        const size_t first = ++at;
        while (at < size && ((unsigned)(text[at] | 0x20) - 'a' < 26 || is_in_name(text[at])))
            at++;
        if (at == first)
            return false;
        path->inline_terms[count] = (struct bzd_json_term){
            BZD_JSON_TERM_NAME, .span = 1, .size = (uint32_t)(at - first), .text = text + first};
    }
    path->step_count = path->term_count = count;
    path->is_definite = true;
    return true;
}

blitzdb_status bzd_json_path_init(struct bzd_json_path *path, const blitzdb_env *env, struct bzd_slice text,
                                  blitzdb_json_error *error_out) {
    memset(path, 0, offsetof(struct bzd_json_path, inline_terms));
    path->env = env;
    return compile_names(path, text.data, text.size) ? BLITZDB_OK : compile(path, text, error_out);
}

void bzd_json_path_deinit(struct bzd_json_path *path) {
    bzd_free(path->env, path->allocated_terms);
    bzd_free(path->env, path->unescaped);
    path->allocated_terms = NULL;
    path->unescaped = NULL;
}
