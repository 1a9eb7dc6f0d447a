# What the bytes of a string can mean: bits, a HyperLogLog, a text to compare. The public calls are in api/.
target_sources(
    blitzdb_internal
    PRIVATE bits.c
            bit_scan.c
            bit_combine.c
            hyperloglog_registers.c
            hyperloglog_format.c
            subsequence.c
            differences.c)
