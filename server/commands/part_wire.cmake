# Sources of wire.
