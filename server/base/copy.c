#include "base/copy.h"

#include <stdint.h>
#include <string.h>

/* The library has a private function with the same method. lib/base/bytes.c explains the reason. */
void bzs_copy_long(void *to, const void *from, size_t size) {
    enum { PIECE = 2048 };
    if (size > PIECE && ((uintptr_t)to - (uintptr_t)from - 1) % 4096 < 31)
        for (size_t at = 0; at < size; at += PIECE)
            memmove((char *)to + at, (const char *)from + at, size - at < PIECE ? size - at : PIECE);
    else if (size > 0)
        memmove(to, from, size);
}
