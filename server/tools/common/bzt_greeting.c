#include "bzt_greeting.h"

#include <stdio.h>

/** Says what the server refused; always false. The advice comes first: the server's text may be long. */
static bool refuse(const struct bzt_client *client, const struct bzt_endpoint *endpoint, const char *what,
                   struct bzt_reply *reply, struct bzt_error *error) {
    const char *advice = bzt_reply_is_error(reply, "WRONGPASS") ? "; check the user and the password of "
                         : bzt_reply_is_error(reply, "NOAUTH")  ? "; give the password with "
                                                                : "";
    bzt_error_set(error, "%s refuses %s%s%s: %s", bzt_client_name(client), what, advice,
                  *advice != '\0' ? endpoint->password_options : "",
                  reply->type == BZT_ERROR ? reply->text : "an unexpected kind of reply");
    bzt_reply_destroy(reply);
    return false;
}

/** Logs in with AUTH, if there is a password. */
static bool log_in(struct bzt_client *client, const struct bzt_endpoint *endpoint, struct bzt_error *error) {
    if (endpoint->password == NULL)
        return true;
    struct bzt_reply *reply =
        endpoint->user != NULL
            ? bzt_client_call(client, error, "AUTH", endpoint->user, endpoint->password, NULL)
            : bzt_client_call(client, error, "AUTH", endpoint->password, NULL);
    if (reply == NULL)
        return false;
    bool is_needless = endpoint->allows_no_login && !bzt_reply_is_error(reply, "WRONGPASS");
    if (reply->type == BZT_ERROR && !is_needless)
        return refuse(client, endpoint, "the login", reply, error);
    if (reply->type == BZT_ERROR)
        bzt_client_note_login_refusal(client, reply->text);
    bzt_reply_destroy(reply);
    return true;
}

/** HELLO takes any password of a user that needs none; only AUTH with a password alone says that there is
 * none, which a user at a command line wants to know. */
static bool has_own_login(const struct bzt_endpoint *endpoint) {
    return endpoint->allows_no_login && endpoint->password != NULL && endpoint->user == NULL;
}

static struct bzt_reply *say_hello(struct bzt_client *client, const struct bzt_endpoint *endpoint,
                                   struct bzt_error *error) {
    const char *user = endpoint->user != NULL ? endpoint->user : "default";
    if (endpoint->password != NULL && !has_own_login(endpoint))
        return bzt_client_call(client, error, "HELLO", "3", "AUTH", user, endpoint->password, NULL);
    return bzt_client_call(client, error, "HELLO", "3", NULL);
}

/** RESP3 if the server knows it; else RESP2, unless the user insists. */
static bool agree(struct bzt_client *client, const struct bzt_endpoint *endpoint, struct bzt_error *error) {
    if (endpoint->protocol == 2)
        return log_in(client, endpoint, error);
    if (has_own_login(endpoint) && !log_in(client, endpoint, error))
        return false;
    struct bzt_reply *reply = say_hello(client, endpoint, error);
    if (reply == NULL)
        return false;
    if (reply->type != BZT_ERROR) {
        bzt_client_set_protocol(client, 3);
        bzt_reply_destroy(reply);
        return true;
    }
    if (bzt_reply_is_error(reply, "WRONGPASS"))
        return refuse(client, endpoint, "the login", reply, error);
    if (bzt_reply_is_error(reply, "NOAUTH") && endpoint->allows_no_login) {
        bzt_reply_destroy(reply);
        return true;
    }
    if (bzt_reply_is_error(reply, "NOAUTH"))
        return refuse(client, endpoint, "to continue without a login", reply, error);
    if (endpoint->protocol == 3)
        return refuse(client, endpoint, "RESP3 (-3)", reply, error);
    bzt_reply_destroy(reply);
    return has_own_login(endpoint) || log_in(client, endpoint, error);
}

bool bzt_greet(struct bzt_client *client, const struct bzt_endpoint *endpoint, struct bzt_error *error) {
    if (!agree(client, endpoint, error))
        return false;
    if (endpoint->database == 0)
        return true;
    char number[16];
    snprintf(number, sizeof number, "%u", endpoint->database);
    struct bzt_reply *reply = bzt_client_call(client, error, "SELECT", number, NULL);
    if (reply == NULL)
        return false;
    bool tolerated = bzt_reply_is_error(reply, "NOAUTH") && endpoint->allows_no_login;
    if (reply->type == BZT_ERROR && !tolerated)
        return refuse(client, endpoint, "the database number", reply, error);
    bzt_reply_destroy(reply);
    return true;
}
