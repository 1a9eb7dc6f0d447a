#include "transport/tls/ciphers.h"

#include <string.h>

#include "base/slice.h"

enum { AES_256, CHACHA, AES_128, CIPHERS, ALL = (1 << CIPHERS) - 1 };

static const struct {
    const char *priority, *of_1_3, *with_ecdsa, *with_rsa, *aliases;
} ciphers[CIPHERS] = {
    {":+AES-256-GCM", "TLS_AES_256_GCM_SHA384", "ECDHE-ECDSA-AES256-GCM-SHA384",
     "ECDHE-RSA-AES256-GCM-SHA384", "AES AESGCM AES256"},
    {":+CHACHA20-POLY1305", "TLS_CHACHA20_POLY1305_SHA256", "ECDHE-ECDSA-CHACHA20-POLY1305",
     "ECDHE-RSA-CHACHA20-POLY1305", "CHACHA20"},
    {":+AES-128-GCM", "TLS_AES_128_GCM_SHA256", "ECDHE-ECDSA-AES128-GCM-SHA256",
     "ECDHE-RSA-AES128-GCM-SHA256", "AES AESGCM AES128"},
};

/** A cipher list that is being built. A set of ciphers has one bit per cipher. */
struct choice {
    unsigned order[CIPHERS];
    unsigned chosen, banned;
};

/** Removes the first word from a text. Returns false if there is none. */
static bool take(struct bzs_slice *rest, const char *separators, struct bzs_slice *word_out) {
    const char *end = rest->data + rest->size;
    const char *begin = rest->data;
    while (begin < end && strchr(separators, *begin) != NULL)
        begin++;
    const char *word_end = begin;
    while (word_end < end && strchr(separators, *word_end) == NULL)
        word_end++;
    *word_out = (struct bzs_slice){begin, (size_t)(word_end - begin)};
    *rest = (struct bzs_slice){word_end, (size_t)(end - word_end)};
    return word_out->size > 0;
}

static unsigned named_by(struct bzs_slice word, bool has_rsa_key) {
    if (bzs_slice_is_among(word, "ALL DEFAULT HIGH TLSv1.2 ECDH ECDHE EECDH kECDHE kEECDH") ||
        bzs_slice_is_among(word, has_rsa_key ? "aRSA" : "aECDSA ECDSA"))
        return ALL;
    unsigned set = 0;
    for (unsigned i = 0; i < CIPHERS; i++)
        if (bzs_slice_is_among(word, ciphers[i].aliases) ||
            bzs_slice_is_among(word, has_rsa_key ? ciphers[i].with_rsa : ciphers[i].with_ecdsa))
            set |= 1U << i;
    return set;
}

static void move_to_end(struct choice *choice, unsigned set) {
    const struct choice before = *choice;
    size_t count = 0;
    for (unsigned is_moved = 0; is_moved <= 1; is_moved++)
        for (size_t i = 0; i < CIPHERS; i++)
            if ((set >> before.order[i] & 1) == is_moved)
                choice->order[count++] = before.order[i];
}

static void add(struct choice *choice, unsigned set) {
    move_to_end(choice, set & ~choice->chosen);
    choice->chosen |= set & ~choice->banned;
}

/** Applies one rule, such as `!ECDHE+AES128`. As in OpenSSL, an unknown name matches no cipher. */
static void apply_rule(struct choice *choice, struct bzs_slice rule, bool has_rsa_key) {
    char sign = rule.data[0];
    size_t skipped = sign == '!' || sign == '-';
    unsigned set = ALL;
    const char *level = memmem(rule.data, rule.size, "@SECLEVEL=", strlen("@SECLEVEL="));
    if (level != NULL && level > rule.data) /* OpenSSL needs no separator in DEFAULT@SECLEVEL=2 */
        rule.size = (size_t)(level - rule.data);
    for (struct bzs_slice word, rest = {rule.data + skipped, rule.size - skipped}; take(&rest, "+", &word);)
        set &= named_by(word, has_rsa_key);
    if (bzs_slice_is_among(rule, "@STRENGTH")) {
        move_to_end(choice, choice->chosen & 1U << AES_128);
    } else if (sign == '+') {
        move_to_end(choice, choice->chosen & set);
    } else if (skipped > 0) {
        move_to_end(choice, ~(choice->chosen & set));
        choice->chosen &= ~set;
        choice->banned |= sign == '!' ? set : 0;
    } else {
        add(choice, set);
    }
}

static struct choice choose(const char *list, enum bzs_tls_version version, bool has_rsa_key) {
    struct choice choice = {{AES_256, CHACHA, AES_128}, list == NULL ? ALL : 0, 0};
    for (struct bzs_slice rule, rest = bzs_slice_of(list != NULL ? list : ""); take(&rest, ":,; ", &rule);) {
        if (version == BZS_TLS_1_2)
            apply_rule(&choice, rule, has_rsa_key);
        for (unsigned i = 0; version == BZS_TLS_1_3 && i < CIPHERS; i++)
            if (bzs_slice_is_among(rule, ciphers[i].of_1_3))
                add(&choice, 1U << i);
    }
    return choice;
}

static bool are_protocols(const char *words) {
    for (struct bzs_slice word, rest = bzs_slice_of(words); take(&rest, " ", &word);)
        if (!bzs_slice_is_among(word, "TLSv1 TLSv1.1 TLSv1.2 TLSv1.3"))
            return false;
    return true;
}

static const char *priority_at(const struct choice *choice, size_t index) {
    unsigned cipher = choice->order[index];
    return (choice->chosen >> cipher & 1) != 0 ? ciphers[cipher].priority : "";
}

/**
 * Returns the GnuTLS profile that checks a peer's certificates as strictly as the `@SECLEVEL` in an OpenSSL
 * cipher list.
 */
static const char *profile_of(const char *list) {
    static const char keyword[] = "@SECLEVEL=";
    char level = '2';
    for (const char *found = list; found != NULL && (found = strstr(found, keyword)) != NULL; found++)
        level = found[strlen(keyword)];
    return level == '3' ? "HIGH" : level == '4' ? "ULTRA" : level == '5' ? "FUTURE" : "MEDIUM";
}

/**
 * The priority string for each TLS version enables all configured versions, not only its own. GnuTLS needs
 * that to tell a TLS 1.2 client that TLS 1.3 was available, which protects against downgrades (RFC 8446,
 * 4.1.3).
 */
const char *bzs_tls_priority(const struct bzs_tls_settings *settings, bool has_rsa_key,
                             enum bzs_tls_version version, char text_out[BZS_TLS_PRIORITY_SIZE]) {
    const char *protocols = settings->protocols != NULL ? settings->protocols : "TLSv1.2 TLSv1.3";
    const bool speaks[] = {bzs_slice_is_among(bzs_slice_of("TLSv1.2"), protocols),
                           bzs_slice_is_among(bzs_slice_of("TLSv1.3"), protocols)};
    if (!are_protocols(protocols) || (!speaks[BZS_TLS_1_2] && !speaks[BZS_TLS_1_3]))
        return "'tls-protocols' must name TLSv1.2, TLSv1.3 or both";
    const char *list = version == BZS_TLS_1_2 ? settings->ciphers : settings->ciphersuites;
    const struct choice choice = choose(speaks[version] ? list : NULL, version, has_rsa_key);
    if (choice.chosen == 0)
        return version == BZS_TLS_1_2
                   ? "'tls-ciphers' leaves no suite with ECDHE and AES-GCM or CHACHA20 for this key"
                   : "'tls-ciphersuites' names no suite with AES-GCM or CHACHA20";
    snprintf(text_out, BZS_TLS_PRIORITY_SIZE,
             "NORMAL:%%PROFILE_%s:-SIGN-RSA-SHA1:-SIGN-ECDSA-SHA1:-KX-ALL:+ECDHE-ECDSA:+ECDHE-RSA:"
             "-GROUP-ALL:+GROUP-X25519:+GROUP-SECP256R1:+GROUP-SECP384R1:+GROUP-SECP521R1:"
             "-VERS-ALL%s%s:-CIPHER-ALL%s%s%s%s",
             profile_of(settings->ciphers), speaks[BZS_TLS_1_3] ? ":+VERS-TLS1.3" : "",
             speaks[BZS_TLS_1_2] ? ":+VERS-TLS1.2" : "", priority_at(&choice, 0), priority_at(&choice, 1),
             priority_at(&choice, 2), settings->prefers_own_ciphers ? ":%SERVER_PRECEDENCE" : "");
    return NULL;
}
