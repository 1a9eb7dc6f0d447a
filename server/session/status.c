#include "session/status.h"

#include "session/shared/shared.h"

static bool may_write(const struct bzs_command *command) {
    return command != NULL && ((command->flags & BZS_WRITE) != 0 || (command->traits & BZS_RUNS_QUEUE) != 0);
}

/** A host program's database refuses a write as unsupported if it is a replica. */
static void reply_other_status(struct bzs_call *call, blitzdb_status status) {
    if (status == BLITZDB_UNSUPPORTED && call->server->is_embedded && may_write(call->command))
        bzs_reply_error(call->reply, "READONLY You can't write against a read only replica.");
    else
        bzs_reply_error(call->reply, "ERR %s", blitzdb_status_text(status));
}

void bzs_reply_status(struct bzs_call *call, blitzdb_status status) {
    switch (status) {
    case BLITZDB_WRONG_TYPE:
        bzs_reply_error(call->reply, "WRONGTYPE Operation against a key holding the wrong kind of value");
        break;
    case BLITZDB_NOT_A_HYPERLOGLOG:
        bzs_reply_error(call->reply, "WRONGTYPE Key is not a valid HyperLogLog string value.");
        break;
    case BLITZDB_DAMAGED_VALUE:
        bzs_reply_error(call->reply, "INVALIDOBJ Corrupted HLL object detected");
        break;
    case BLITZDB_NOT_A_NUMBER:
        bzs_reply_error(call->reply, "ERR value is not an integer or out of range");
        break;
    case BLITZDB_OUT_OF_RANGE:
        bzs_reply_error(call->reply, "ERR increment or decrement would overflow");
        break;
    case BLITZDB_TOO_LARGE:
        bzs_reply_error(call->reply, "ERR string exceeds maximum allowed size (proto-max-bulk-len)");
        break;
    case BLITZDB_DUPLICATE:
        bzs_reply_error(call->reply, "DUPLICATE %s", blitzdb_status_text(status));
        break;
    case BLITZDB_MEMORY_LIMIT:
        bzs_reply_error(call->reply, "OOM command not allowed when used memory > 'maxmemory'.");
        break;
    case BLITZDB_NO_MEMORY:
        bzs_reply_error(call->reply, "OOM the system has no memory left for this command");
        break;
    case BLITZDB_LOG_FAILED:
        bzs_reply_error(call->reply, "MISCONF Errors writing to the AOF file: writes are refused until a "
                                     "snapshot succeeds. The server tries one every minute, and BGSAVE tries "
                                     "now. See the server's log");
        break;
    case BLITZDB_IO:
    case BLITZDB_NO_SPACE:
        bzs_reply_error(call->reply, "MISCONF Errors writing to the AOF file: %s",
                        blitzdb_status_text(status));
        break;
    case BLITZDB_FORMAT_LIMIT:
        bzs_reply_error(call->reply,
                        "ERR JSON documents and databases 16 and above accept writes only after every "
                        "member of the group has been seen running 0.1.2 or later");
        break;
    default:
        reply_other_status(call, status);
        break;
    }
}
