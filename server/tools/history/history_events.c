#include "history_events.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "history_time.h"

static void print_key(const blitzdb_history_event *event) {
    putchar('"');
    for (uint32_t i = 0; i < event->key_size; i++) {
        const unsigned char byte = (unsigned char)event->key[i];
        if (byte < ' ' || byte > '~' || byte == '"' || byte == '\\')
            printf("\\x%02x", byte);
        else
            putchar(byte);
    }
    printf("\"%s in database %" PRIu32, event->key_size == sizeof event->key ? "..." : "", event->keyspace);
}

static void print_description(const blitzdb_history_event *event) {
    switch (event->kind) {
    case BLITZDB_HISTORY_FLUSH_ALL:
        fputs("FLUSHALL", stdout);
        break;
    case BLITZDB_HISTORY_FLUSH:
        printf("FLUSHDB of database %" PRIu32, event->keyspace);
        break;
    case BLITZDB_HISTORY_SWAP:
        printf("SWAPDB %" PRIu32 " %" PRIu32, event->keyspace, event->other_keyspace);
        break;
    case BLITZDB_HISTORY_KEYS:
        printf("deletion of %" PRIu64 " %s ", event->count,
               event->count == 1 ? "key," : "keys, beginning with");
        print_key(event);
        break;
    case BLITZDB_HISTORY_ELEMENTS:
        printf("removal of %" PRIu64 " element%s from ", event->count, event->count == 1 ? "" : "s");
        print_key(event);
        break;
    default:
        fputs("gap: the log is damaged or missing from here on", stdout);
        if (event->count != 0)
            printf(", and recovery is possible again from position %" PRIu64, event->count);
    }
}

void history_events_add(struct history_events *events, const blitzdb_history_event *event) {
    const bool is_gap = event->kind == BLITZDB_HISTORY_GAP;
    const int64_t distance_ms = llabs(event->time_ms - events->around_ms);
    if (events->around_ms != 0 && event->time_ms != 0 && !is_gap && distance_ms > events->within_ms) {
        events->omitted++;
        return;
    }
    if (events->printed++ == 0)
        printf("%-24s  %15s  %s\n", "TIME", "POSITION BEFORE", "EVENT");
    printf("%-24s  %15" PRIu64 "  ",
           event->time_ms != 0 ? history_time_print(event->time_ms).text : "unknown", event->position);
    print_description(event);
    putchar('\n');
    if (!is_gap && (events->around_ms == 0 || events->chosen.kind == 0 ||
                    distance_ms < llabs(events->chosen.time_ms - events->around_ms))) {
        events->chosen = *event;
        events->before_chosen = events->printed - 1;
    }
}

/** Prints a word so that a shell reads it back unchanged. */
static void print_quoted(const char *word) {
    const size_t size = strlen(word);
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-";
    const char *quote = strspn(word, plain) >= size ? "" : "'";
    fputs(quote, stdout);
    for (size_t i = 0; i < size; i++)
        if (word[i] == '\'')
            fputs("'\\''", stdout);
        else
            putchar(word[i]);
    fputs(quote, stdout);
}

void history_events_finish(const struct history_events *events, const char *dir) {
    if (events->omitted > 0)
        printf("Events at other times: %" PRIu64 ". To see them, raise --within or leave out --around.\n",
               events->omitted);
    if (events->chosen.kind == 0) {
        puts("No flush, swap or large deletion was found. Use --deletions 1 to list every deletion.");
        return;
    }
    if (events->before_chosen > 0)
        puts("The next command keeps the effects of earlier events. To undo one of those too, use its "
             "position.");
    fputs("To undo the ", stdout);
    print_description(&events->chosen);
    fputs(", restore the data as it was just before:\n  blitzdb-cli recover --dir ", stdout);
    print_quoted(dir);
    printf(" --position %" PRIu64 " --output ", events->chosen.position);
    /* The new directory is put beside the old one, even if that was given as "." or through a link. */
    char *resolved = realpath(dir, NULL);
    print_quoted(resolved != NULL ? resolved : dir);
    printf("-at-%" PRIu64 "\n", events->chosen.position);
    free(resolved);
}
