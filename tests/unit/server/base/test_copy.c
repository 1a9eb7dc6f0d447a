/* Copies of large values. */
#include <criterion/criterion.h>

#include "base/copy.h"
#include "copy_check.h"

Test(copy, is_exact_at_every_distance) {
    check_long_copies(bzs_copy_long);
}
