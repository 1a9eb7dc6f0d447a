#include "commands/families.h"

#include <assert.h>
#include <pthread.h>

#include "catalog/lookup.h"

static void declare(void) {
#define FAMILY(name) bzs_commands_##name,
    static const struct bzs_command *const families[] = {BZS_FAMILIES(FAMILY)};
#undef FAMILY
    bool fits = true;
    for (size_t i = 0; i < sizeof(families) / sizeof(families[0]); i++)
        fits &= bzs_command_add_table(families[i]);
    assert(fits);
    (void)fits;
}

void bzs_families_declare(void) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, declare);
}
