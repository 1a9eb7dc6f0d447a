# Tests of lists.
