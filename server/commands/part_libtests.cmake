# Sources of libtests.
