#include "target/temporary_key.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <blitzdb/keyspace.h>

#include "base/keyed_hash.h"

static const char suffix[] = ".blitzdb-tmp";

static struct bzs_slice slice_of(const struct bzx_byte_buffer *buffer) {
    return (struct bzs_slice){(const char *)buffer->data, buffer->size};
}

/* Returns true if the first opening brace of a key begins no hash tag, so that a later tag would be ignored.
 */
static bool has_stray_brace(struct bzs_slice key) {
    const char *left = key.size > 0 ? memchr(key.data, '{', key.size) : NULL;
    if (left == NULL)
        return false;
    const char *right = memchr(left, '}', key.size - (size_t)(left - key.data));
    return right == NULL || right == left + 1;
}

/*
 * Names the claim. Where slots matter, a hash tag puts it into the slot of the key. The tag follows the key
 * if possible, because the user may be restricted to keys with some prefix.
 */
static bool name_claim(struct bzx_temporary_key *self) {
    char tag[BZS_DECIMAL_SIZE + 2] = "";
    unsigned slot = blitzdb_slot_of(self->key.data, self->key.size), number = 0;
    if (self->has_slots)
        do
            (void)snprintf(tag, sizeof tag, "{%u}", number++);
        while (blitzdb_slot_of(tag, strlen(tag)) != slot);
    const bool is_in_front = has_stray_brace(self->key);
    self->claim.size = 0;
    return (bzx_byte_buffer_append_text(&self->claim, is_in_front ? tag : "") &&
            bzx_byte_buffer_append(&self->claim, self->key.data, self->key.size) &&
            bzx_byte_buffer_append_text(&self->claim, is_in_front ? "" : tag) &&
            bzx_byte_buffer_append_text(&self->claim, suffix)) ||
           bzx_fail_memory(self->pipeline->failure);
}

/* Names the temporary key after the current token. Without a token, it gets the name of the claim. */
static bool name_key(struct bzx_temporary_key *self) {
    char end[1 + BZX_TOKEN_SIZE + sizeof suffix];
    (void)snprintf(end, sizeof end, "%s%s%s", self->token[0] != '\0' ? "." : "", self->token, suffix);
    self->name.size = 0;
    return (bzx_byte_buffer_append(&self->name, self->claim.data, self->claim.size - strlen(suffix)) &&
            bzx_byte_buffer_append_text(&self->name, end)) ||
           bzx_fail_memory(self->pipeline->failure);
}

static bool send_command(struct bzx_temporary_key *self, const struct bzs_slice words[], size_t count) {
    return bzx_pipeline_send(self->pipeline, (struct bzx_pending_command){.entries = 0}, words, count);
}

static bool delete_both(struct bzx_temporary_key *self) {
    const struct bzs_slice words[] = {{"DEL", 3}, slice_of(&self->name), slice_of(&self->claim)};
    return send_command(self, words, 3);
}

/* Reads the token in the claim. The result is empty if that key is missing or holds anything else. */
static bool read_claim(struct bzx_temporary_key *self, char token_out[BZX_TOKEN_SIZE + 1],
                       bool *is_denied_out) {
    const struct bzs_slice words[] = {{"GET", 3}, slice_of(&self->claim)};
    if (!bzx_pipeline_await(self->pipeline, 0) || !bzx_pipeline_append(self->pipeline, words, 2))
        return false;
    struct bzt_reply *reply = bzx_pipeline_read(self->pipeline, "GET");
    if (reply == NULL)
        return false;
    const bool is_token = reply->type == BZT_BULK && reply->size == BZX_TOKEN_SIZE &&
                          strspn(reply->text, "0123456789abcdef") == BZX_TOKEN_SIZE;
    (void)snprintf(token_out, BZX_TOKEN_SIZE + 1, "%s", is_token ? reply->text : "");
    *is_denied_out = bzt_reply_is_error(reply, "NOPERM");
    bzt_reply_destroy(reply);
    return true;
}

bool bzx_temporary_key_acquire(struct bzx_temporary_key *self) {
    bool is_denied = false;
    if (!name_claim(self) || !read_claim(self, self->token, &is_denied) || !name_key(self) ||
        !delete_both(self))
        return false;
    if (is_denied)
        return true;
    struct bzs_hash_key secret;
    bzs_hash_key_init(&secret);
    (void)snprintf(self->token, sizeof self->token, "%016" PRIx64, bzs_hash(&secret, "", 0));
    const struct bzs_slice words[] = {{"SET", 3}, slice_of(&self->claim), {self->token, BZX_TOKEN_SIZE}};
    /* If the claim were refused and later commands were not, no run could find the temporary key. */
    return name_key(self) && send_command(self, words, 3) && bzx_pipeline_await(self->pipeline, 0);
}

bool bzx_temporary_key_check(struct bzx_temporary_key *self, bool *is_held_out) {
    char token[BZX_TOKEN_SIZE + 1];
    bool is_denied = false;
    if (!read_claim(self, token, &is_denied))
        return false;
    *is_held_out = strcmp(token, self->token) == 0;
    if (*is_held_out)
        return true;
    const struct bzs_slice words[] = {{"DEL", 3}, slice_of(&self->name)};
    if (!send_command(self, words, 2) || !bzx_pipeline_await(self->pipeline, 0))
        return false;
    return token[0] == '\0' ||
           bzx_fail(self->pipeline->failure, BZX_EXIT_FAILED,
                    "%.200s: another import or restore is writing the same key; wait until it has ended",
                    bzt_client_name(self->pipeline->client));
}

bool bzx_temporary_key_release(struct bzx_temporary_key *self) {
    return delete_both(self) && bzx_pipeline_await(self->pipeline, 0);
}

void bzx_temporary_key_deinit(struct bzx_temporary_key *self) {
    bzx_byte_buffer_deinit(&self->name);
    bzx_byte_buffer_deinit(&self->claim);
}
