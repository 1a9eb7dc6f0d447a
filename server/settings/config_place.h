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

/** Where a setting was said last; `otherwise` if nobody has. For what shows only once all is read. */
struct bzs_config_place bzs_config_place_of(const struct bzs_config *config, const char *name,
                                            const struct bzs_config_place *otherwise);

/** Reads a file, or standard input if it is called "-". */
bool bzs_config_read_file(struct bzs_config *config, const char *path, const struct bzs_config_place *from);

/** Reads a whole stream, with one byte to spare behind it; NULL: errno says why, EFBIG above 16 MiB. */
char *bzs_config_read_stream(FILE *stream, size_t *size_out);

/** Splits a text into words, which are zero-terminated where they stand; all behind `user` is one. False:
 * refused. */
bool bzs_config_split(const struct bzs_config_place *place, char *text, char *end,
                      struct bzs_config_line *line_out);

/** Checks what no single setting can know, and fills in the defaults that depend on others. */
bool bzs_config_complete(struct bzs_config *config, const struct bzs_config_place *place);

/** Its part for the settings `group*`. */
bool bzs_config_complete_group(struct bzs_config *config, const struct bzs_config_place *place);

/** Sets what a line says. */
bool bzs_config_apply(struct bzs_config *config, const struct bzs_config_place *place,
                      const struct bzs_config_line *line);

/** Sets a setting of the table. */
bool bzs_config_apply_setting(struct bzs_config *config, const struct bzs_setting *setting,
                              const struct bzs_config_place *place, const struct bzs_config_line *line);

/** Does so with one that has a list of values: BZS_SAVE, BZS_LIMITS, BZS_PERCENTILES. */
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
bool bzs_config_takes_list(const char *name);

/** Replaces a text by a copy, by NULL if it is empty. */
bool bzs_config_set_text(const struct bzs_config_place *place, char **text, const char *value);

#endif
