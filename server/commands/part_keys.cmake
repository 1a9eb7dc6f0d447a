# Sources of keys.
