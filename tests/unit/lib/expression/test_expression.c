/* Compiling and evaluating expressions. tests/integration/commands/aggregate_peer.py compares them with
 * Redis. */
#include <criterion/criterion.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/alloc.h"
#include "expression/expression.h"

static blitzdb_error error;
static blitzdb_datum x;

static blitzdb_datum value_of(const char *name) {
    if (strcmp(name, "big") == 0 || strcmp(name, "bigger") == 0)
        return blitzdb_datum_integer(INT64_MAX - (name[3] == '\0'));
    if (strcmp(name, "s") == 0 || strcmp(name, "a-b") == 0)
        return blitzdb_datum_text("Hello");
    return strcmp(name, "n") == 0 ? blitzdb_datum_real(6) : strcmp(name, "x") == 0 ? x : blitzdb_datum_none();
}

static void append(char *text, blitzdb_datum value, struct bzd_scratch *scratch) {
    bzd_operand_add_text(&value, scratch);
    const char *quote = value.kind == BLITZDB_DATUM_BYTES ? "'" : "";
    if (value.kind == BLITZDB_DATUM_LIST)
        for (int64_t i = 0; i < value.integer; i++)
            append(text, ((const blitzdb_datum *)value.bytes.data)[i], scratch);
    else if (value.kind == BLITZDB_DATUM_NONE)
        strcat(text, "null");
    else
        sprintf(text + strlen(text), "%s%.*s%s", quote, (int)value.bytes.size,
                value.bytes.size > 0 ? (const char *)value.bytes.data : "", quote);
}

/** Returns the result as text, or the message of an error. */
static const char *run(const char *text) {
    static const blitzdb_search_parameter parameters[] = {{{"p", 1}, {"2.5", 3}}, {{"trick", 5}, {"')", 2}}};
    static char shown[2048];
    const blitzdb_env *env = blitzdb_env_default();
    struct bzd_expression *expression;
    error = (blitzdb_error){0};
    if (bzd_expression_compile(env, bzd_slice_of(text, strlen(text)), parameters, 2, &expression, &error) !=
        BLITZDB_OK)
        return error.text;
    blitzdb_datum values[BZD_EXPRESSION_PROPERTIES_MAX], result;
    uint64_t memory[128];
    struct bzd_scratch scratch = {.spare = memory, .spare_size = sizeof memory};
    for (size_t i = 0; i < expression->property_count; i++)
        values[i] = value_of(expression->properties[i]);
    shown[0] = '\0';
    if (bzd_evaluation_run(expression, values, NULL, &scratch, &result))
        append(shown, result, &scratch);
    else
        strcpy(shown, "out of memory");
    bzd_free(env, expression);
    return shown;
}

static void check_all(const char *const (*cases)[2]) {
    for (; (*cases)[0] != NULL; cases++)
        cr_expect_str_eq(run((*cases)[0]), (*cases)[1], "%s gives %s", (*cases)[0], run((*cases)[0]));
}

/* Operators have the usual precedence, and a fraction is written with 12 digits. */
Test(expression, operators) {
    check_all((const char *const[][2]){{"1+2*3", "7"},
                                       {" ( 1 + 2 ) * 3 ", "9"},
                                       {"8-2-1", "5"},
                                       {"8/2/2", "2"},
                                       {"2*3^2", "18"},
                                       {"2^3^2", "512"},
                                       {"-2^2", "4"},
                                       {"2^-1", "0.5"},
                                       {"@n-1", "5"},
                                       {"1--@n", "7"},
                                       {"1/3", "0.333333333333"},
                                       {"1e-2+.5", "0.51"},
                                       {"2^62", "4611686018427387904"},
                                       {"2^70", "1.18059162072e+21"},
                                       {"1/0", "inf"},
                                       {"-inf", "-inf"},
                                       {"0/0", "nan"},
                                       {"-7%3", "-1"},
                                       {"7.5%2", "1.5"},
                                       {"1%0", "nan"},
                                       {"2^70%1000", "424"},
                                       {"'2'*$p", "5"},
                                       {"1||0&&0", "1"},
                                       {"!@n==5", "1"},
                                       {"!0&&0", "0"},
                                       {"1<2==1", "1"},
                                       {"@n>=6&&@n<=6&&@n!=7", "1"},
                                       {"'10'>9", "1"},
                                       {"'10'>'9'", "0"},
                                       {"@s==1", "0"},
                                       {"0/0==0/0", "0"},
                                       {"0/0!=1", "1"},
                                       {"@big<@bigger", "1"},
                                       {"@big", "9223372036854775806"},
                                       {"$trick", "'')'"},
                                       {"@a\\-b", "'Hello'"},
                                       {"'it\\'s' == \"it's\"", "1"},
                                       {NULL}});
}

/* A missing operand, or one of the wrong type, gives null, with the exceptions that aggregate.h lists. */
Test(expression, nulls) {
    check_all((const char *const[][2]){{"@no+1", "null"},
                                       {"@s*2", "null"},
                                       {"@no<1", "null"},
                                       {"@no!='a'", "null"},
                                       {"@no==NULL", "1"},
                                       {"null==@n", "0"},
                                       {"@n!=NULL", "1"},
                                       {"!@no", "1"},
                                       {"@no||@s", "1"},
                                       {"@no||@no", "0"},
                                       {"@s&&@no", "0"},
                                       {"to_str(@no)", "'(null)'"},
                                       {"format('%s',@no)", "'(null)'"},
                                       {"format(@no)", "null"},
                                       {"exists(@no)", "0"},
                                       {"exists('')", "1"},
                                       {"case(@no,1,'b')", "'b'"},
                                       {"case(@s,@n,0)", "6"},
                                       {"upper(@n)", "null"},
                                       {"to_number(@s)", "null"},
                                       {"year(0/0)", "null"},
                                       {"day(1e300)", "null"},
                                       {NULL}});
}

/* Each function gives the documented result, also at the ends of a string. */
Test(expression, functions) {
    check_all((const char *const[][2]){{"log(exp(2))+LOG2(8)+sqrt(16)", "9"},
                                       {"sqrt(-1)", "nan"},
                                       {"abs(-2)+ceil(-1.5)+floor(-1.5)", "-1"},
                                       {"upper(@s)", "'HELLO'"},
                                       {"lower('@AZ[')", "'@az['"},
                                       {"strlen(@s)", "5"},
                                       {"startswith(@s,'He')", "1"},
                                       {"startswith('H',@s)", "0"},
                                       {"contains(@s,'')", "6"},
                                       {"substr(@s,1,2)", "'el'"},
                                       {"substr(@s,-2,9)", "'lo'"},
                                       {"substr(@s,1,-1)", "'ell'"},
                                       {"substr(@s,inf,1)", "''"},
                                       {"format('%s is %s%%',@s,@n/4)", "'Hello is 1.5%'"},
                                       {"format('%s',@no)", "'(null)'"},
                                       {"format('%s')", "null"},
                                       {"format('%d',1)", "null"},
                                       {"format('%')", "null"},
                                       {"to_str(@n)", "'6'"},
                                       {"split(' a b ,,c, ')", "'a b''c'"},
                                       {"split('-a-;b/c',';/','-')", "'a''b''c'"},
                                       {"split('')", ""},
                                       {"timefmt(1517417144)", "'2018-01-31T16:45:44Z'"},
                                       {"timefmt(-1,'%a %b %s %%s')", "'Wed Dec -1 %s'"},
                                       {"parsetime('2018-01-31T16:45:44Z')", "1517417144"},
                                       {"parsetime('1970 02 +0100','%Y %H %z')", "3600"},
                                       {"parsetime('x','%Y')", "null"},
                                       {"minute(3725)+hour(3725)", "7320"},
                                       {"day(-1)", "-86400"},
                                       {"month(1517417144)", "1514764800"},
                                       {"geodistance('0,0',0,1)", "111226.3"},
                                       {"geodistance(0,1,'0, 0')", "111226.3"},
                                       {"geodistance('0 0','0  1')", "111226.3"},
                                       {"geodistance('0 0 0',0,1)", "null"},
                                       {"geodistance(0,'0,0',1)", "null"},
                                       {"geodistance(0,91,0,0)", "null"},
                                       {"geodistance('0,0','0,0','0,0')", "null"},
                                       {"geodistance(1,2)", "null"},
                                       {NULL}});
}

/* The calendar agrees with that of libc from the year 1 to beyond 9999. */
Test(expression, calendar) {
    for (time_t time = -62135596800; time < 300000000000; time += labs(time) < 200000000 ? 86399 : 99999989) {
        char wanted[128];
        struct tm parts;
        strftime(wanted, sizeof wanted, "'%Y %m %d %T %j %w'", gmtime_r(&time, &parts));
        x = blitzdb_datum_integer(time);
        cr_assert_str_eq(run("timefmt(@x, '%Y %m %d %T %j %w')"), wanted);
        if (parts.tm_year + 1900 < 10000)
            cr_assert_str_eq(run("parsetime(timefmt(@x)) - @x"), "0");
    }
}

/* contains() counts overlapping occurrences, whatever the period of the part is. */
Test(expression, occurrences) {
    const char *parts[] = {"a", "aa", "aaaa", "aba", "abab", "aabaa", "ababa"};
    for (unsigned bits = 0; bits < 1024; bits++) {
        char text[11] = "", call[32];
        for (unsigned i = 0; i < 10; i++)
            text[i] = "ab"[bits >> i & 1];
        x = blitzdb_datum_text(text);
        for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
            long count = 0;
            for (const char *at = text; (at = strstr(at, parts[i])) != NULL; at++)
                count++;
            snprintf(call, sizeof call, "contains(@x,'%s')", parts[i]);
            cr_assert_eq(strtol(run(call), NULL, 10), count, "%s in %s", parts[i], text);
        }
    }
}

static void check_error(const char *text, const char *wanted) {
    cr_expect(strstr(run(text), wanted) != NULL, "%.60s gives %s", text, run(text));
}

/* An error says what was expected, and where. */
Test(expression, errors) {
    check_error("", "expected a value at offset 0");
    check_error("1 + * 2", "expected a value at offset 4 of the expression, near '* 2'");
    check_error("(1", "expected ')' at offset 2");
    check_error("1 2", "expected an operator at offset 2");
    check_error("@n = 1", "expected an operator at offset 3");
    check_error("1+'a\\'", "unterminated string at offset 2");
    check_error("1.2.3", "invalid number");
    check_error("1e+", "invalid number");
    check_error("@ n", "name of a property");
    check_error("2*$q", "No such parameter at offset 2");
    check_error("1+logarithm(2)", "Unknown function name, or a property without '@', at offset 2");
    check_error("log 2", "expected '('");
    check_error("log()", "Wrong number of arguments");
    check_error("substr(@s,1,2,3)", "Wrong number of arguments");
    check_error("matched_terms()", "matched_terms is not supported");
    cr_assert_eq(error.status, BLITZDB_UNSUPPORTED);
}

static const char *repeated(const char *before, const char *middle, const char *after, int count) {
    static char text[80000];
    char *end = text;
    for (int i = 0; i < count; i++)
        end += sprintf(end, "%s", before);
    end += sprintf(end, "%s", middle);
    for (int i = 0; i < count; i++)
        end += after[0] == '@' ? sprintf(end, "||%s%d", after, i) : sprintf(end, "%s", after);
    return text;
}

/* Each limit holds exactly, and a result that does not fit the scratch memory is a failure. */
Test(expression, limits) {
    cr_assert_str_eq(run(repeated("(", "1", ")", 64)), "1");
    check_error(repeated("(", "1", ")", 65), "64 levels");
    check_error(repeated("!", "1", "", 60000), "64 levels");
    cr_assert_str_eq(run(repeated("1+", "-1", "", 4095)), "4094");
    check_error(repeated("1+", "1", "", 4096), "8192 operands");
    cr_assert_str_eq(run(repeated("", "0", "@p", 128)), "0");
    check_error(repeated("", "0", "@p", 129), "128 properties");
    cr_assert_str_eq(run(repeated(" ", "1", "", 65535)), "1");
    check_error(repeated(" ", "1", "", 65536), "64 KiB");
    check_error(repeated("case(1,1,", "1", ")", 50), "nested arguments");
    x = blitzdb_datum_text(repeated("a", "", "", 2000));
    cr_assert_str_eq(run("strlen(upper(@x))"), "out of memory");
}
