# Tests of libtests.
