/**
 * @file
 * @brief What the modules of the configuration share: where a setting was said, and how it is refused.
 */
#ifndef BLITZDB_SERVER_CONFIG_PLACE_H
#define BLITZDB_SERVER_CONFIG_PLACE_H

#include "settings/config_line.h"
#include "settings/config_table.h"

/** Where something was said, for messages. */
struct bzs_config_place {
    const char *source; /**< NULL: CONFIG SET, which is refused in the words of Redis alone */
    size_t line;        /**< 0: none */
    unsigned depth;     /**< of `include` */
    struct bzs_config_error *error;
};

/** Writes the place and the reason into the error text; always answers false. */
bool bzs_config_refuse(const struct bzs_config_place *place, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/** As bzs_config_refuse(); for the places where reading goes on if all refusals are wanted. */
bool bzs_config_goes_on(const struct bzs_config_place *place);

/** Adds a line to `config->warnings`. A line that does not fit is cut off. */
void bzs_config_warn(struct bzs_config *config, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/**
 * Returns the known name that is closest to the word, or NULL if every name differs by more than
 * `mistakes_max` typing mistakes.
 */
const char *bzs_config_nearest_name(const char *word, size_t mistakes_max);

/** Returns the setting with a secret value whose name the word starts with, or NULL. */
const char *bzs_config_secret_at_start(const char *word);

/** Overwrites the value of a secret setting or of `user`, so that the process list does not show it. */
void bzs_config_wipe_secret(const char *name, char *value);

/** Applies the BLITZDB_ variables that name a setting. */
bool bzs_config_read_environment(struct bzs_config *config, struct bzs_config_error *error);

/** Warns of the other BLITZDB_ variables, and refuses those that look like a misspelt setting. */
bool bzs_config_check_environment(struct bzs_config *config, struct bzs_config_error *error);

/** Returns true if the argument is an option that still needs its value. */
bool bzs_config_option_needs_value(const char *argument);

/** Applies the options of the command line. */
bool bzs_config_read_options(struct bzs_config *config, int argc, char *const argv[],
                             const struct bzs_config_place *place);

/** Writes where Redis would look for a relative path. Returns false if there is no such place. */
bool bzs_config_path_in_dir(const struct bzs_config *config, const char *name,
                            char path_out[BZS_CONFIG_VALUE_SIZE]);

/** Returns true if `path`, which may be NULL, is what bzs_config_path_in_dir() writes for this name. */
bool bzs_config_is_path_in_dir(const struct bzs_config *config, const char *name, const char *path);

/** Prefixes `dir` to each relative path that is found in `dir` but not in the working directory. */
bool bzs_config_resolve_paths(struct bzs_config *config, const struct bzs_config_place *place);

/**
 * Returns the place where a setting was last given, or `otherwise` if it was not. Checks use it after all
 * sources are read.
 */
struct bzs_config_place bzs_config_place_of(const struct bzs_config *config, const char *name,
                                            const struct bzs_config_place *otherwise);

/** Reads a file, or standard input if it is called "-". */
bool bzs_config_read_file(struct bzs_config *config, const char *path, const struct bzs_config_place *from);

/** Reads a whole stream, with one byte to spare behind it; NULL: errno says why, EFBIG above 16 MiB. */
char *bzs_config_read_stream(FILE *stream, size_t *size_out);

/**
 * Splits a text into words, which are zero-terminated in place. Everything after `user` is one word. Returns
 * false if the text is refused.
 */
bool bzs_config_split(const struct bzs_config_place *place, char *text, char *end,
                      struct bzs_config_line *line_out);

/** Checks the characters of a zero-terminated line that does not come from a file, and splits it. */
bool bzs_config_split_text(const struct bzs_config_place *place, char *text,
                           struct bzs_config_line *line_out);

/** Checks what no single setting can know, and fills in the defaults that depend on others. */
bool bzs_config_complete(struct bzs_config *config, const struct bzs_config_place *place);

/** Completes and validates the settings `group*`. */
bool bzs_config_complete_group(struct bzs_config *config, const struct bzs_config_place *place);

/**
 * Validates the settings without effect. It needs the completed `group-address` and `appendonly`. It skips
 * values that `source` lacks. The startup passes `config`, and CONFIG REWRITE passes the settings of the
 * file.
 */
bool bzs_config_check_inert(struct bzs_config *config, const struct bzs_config *source,
                            const struct bzs_config_place *otherwise);

/** Sets what a line says. */
bool bzs_config_apply(struct bzs_config *config, const struct bzs_config_place *place,
                      const struct bzs_config_line *line);

/** Like bzs_config_apply(), but also handles `include` and `rename-command`. */
bool bzs_config_apply_directive(struct bzs_config *config, const struct bzs_config_place *place,
                                const struct bzs_config_line *line);

/** Applies a value that was given as one string, which is split if the setting takes a list. */
bool bzs_config_apply_text(struct bzs_config *config, const struct bzs_config_place *place, const char *name,
                           const char *value);

/** Sets a setting of the table. */
bool bzs_config_apply_setting(struct bzs_config *config, const struct bzs_setting *setting,
                              const struct bzs_config_place *place, const struct bzs_config_line *line);

/** Splits `value` in place at its spaces, and makes its words the values of `line`. */
bool bzs_config_split_list(const struct bzs_config_place *place, char *value, struct bzs_config_line *line);

/** Applies a setting that has a list of values: BZS_SAVE, BZS_LIMITS, BZS_PERCENTILES or BZS_SHUTDOWN. */
bool bzs_config_apply_list(struct bzs_config *config, const struct bzs_setting *setting,
                           const struct bzs_config_place *place, const struct bzs_config_line *line);

/** Writes the value of a setting of the table as text. */
void bzs_config_show(struct bzs_config *config, const struct bzs_setting *setting, char *buffer,
                     size_t buffer_size);

/** Writes the list of values of one that has a list. */
void bzs_config_show_list(struct bzs_config *config, const struct bzs_setting *setting, char *buffer,
                          size_t buffer_size);

/** Reads a strict decimal integer, and a size: 100, 100b, 10k, 10kb, 64mb, 1gb; k is a thousand, kb is 1024.
 */
bool bzs_config_parse_number(const char *word, int64_t *number_out);
bool bzs_config_parse_size(const char *word, int64_t *size_out);

/** True if a client is told, in the words of Redis. */
static inline bool bzs_config_is_client(const struct bzs_config_place *place) {
    return place->source == NULL;
}

/** True for a setting that takes any number of words. */
bool bzs_setting_takes_list(const struct bzs_setting *setting);

/** Works like bzs_setting_takes_list() for a name, which may be unknown. */
bool bzs_config_takes_list(const char *name);

/** Replaces a text by a copy, by NULL if it is empty. */
bool bzs_config_set_text(const struct bzs_config_place *place, char **text, const char *value);

#endif
