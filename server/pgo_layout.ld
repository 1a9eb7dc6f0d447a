/* Leaves room for what BOLT writes (pgo_build.cmake). Without it, BOLT adds a segment and moves the program headers,
   and GNU strip turns such a program into one that crashes. */

/* The reordered code replaces the original code. It has more jumps, so it can be slightly larger. The input sections
   have the same order as in the linker's default script. */
SECTIONS {
    .text : {
        *(.text.unlikely .text.unlikely.*)
        *(.text.startup .text.startup.*)
        *(.text.hot .text.hot.*)
        *(.text .text.*)
        . += 256K;
    }
} INSERT BEFORE .fini;

SECTIONS {
    /* BOLT puts the new unwind tables and jump tables between these symbols. */
    .bolt.reserved (READONLY) : ALIGN(4096) {
        __bolt_reserved_start = .;
        BYTE(0)
        . += 512K;
        __bolt_reserved_end = .;
    }
    /* The index of the unwind tables must be rewritten in place, because BOLT 22 does not update the program header
       that points to it. With a stale index, every error in a Lua script would end the server. */
    .eh_frame_hdr : {
        *(.eh_frame_hdr)
        . += 32K;
    }
} INSERT AFTER .rodata;
