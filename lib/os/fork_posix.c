#include "os/fork.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

/** A registered mapping. */
struct wiped {
    struct wiped *next;
    void *memory;
    size_t size;
};

/*
 * This state is global, because fork handlers apply to the whole process. If this library is unloaded, libc
 * removes the handlers.
 */
static pthread_once_t once = PTHREAD_ONCE_INIT;
static bool has_handlers; /* constant after `once` */
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct wiped *_Atomic mappings; /* changed under `mutex` */

/**
 * Takes the mutex, so that no other thread is in the middle of changing the list when the process is copied.
 */
static void before_fork(void) {
    (void)pthread_mutex_lock(&mutex);
}

static void in_parent(void) {
    (void)pthread_mutex_unlock(&mutex);
}

static void in_child(void) {
    for (struct wiped *at = mappings; at != NULL; at = at->next)
        memset(at->memory, 0, at->size);
    (void)pthread_mutex_unlock(&mutex);
}

static void register_handlers(void) {
    has_handlers = pthread_atfork(before_fork, in_parent, in_child) == 0;
}

bool bzd_fork_wipe(void *memory, size_t size) {
    (void)pthread_once(&once, register_handlers);
    struct wiped *wiped = has_handlers ? malloc(sizeof *wiped) : NULL;
    if (wiped == NULL)
        return false;
    (void)pthread_mutex_lock(&mutex);
    *wiped = (struct wiped){mappings, memory, size};
    mappings = wiped;
    (void)pthread_mutex_unlock(&mutex);
    return true;
}

/** Removes the entry of a mapping from the list and returns it, or NULL if there is none. */
static struct wiped *take(const void *memory) {
    struct wiped *before = NULL;
    struct wiped *at = mappings;
    while (at != NULL && at->memory != memory) {
        before = at;
        at = at->next;
    }
    if (at != NULL && before != NULL)
        before->next = at->next;
    else if (at != NULL)
        mappings = at->next;
    return at;
}

void bzd_fork_forget(const void *memory) {
    if (mappings == NULL) /* The list is always empty on systems that wipe the memory themselves. */
        return;
    (void)pthread_mutex_lock(&mutex);
    struct wiped *wiped = take(memory);
    (void)pthread_mutex_unlock(&mutex);
    free(wiped);
}
