# Distances between vectors, and the structure for approximate search. Each file depends only on those before it.
target_sources(blitzdb_internal PRIVATE component.c metric.c rotation.c code_block.c ivf_cell.c ivf.c training.c ivf_probe.c)
