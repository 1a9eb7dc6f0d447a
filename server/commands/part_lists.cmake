# Sources of lists.
