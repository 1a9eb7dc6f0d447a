# The expressions of APPLY, FILTER and the filter of an index; knows nothing of keys.
target_sources(blitzdb_internal PRIVATE operand.c string_functions.c time_functions.c evaluation.c expression.c)
