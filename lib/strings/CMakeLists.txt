# Bitmaps, HyperLogLog and LCS on the bytes of strings. The public calls are in api/.
target_sources(
    blitzdb_internal
    PRIVATE bits.c
            bit_scan.c
            bit_combine.c
            hyperloglog_registers.c
            hyperloglog_format.c
            subsequence.c
            differences.c)
