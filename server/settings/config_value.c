#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/decimal.h"
#include "settings/config_events.h"
#include "settings/config_place.h"
#include "settings/endpoint.h"

#define KIBIBYTE 1024LL

bool bzs_config_set_text(const struct bzs_config_place *place, char **text, const char *value) {
    char *copy = NULL;
    if (value[0] != '\0') {
        copy = strdup(value);
        if (copy == NULL)
            return bzs_config_refuse(place, "out of memory");
    }
    free(*text);
    *text = copy;
    return true;
}

bool bzs_config_parse_size(const char *word, int64_t *size_out) {
    static const struct {
        const char *name;
        int64_t factor;
    } units[] = {{"", 1},           {"b", 1},
                 {"k", 1000},       {"kb", KIBIBYTE},
                 {"m", 1000000},    {"mb", KIBIBYTE * KIBIBYTE},
                 {"g", 1000000000}, {"gb", KIBIBYTE * KIBIBYTE * KIBIBYTE}};
    size_t digits = strspn(word, "0123456789");
    int64_t number;
    if (!bzs_parse_integer((struct bzs_slice){word, digits}, &number))
        return false;
    for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++)
        if (strcasecmp(word + digits, units[i].name) == 0)
            return !__builtin_mul_overflow(number, units[i].factor, size_out);
    return false;
}

static bool parse_octal(const char *word, int64_t *mode_out) {
    if (word[0] == '\0' || strlen(word) > 5 || strspn(word, "01234567") != strlen(word))
        return false;
    *mode_out = strtol(word, NULL, 8);
    return true;
}

bool bzs_config_parse_number(const char *word, int64_t *number_out) {
    return bzs_parse_integer((struct bzs_slice){word, strlen(word)}, number_out);
}

static bool refuse_number(const struct bzs_setting *setting, const struct bzs_config_place *place,
                          const char *word) {
    bool is_size = setting->kind == BZS_SIZE;
    if (bzs_config_is_client(place))
        return bzs_config_refuse(place, is_size ? "argument must be a memory value"
                                                : "argument couldn't be parsed into an integer");
    const char *what = is_size                      ? "a size such as 64mb"
                       : setting->kind == BZS_OCTAL ? "an octal number such as 700"
                                                    : "a number";
    return bzs_config_refuse(place, "'%s' must be %s, not '%s'", setting->name, what, word);
}

static bool refuse_range(const struct bzs_setting *setting, const struct bzs_config_place *place) {
    if (bzs_config_is_client(place))
        return bzs_config_refuse(place, "argument must be between %lld and %lld inclusive",
                                 (long long)setting->minimum, (long long)setting->maximum);
    if (setting->refusal != NULL)
        return bzs_config_refuse(place, "'%s': %s", setting->name, setting->refusal);
    return bzs_config_refuse(place, "'%s' must be between %lld and %lld", setting->name,
                             (long long)setting->minimum, (long long)setting->maximum);
}

static bool set_number(struct bzs_config *config, const struct bzs_setting *setting,
                       const struct bzs_config_place *place, const char *word) {
    int64_t number;
    bool parsed = setting->kind == BZS_SIZE    ? bzs_config_parse_size(word, &number)
                  : setting->kind == BZS_OCTAL ? parse_octal(word, &number)
                                               : bzs_config_parse_number(word, &number);
    if (!parsed)
        return refuse_number(setting, place, word);
    if (number < setting->minimum || number > setting->maximum)
        return refuse_range(setting, place);
    *bzs_setting_number(config, setting) = number;
    return true;
}

static bool refuse_choice(const struct bzs_setting *setting, const struct bzs_config_place *place,
                          const char *word) {
    char names[256] = "";
    for (size_t i = 0; setting->choices[i] != NULL; i++) {
        size_t used = strlen(names);
        snprintf(names + used, sizeof(names) - used, "%s%s", i > 0 ? ", " : "", setting->choices[i]);
    }
    if (bzs_config_is_client(place))
        return strcmp(names, "no, yes") == 0
                   ? bzs_config_refuse(place, "argument must be 'yes' or 'no'")
                   : bzs_config_refuse(place, "argument(s) must be one of the following: %s", names);
    return bzs_config_refuse(place, "'%s' must be one of %s, not '%s'", setting->name, names, word);
}

static bool set_choice(struct bzs_config *config, const struct bzs_setting *setting,
                       const struct bzs_config_place *place, const char *word) {
    for (int64_t i = 0; setting->choices[i] != NULL; i++) {
        if (strcasecmp(setting->choices[i], word) == 0) {
            *bzs_setting_number(config, setting) = i;
            config->appendonly_was_set |= setting->offset == offsetof(struct bzs_config, appendonly);
            return true;
        }
    }
    return refuse_choice(setting, place, word);
}

/** A number, not a name: what a name stands for may change between two starts. */
static bool is_address(const char *word) {
    unsigned char bytes[sizeof(struct in6_addr)];
    return inet_pton(AF_INET, word, bytes) == 1 || inet_pton(AF_INET6, word, bytes) == 1;
}

/** Returns true for three numbers separated by dots, which is the form that clients compare. */
static bool is_version(const char *word) {
    int dots = 0;
    for (const char *c = word; *c != '\0'; c++) {
        bool ends_number = *c == '.' && c > word && c[-1] != '.' && c[1] != '\0';
        if (!ends_number && (*c < '0' || *c > '9'))
            return false;
        dots += ends_number;
    }
    return dots == 2;
}

static bool set_text(struct bzs_config *config, const struct bzs_setting *setting,
                     const struct bzs_config_place *place, const char *word) {
    bool is_dir = setting->offset == offsetof(struct bzs_config, dir);
    if (is_dir && word[0] == '\0') /* a variable of a script that is not set */
        return bzs_config_refuse(place, "'dir' is empty; leave it out to keep the data in memory only");
    if (setting->offset == offsetof(struct bzs_config, http_bind) && !is_address(word))
        return bzs_config_refuse(place, "'%s' must be an address such as 127.0.0.1 or ::1, not '%s'",
                                 setting->name, word);
    if (setting->offset == offsetof(struct bzs_config, reported_version) && !is_version(word))
        return bzs_config_refuse(place, "'%s' must be a version such as 7.4.0, not '%s'", setting->name,
                                 word);
    bool is_announced = setting->offset == offsetof(struct bzs_config, announce.ip) ||
                        setting->offset == offsetof(struct bzs_config, announce.hostname);
    /* This is for CONFIG SET. At the start only a member checks these, because a single server ignores them.
     */
    if (is_announced && place->source == NULL && word[0] != '\0' && !bzs_endpoint_is_host(word))
        return bzs_config_refuse(place, "'%s' " BZS_ENDPOINT_HOST_RULE, setting->name);
    if (setting->change == BZS_CHANGES &&
        strlen(word) >= BZS_CONFIG_VALUE_SIZE) /* CONFIG REWRITE would truncate the value. */
        return bzs_config_refuse(place, "'%s' is too long", setting->name);
    return bzs_config_set_text(place, bzs_setting_text(config, setting), word);
}

/** Joins the words with blanks; for a list such as `bind`. */
static bool set_words(struct bzs_config *config, const struct bzs_setting *setting,
                      const struct bzs_config_place *place, const struct bzs_config_line *line) {
    char joined[1024] = "";
    size_t used = 0;
    for (size_t i = 1; i < line->count; i++) {
        int written =
            snprintf(joined + used, sizeof(joined) - used, "%s%s", i > 1 ? " " : "", line->words[i]);
        if (written < 0 || (size_t)written >= sizeof(joined) - used)
            return bzs_config_refuse(place, "'%s' is too long", setting->name);
        used += (size_t)written;
    }
    return bzs_config_set_text(place, bzs_setting_text(config, setting), joined);
}

static bool set_events(struct bzs_config *config, const struct bzs_setting *setting,
                       const struct bzs_config_place *place, const char *letters) {
    int64_t events;
    if (!bzs_events_parse(letters, &events)) {
        if (bzs_config_is_client(place))
            return bzs_config_refuse(place, "Invalid event class character. Use 'Ag$lshzxeKEtmdn'.");
        return bzs_config_refuse(place, "'%s' must be letters of KEg$lshzxetdmnA, not '%s'", setting->name,
                                 letters);
    }
    *bzs_setting_number(config, setting) = events;
    return true;
}

static bool set_number_set(struct bzs_config *config, const struct bzs_setting *setting,
                           const struct bzs_config_place *place, const char *word) {
    int64_t bits = 0, number;
    for (bool goes_on = word[0] != '\0'; goes_on; goes_on = *word++ == ',') {
        const struct bzs_slice digits = {word, strcspn(word, ",")};
        if (!bzs_parse_integer(digits, &number) || number < 0 || number > setting->maximum)
            return bzs_config_refuse(place, "'%s' must be numbers from 0 to %lld, separated by commas",
                                     setting->name, (long long)setting->maximum);
        bits |= INT64_C(1) << number;
        word += digits.size;
    }
    *bzs_setting_number(config, setting) = bits;
    return true;
}

static bool set_secret(struct bzs_config *config, const char *word) {
    config->has_password = word[0] != '\0';
    if (config->has_password)
        bzs_password_set(&config->password, word, strlen(word));
    return true;
}

static bool set_secret_hash(struct bzs_config *config, const struct bzs_setting *setting,
                            const struct bzs_config_place *place, const char *word) {
    if (!bzs_password_read(&config->password, bzs_slice_of(word)))
        return bzs_config_refuse(place, "'%s' must be 32 hexadecimal digits, a colon and 64 more",
                                 setting->name);
    config->has_password = 1;
    return true;
}

bool bzs_config_apply_setting(struct bzs_config *config, const struct bzs_setting *setting,
                              const struct bzs_config_place *place, const struct bzs_config_line *line) {
    bool takes_words = setting->kind == BZS_WORDS;
    if (bzs_setting_takes_list(setting) && !takes_words)
        return bzs_config_apply_list(config, setting, place, line);
    if (takes_words ? line->count == 1 : line->count != 2)
        return bzs_config_refuse(place, "'%s' takes %s", setting->name,
                                 takes_words ? "one value or more" : "exactly one value");
    const char *word = line->words[1];
    switch (setting->kind) {
    case BZS_WORDS:
        return set_words(config, setting, place, line);
    case BZS_TEXT:
        return set_text(config, setting, place, word);
    case BZS_CHOICE:
        return set_choice(config, setting, place, word);
    case BZS_EVENTS:
        return set_events(config, setting, place, word);
    case BZS_NUMBER_SET:
        return set_number_set(config, setting, place, word);
    case BZS_SECRET:
        return set_secret(config, word);
    case BZS_SECRET_HASH:
        return set_secret_hash(config, setting, place, word);
    default:
        return set_number(config, setting, place, word);
    }
}

/** Nobody gets to see the password; that there is one may be known. */
static void show_secret(struct bzs_config *config, char *buffer, size_t buffer_size) {
    snprintf(buffer, buffer_size, "%s", config->has_password ? "(hidden)" : "");
}

static void show_text(struct bzs_config *config, const struct bzs_setting *setting, char *buffer,
                      size_t buffer_size) {
    pthread_mutex_lock(&config->mutex);
    const char *text = *bzs_setting_text(config, setting);
    snprintf(buffer, buffer_size, "%s",
             text == NULL                                                       ? ""
             : text == config->tls.key_password || text == config->group.secret ? "(hidden)"
                                                                                : text);
    pthread_mutex_unlock(&config->mutex);
}

static void show_number_set(uint64_t bits, char *buffer, size_t buffer_size) {
    for (; bits != 0; bits &= bits - 1) {
        size_t used = strlen(buffer);
        snprintf(buffer + used, buffer_size - used, "%s%d", used > 0 ? "," : "", __builtin_ctzll(bits));
    }
}

void bzs_config_show(struct bzs_config *config, const struct bzs_setting *setting, char *buffer,
                     size_t buffer_size) {
    char letters[BZS_EVENTS_TEXT_SIZE];
    int64_t number;
    buffer[0] = '\0';
    switch (setting->kind) {
    case BZS_TEXT:
    case BZS_WORDS:
        show_text(config, setting, buffer, buffer_size);
        break;
    case BZS_SAVE:
    case BZS_LIMITS:
    case BZS_PERCENTILES:
    case BZS_SHUTDOWN:
        bzs_config_show_list(config, setting, buffer, buffer_size);
        break;
    case BZS_EVENTS:
        bzs_events_show(*bzs_setting_number(config, setting), letters);
        snprintf(buffer, buffer_size, "%s", letters);
        break;
    case BZS_NUMBER_SET:
        show_number_set((uint64_t)*bzs_setting_number(config, setting), buffer, buffer_size);
        break;
    case BZS_SECRET:
    case BZS_SECRET_HASH:
        show_secret(config, buffer, buffer_size);
        break;
    case BZS_CHOICE:
        number = *bzs_setting_number(config, setting); /* as an index it would not be read atomically */
        snprintf(buffer, buffer_size, "%s", setting->choices[number]);
        break;
    default:
        snprintf(buffer, buffer_size, setting->kind == BZS_OCTAL ? "%llo" : "%lld",
                 (unsigned long long)*bzs_setting_number(config, setting));
    }
}
