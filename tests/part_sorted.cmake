# Tests of sorted.
