#include "json/path_regex.h"

enum opcode {
    CHARACTER, /* consumes the character `operand` */
    ANY,       /* consumes any character except a newline */
    CLASS,     /* consumes a character of the class whose text is at the offset `operand` */
    ANCHOR,    /* continues if the assertion `operand` holds: ^, $, b or B */
    FORK,      /* continues both with the next instruction and at the distance `operand` */
    JUMP,      /* continues at the distance `operand` */
};

/** Distances are relative, so that a range of instructions can be moved and copied. */
struct instruction {
    uint8_t opcode;
    bool ignores_case;
    int32_t operand;
};

/**
 * END represents the positions before and after a text. A class like `\d` is represented by NAMED plus its
 * letter.
 */
enum { END = -1, MALFORMED = -2, NAMED = 1 << 24, UNBOUNDED = INT32_MAX };

struct cursor {
    const uint8_t *at, *end;
};

struct regex {
    const uint8_t *pattern;
    struct cursor input;
    bool ignores_case;
    int64_t work; /* the steps that compiling may still take */
    int count;
    struct instruction code[BZD_JSON_REGEX_INSTRUCTIONS_MAX];
};

static bool skip(struct cursor *cursor, char wanted) {
    bool is_there = cursor->at < cursor->end && *cursor->at == (uint8_t)wanted;
    cursor->at += is_there;
    return is_there;
}

/**
 * Decodes one character. For malformed UTF-8 it returns an arbitrary character, but it never reads past the
 * end.
 */
static int32_t next_character(struct cursor *cursor) {
    if (cursor->at == cursor->end)
        return END;
    int32_t character = *cursor->at++;
    int more = (character >= 0xC0) + (character >= 0xE0) + (character >= 0xF0);
    if (more > 0)
        character &= 0x3F >> more;
    for (; more > 0 && cursor->at < cursor->end; more--)
        character = character << 6 | (*cursor->at++ & 0x3F);
    return character;
}

static bool is_between(int32_t character, int32_t first, int32_t last) {
    return character >= first && character <= last;
}

/** Returns the letter in the other case, or the character itself. */
static int32_t other_case(int32_t character) {
    static const uint16_t capitals[][3] = {{'A', 'Z', 32},     {0xC0, 0xD6, 32},   {0xD8, 0xDE, 32},
                                           {0x391, 0x3AB, 32}, {0x400, 0x40F, 80}, {0x410, 0x42F, 32}};
    for (size_t i = 0; i < sizeof capitals / sizeof *capitals; i++) {
        if (is_between(character, capitals[i][0], capitals[i][1]))
            return character + capitals[i][2];
        if (is_between(character - capitals[i][2], capitals[i][0], capitals[i][1]))
            return character - capitals[i][2];
    }
    return character;
}

static bool is_in_named_class(int32_t name, int32_t character) {
    bool is_in = is_between(character, '0', '9');
    if ((name | 32) == 's')
        is_in = character == ' ' || is_between(character, '\t', '\r');
    else if ((name | 32) == 'w')
        is_in = is_in || character == '_' || character == 0xDF || other_case(character) != character;
    return is_in == ((name & 32) != 0);
}

/**
 * Reads a character or an escape sequence. Returns the character, NAMED plus a letter, or else END or
 * MALFORMED.
 */
static int32_t next_item(struct cursor *cursor) {
    if (!skip(cursor, '\\'))
        return next_character(cursor);
    int32_t character = next_character(cursor);
    if (!is_between(character | 32, 'a', 'z') && !is_between(character, '0', '9'))
        return character;
    static const char controls[] = "tnvfr";
    const char *control = strchr(controls, character);
    if (control != NULL)
        return '\t' + (int32_t)(control - controls);
    return strchr("dDsSwW", character) != NULL ? NAMED + character : MALFORMED;
}

/**
 * Reads a class in brackets, or a named class. Returns 1 if it contains `character` or `other`, 0 if it does
 * not, and MALFORMED for a syntax error. A class is parsed again for each character of the text, which avoids
 * storing its ranges.
 */
static int read_class(struct cursor *cursor, int32_t character, int32_t other) {
    if (!skip(cursor, '['))
        return is_in_named_class(next_item(cursor) - NAMED, character);
    bool is_negated = skip(cursor, '^'), is_in = false;
    do {
        int32_t first = skip(cursor, '[') ? MALFORMED : next_item(cursor), last = first;
        if (cursor->end - cursor->at >= 2 && cursor->at[1] != ']' && first < NAMED && skip(cursor, '-'))
            last = next_item(cursor);
        if (first < 0 || last < first || (last >= NAMED && last != first))
            return MALFORMED;
        if (first >= NAMED)
            is_in |= is_in_named_class(first - NAMED, character);
        else
            is_in |= is_between(character, first, last) || is_between(other, first, last);
    } while (!skip(cursor, ']'));
    return is_in != is_negated;
}

static bool insert(struct regex *regex, int index, enum opcode opcode, int32_t operand) {
    regex->work -= 1 + (regex->count - index) / 16;
    if (regex->count == BZD_JSON_REGEX_INSTRUCTIONS_MAX || regex->work < 0)
        return false;
    struct instruction *at = &regex->code[index];
    memmove(at + 1, at, (size_t)(regex->count++ - index) * sizeof *at);
    *at = (struct instruction){(uint8_t)opcode, regex->ignores_case, operand};
    return true;
}

static bool append(struct regex *regex, enum opcode opcode, int32_t operand) {
    return insert(regex, regex->count, opcode, operand);
}

/** Reads a repetition count. Returns `absent` if there is no digit. */
static int32_t read_count(struct cursor *cursor, int32_t absent) {
    const uint8_t *first = cursor->at;
    int32_t count = 0;
    while (cursor->at < cursor->end && is_between(*cursor->at, '0', '9') && count < 10000)
        count = count * 10 + (*cursor->at++ - '0');
    return cursor->at > first ? count : absent;
}

/** Repeats the instructions from `start` on at least `least` times and at most `most` times. */
static bool repeat(struct regex *regex, int start, int32_t least, int32_t most) {
    int size = regex->count - start;
    int32_t copies = most != UNBOUNDED ? most : least + (least == 0);
    if (least < 0 || most < least || copies > BZD_JSON_REGEX_INSTRUCTIONS_MAX ||
        start + size * copies > BZD_JSON_REGEX_INSTRUCTIONS_MAX)
        return false;
    regex->count = start + size * copies;
    regex->work -= regex->count - start;
    for (int i = start + size; i < regex->count; i++)
        regex->code[i] = regex->code[i - size];
    if (size == 0)
        return true;
    if (most == UNBOUNDED && !append(regex, FORK, -size))
        return false;
    for (int i = copies - 1; i >= least; i--)
        if (!insert(regex, start + i * size, FORK, regex->count - (start + i * size) + 1))
            return false;
    return true;
}

/**
 * Applies a quantifier, if one follows. A lazy quantifier is treated as greedy, because only the existence of
 * a match matters.
 */
static bool compile_quantifier(struct regex *regex, int start) {
    struct cursor *input = &regex->input;
    int32_t least = 0, most = UNBOUNDED;
    if (skip(input, '{')) {
        least = read_count(input, MALFORMED);
        most = skip(input, ',') ? read_count(input, UNBOUNDED) : least;
        if (!skip(input, '}'))
            return false;
    } else if (skip(input, '+')) {
        least = 1;
    } else if (skip(input, '?')) {
        most = 1;
    } else if (!skip(input, '*')) {
        return true;
    }
    skip(input, '?');
    return repeat(regex, start, least, most);
}

static bool compile_alternatives(struct regex *regex, int nesting);

/** Compiles what follows an opening parenthesis. */
static bool compile_group(struct regex *regex, int nesting) {
    struct cursor *input = &regex->input;
    bool ignored_case = regex->ignores_case;
    if (skip(input, '?')) {
        bool is_negated = skip(input, '-');
        if (skip(input, 'i')) {
            regex->ignores_case = !is_negated;
            if (skip(input, ')'))
                return true;
        }
        if (!skip(input, ':'))
            return false;
    }
    bool is_valid = nesting < BZD_JSON_REGEX_NESTING_MAX && compile_alternatives(regex, nesting + 1);
    regex->ignores_case = ignored_case;
    return is_valid && skip(input, ')');
}

static bool compile_atom(struct regex *regex, int nesting) {
    struct cursor *input = &regex->input;
    uint8_t first = *input->at;
    int32_t offset = (int32_t)(input->at - regex->pattern);
    if (skip(input, '('))
        return compile_group(regex, nesting);
    if (skip(input, '.'))
        return append(regex, ANY, 0);
    if (skip(input, '^') || skip(input, '$'))
        return append(regex, ANCHOR, first);
    if (first == '[')
        return read_class(input, 0, 0) != MALFORMED && append(regex, CLASS, offset);
    if (first == '\\' && input->end - input->at >= 2 && (input->at[1] | 32) == 'b') {
        input->at += 2;
        return append(regex, ANCHOR, input->at[-1]);
    }
    int32_t item = next_item(input);
    if (item < 0 || first == '*' || first == '+' || first == '?' || first == '{')
        return false;
    return item >= NAMED ? append(regex, CLASS, offset) : append(regex, CHARACTER, item);
}

/** Compiles up to a closing parenthesis or the end. `a|b` becomes FORK, a, JUMP, b. */
static bool compile_alternatives(struct regex *regex, int nesting) {
    struct cursor *input = &regex->input;
    int start = regex->count, jump = -1;
    for (;;) {
        while (input->at < input->end && *input->at != '|' && *input->at != ')') {
            int atom = regex->count;
            if (!compile_atom(regex, nesting) || !compile_quantifier(regex, atom))
                return false;
        }
        if (jump >= 0)
            regex->code[jump].operand = regex->count - jump;
        if (!skip(input, '|'))
            return true;
        if (!insert(regex, start, FORK, regex->count - start + 2) || !append(regex, JUMP, 0))
            return false;
        jump = regex->count - 1;
    }
}

static bool holds(int32_t anchor, int32_t before, int32_t after) {
    if (anchor == '^' || anchor == '$')
        return (anchor == '^' ? before : after) == END;
    return (is_in_named_class('w', before) != is_in_named_class('w', after)) == (anchor == 'b');
}

static bool consumes(const struct regex *regex, struct instruction instruction, int32_t character,
                     int64_t *work) {
    int32_t other = instruction.ignores_case ? other_case(character) : character;
    if (instruction.opcode == CHARACTER)
        return instruction.operand == character || instruction.operand == other;
    if (instruction.opcode == ANY)
        return character != '\n';
    const uint8_t *text = regex->pattern + instruction.operand;
    struct cursor cursor = {text, regex->input.end};
    bool is_in = read_class(&cursor, character, other) == 1;
    *work -= cursor.at - text;
    return is_in;
}

/** The set of instructions that are active at one position of the text. */
struct threads {
    int count;
    uint16_t indexes[BZD_JSON_REGEX_INSTRUCTIONS_MAX + 1];
    uint8_t is_active[BZD_JSON_REGEX_INSTRUCTIONS_MAX + 1];
};

static void activate(struct threads *threads, int index) {
    if (!threads->is_active[index]) {
        threads->is_active[index] = 1;
        threads->indexes[threads->count++] = (uint16_t)index;
    }
}

/**
 * Advances all active instructions over the character `after`. Returns true if the end of the pattern has
 * been reached, which is a match.
 */
static bool advance(const struct regex *regex, struct threads *threads, int32_t before, int32_t after,
                    int64_t *work) {
    activate(threads, 0);
    for (int i = 0; i < threads->count; i++) {
        int index = threads->indexes[i];
        if (index == regex->count)
            return true;
        struct instruction instruction = regex->code[index];
        if (instruction.opcode >= FORK)
            activate(threads, index + instruction.operand);
        if (instruction.opcode == FORK ||
            (instruction.opcode == ANCHOR && holds(instruction.operand, before, after)))
            activate(threads, index + 1);
    }
    int count = threads->count;
    *work -= count;
    for (int i = 0; i < count; i++)
        threads->is_active[threads->indexes[i]] = 0;
    threads->count = 0;
    for (int i = 0; i < count; i++) {
        int index = threads->indexes[i];
        if (regex->code[index].opcode <= CLASS && consumes(regex, regex->code[index], after, work))
            activate(threads, index + 1);
    }
    return false;
}

/*
 * This function is not inlined, because its large arrays would then be in every frame of a recursive caller.
 */
__attribute__((noinline)) blitzdb_status bzd_json_regex_search(struct bzd_slice pattern,
                                                               struct bzd_slice text, int64_t *work) {
    if (pattern.size == 0)
        return BLITZDB_OK;
    if (pattern.size > (size_t)16 * BZD_JSON_REGEX_INSTRUCTIONS_MAX)
        return BLITZDB_INVALID;
    struct regex regex;
    regex.pattern = pattern.data;
    regex.input = (struct cursor){regex.pattern, regex.pattern + pattern.size};
    regex.ignores_case = false;
    regex.work = *work;
    regex.count = 0;
    bool is_valid = compile_alternatives(&regex, 0) && regex.input.at == regex.input.end;
    *work = regex.work - (int64_t)pattern.size;
    if (!is_valid)
        return BLITZDB_INVALID;

    struct threads threads;
    threads.count = 0;
    memset(threads.is_active, 0, (size_t)regex.count + 1);
    const uint8_t *bytes = text.size > 0 ? text.data : regex.pattern;
    struct cursor cursor = {bytes, bytes + text.size};
    int32_t before = END;
    do {
        int32_t after = next_character(&cursor);
        if (advance(&regex, &threads, before, after, work))
            return BLITZDB_OK;
        before = after;
    } while (before != END && *work >= 0);
    return BLITZDB_NOT_FOUND;
}
