#include "base/struct_size.h"

#include <string.h>

bool bzd_struct_copy(void *ours, const void *given, size_t our_size) {
    if (given == NULL)
        return true;
    const size_t size = *(const size_t *)given;
    if (!bzd_struct_size_is_known(size, our_size))
        return false;
    memmove(ours, given, size); /* gcc can compile memcpy() to a slow instruction. */
    return true;
}
