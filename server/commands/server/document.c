#include "commands/server/document.h"

#include <stdlib.h>
#include <string.h>

/* ---- The notation of arguments ---- */

/** One argument taken apart. */
struct argument {
    bool is_optional, is_multiple, repeats_token;
    struct bzs_slice name, type, token, since, deprecated, key_index;
    char opening; /* '(' or '{' if it has parts, else 0 */
};

/** Reads up to the next punctuation mark. `=` itself is a token of some commands. */
static struct bzs_slice read_word(const char **text) {
    size_t size = **text == '=' ? 1 : strcspn(*text, " :=@!#(){}");
    struct bzs_slice word = {*text, size};
    *text += size;
    return word;
}

/** Reads one argument up to its parts; false if it has no name. */
static bool read_argument(const char **text, struct argument *argument_out) {
    struct argument argument = {};
    for (; strchr("?*+", **text) != NULL && **text != '\0'; ++*text) {
        argument.is_optional |= **text == '?';
        argument.is_multiple |= **text == '*';
        argument.repeats_token |= **text == '+';
    }
    argument.name = read_word(text);
    for (char mark = **text; strchr(":=@!#", mark) != NULL && mark != '\0'; mark = **text) {
        if (mark == ':' && argument.type.size > 0) /* what looked like the type is part of the name */
            argument.name.size = (size_t)(*text - argument.name.data);
        ++*text;
        struct bzs_slice *member = mark == ':'   ? &argument.type
                                   : mark == '=' ? &argument.token
                                   : mark == '@' ? &argument.since
                                   : mark == '!' ? &argument.deprecated
                                                 : &argument.key_index;
        *member = read_word(text);
    }
    if (**text == '(' || **text == '{')
        argument.opening = *(*text)++;
    *argument_out = argument;
    return argument.name.size > 0;
}

static void write_field(struct bzs_reply *reply, const char *name, struct bzs_slice value) {
    bzs_reply_text(reply, name);
    bzs_reply_bulk(reply, value.data, value.size);
}

static void write_flags(struct bzs_reply *reply, const struct argument *argument) {
    bzs_reply_text(reply, "flags");
    bzs_reply_set(reply, (size_t)argument->is_optional + argument->is_multiple + argument->repeats_token);
    if (argument->is_optional)
        bzs_reply_simple(reply, "optional");
    if (argument->is_multiple)
        bzs_reply_simple(reply, "multiple");
    if (argument->repeats_token)
        bzs_reply_simple(reply, "multiple_token");
}

static const char *type_of(const struct argument *argument) {
    return argument->opening == '('   ? "oneof"
           : argument->opening == '{' ? "block"
           : argument->token.size > 0 ? "pure-token"
                                      : "string";
}

/** Writes everything of one argument but its parts. */
static void write_argument(const struct argument *argument, struct bzs_reply *reply) {
    const char *type = type_of(argument);
    struct bzs_slice default_type = {type, strlen(type)};
    struct bzs_slice shown_type = argument->type.size > 0 ? argument->type : default_type;
    bool is_key =
        (shown_type.size == 3 && memcmp(shown_type.data, "key", 3) == 0) || argument->key_index.size > 0;
    bool has_flags = argument->is_optional || argument->is_multiple || argument->repeats_token;
    bzs_reply_map(reply, 2 + (size_t)is_key + (argument->token.size > 0) + (argument->since.size > 0) +
                             (argument->deprecated.size > 0) + has_flags + (argument->opening != 0));
    write_field(reply, "name", argument->name);
    write_field(reply, "type", shown_type);
    if (is_key) {
        bzs_reply_text(reply, "key_spec_index");
        bzs_reply_integer(reply, argument->key_index.size > 0 ? argument->key_index.data[0] - '0' : 0);
    }
    if (argument->token.size > 0)
        write_field(reply, "token", argument->token);
    if (argument->since.size > 0)
        write_field(reply, "since", argument->since);
    if (argument->deprecated.size > 0)
        write_field(reply, "deprecated_since", argument->deprecated);
    if (has_flags)
        write_flags(reply, argument);
}

/** A list being written: in a writer of its own, as its length comes first. */
struct list {
    struct list *outer; /* NULL: it is the outermost */
    struct bzs_reply content;
    size_t count;
    char closing;
};

/** Lists one inside the other. */
struct nest {
    struct list lists[6];
    struct list *innermost; /* NULL: all are closed */
};

static bool open_list(struct nest *nest, char closing, int protocol) {
    struct list *list = nest->innermost != NULL ? nest->innermost + 1 : nest->lists;
    if (list == nest->lists + sizeof(nest->lists) / sizeof(nest->lists[0]))
        return false;
    *list = (struct list){.outer = nest->innermost, .closing = closing};
    bzs_reply_init(&list->content);
    list->content.protocol = protocol;
    nest->innermost = list;
    return true;
}

/** Ends the innermost list and writes it where it belongs: into the one around it, or as the answer. */
static void close_list(struct nest *nest, struct bzs_reply *reply) {
    struct list *list = nest->innermost;
    struct bzs_reply *around = reply;
    if (list->outer != NULL) {
        around = &list->outer->content;
        bzs_reply_text(around, "arguments");
    }
    bzs_reply_array(around, list->count);
    bzs_reply_take(around, &list->content);
    nest->innermost = list->outer;
}

/** Reads one step: an argument, or the end of a list; false for what fits nowhere. */
static bool step(struct nest *nest, const char **text, int protocol) {
    struct argument argument;
    if (!read_argument(text, &argument))
        return false;
    write_argument(&argument, &nest->innermost->content);
    nest->innermost->count++;
    return argument.opening == 0 || open_list(nest, argument.opening == '(' ? ')' : '}', protocol);
}

bool bzs_document_write_arguments(const char *arguments, struct bzs_reply *reply) {
    struct nest nest = {.innermost = NULL};
    bool is_readable = open_list(&nest, '\0', reply->protocol);
    const char *text = arguments;
    while (is_readable && *text != '\0') {
        if (*text == ' ') {
            text++;
        } else if (*text == nest.innermost->closing) {
            close_list(&nest, reply);
            text++;
        } else {
            is_readable = step(&nest, &text, reply->protocol);
        }
    }
    is_readable = is_readable && nest.innermost != NULL && nest.innermost->outer == NULL;
    if (is_readable)
        close_list(&nest, reply);
    for (struct list *list = nest.innermost; list != NULL; list = list->outer)
        bzs_reply_deinit(&list->content);
    return is_readable;
}

/* ---- The rest ---- */

/** Writes "version text|version text" as pairs. */
static void write_history(struct bzs_reply *reply, const char *history) {
    size_t count = 1;
    for (const char *rest = history; (rest = strchr(rest, '|')) != NULL; rest++)
        count++;
    bzs_reply_text(reply, "history");
    bzs_reply_set(reply, count);
    for (const char *rest = history; count-- > 0;) {
        size_t version = strcspn(rest, " ");
        size_t size = strcspn(rest, "|");
        bzs_reply_array(reply, 2);
        bzs_reply_bulk(reply, rest, version);
        bzs_reply_bulk(reply, rest + version + 1, size - version - 1);
        rest += size + 1;
    }
}

static void write_text(struct bzs_reply *reply, const char *name, const char *text) {
    bzs_reply_text(reply, name);
    bzs_reply_text(reply, text);
}

static void write_replacement(struct bzs_reply *reply, const char *replaced) {
    size_t version = strcspn(replaced, " ");
    bzs_reply_text(reply, "doc_flags");
    bzs_reply_set(reply, 1);
    bzs_reply_simple(reply, "deprecated");
    write_field(reply, "deprecated_since", (struct bzs_slice){replaced, version});
    write_text(reply, "replaced_by", replaced + version + 1);
}

void bzs_document_write(const struct bzs_command *command, bool has_children, struct bzs_reply *reply) {
    const char *complexity = command->complexity != NULL ? command->complexity
                             : command->handler == NULL  ? "that of the subcommand"
                                                         : "O(1)";
    bzs_reply_text(reply, command->name);
    bzs_reply_map(reply, 4 + (size_t)(command->history != NULL) + (command->replaced != NULL ? 3 : 0) +
                             (command->arguments != NULL) + has_children);
    write_text(reply, "summary", command->summary);
    write_text(reply, "since", command->since);
    write_text(reply, "group", bzs_declaration_family_name(command->family));
    write_text(reply, "complexity", complexity);
    if (command->history != NULL)
        write_history(reply, command->history);
    if (command->replaced != NULL)
        write_replacement(reply, command->replaced);
    if (command->arguments != NULL) {
        bzs_reply_text(reply, "arguments");
        if (!bzs_document_write_arguments(command->arguments, reply))
            bzs_reply_array(reply, 0); /* Our declaration is malformed, which a test detects. */
    }
}
