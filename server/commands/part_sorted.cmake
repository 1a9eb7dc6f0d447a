# Sources of sorted.
