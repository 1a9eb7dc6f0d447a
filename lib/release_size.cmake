# Chooses the optimization for each file of a release build. The stripped shared library must stay under 700 KiB,
# so it has objects of its own, which are optimized for size unless they are `hot`. The static library and the server
# have no such limit.

# Only the files for lookups and pages gain enough from -O3 to justify the larger code.
set(fastest "^api/db_(string[.]|read_many)|^pages/p|^base/hash")
set(writing "^json/parser|^json/node|^json/traversal|^write/txn|^write/direct|^store/shard|^store/read_view[.]|^collections/(editing|move)|request|db_collection_write|^types/value|^types/(type_sorted_set|name_index)|^pages/tree[.]|^api/db_write|^types/type_hash")
set(rare
    "^aggregate/stage_planner|^aggregate/json_values"
    "check"
    "^api/db_(aliases|changes|consensus|replica|decimal|derive|format|index|keyspace|lcs|open|options|read_packed|stemmer|upkeep|value)"
    "^base/(elementary|error|logger|status)"
    "^dump/json_read"
    "^expression/expression|^expression/.*_functions"
    "history"
    "^index/(alias|build|declaration|filter|indexes|unique)"
    "^query/(highlight|text_term)"
    "^json/(path_regex|repeats)"
    "^log/(consensus_log|feed|frame|wal_reader|wal_segment|wal_spare|wal_writer)"
    "^memory/arena_drain"
    "^os/(dir|env|file|fork|listing|mapping|path|temp)"
    "^pages/tree_(defrag|statistics|unshare)"
    "^recovery/(loader|recovery|progress)"
    "^snapshot/(backup|checkpoint|manifest|pace|retention|snapshot_)"
    "^store/(attachment|compact|defrag_schedule|key_events)"
    "^streams/db_stream_groups"
    "^write/(assignment|core|fast_path|upkeep)")
set(compact -fno-align-jumps -fno-align-functions -fno-align-loops -fno-inline-functions -fno-reorder-blocks-and-partition
            -freorder-blocks-algorithm=simple)
set(hot
    "${fastest}"
    "^api/db_(read|write)[.]"
    "^base/crc32c"
    "^collections/(editing|db_collection_write)"
    "^index/(pairs|words)"
    "^json/(parser|node)"
    "^memory/arena[.]"
    "^os/rwlock"
    "^query/(hits|key_batch|field_distance)"
    "^store/shard(_partitions)?[.]"
    "^strings/(bit_|hyperloglog_registers)"
    "^table/table[.]"
    "^text/(post|term)"
    "^types/(entry|type_hash)"
    "^vector/(code_block|metric|probe|rotation)"
    "^write/direct"
    "^write/txn(_log)?[.]")
# Every insertion or collection read runs these files. They are optimized for size, but with more inlining.
set(warm "^(pages|table)/|^types/value[.]|^collections/(reading|request)|^store/partition")
# These files can be on the stack while a caller's callback runs, so they need unwind tables. The frames of other
# files are described for debuggers only.
set(unwound
    "^aggregate/db_"
    "^api/order_entries|^api/db_(combine|index|order|pop|query_del|search|aliases|read|stream_cursors|string_)"
    "^index/alias"
    "^json/(parser|walk|db_json)"
    "^(order/(key_tree|orders)|geo/db_|sort/|dump/)"
    "^query/(db_query|index_scan|nearest|result|text_search)"
    "(db|index|table)_scan|db_hyperloglog|hyperloglog_format"
    "_read[.]|deliver|db_list|request|/call|lock_posix")

include(CheckCCompilerFlag)
include(CheckLinkerFlag)
set(smallest -Oz)
set(no_tables -fno-asynchronous-unwind-tables -fno-unwind-tables -g1)
set(folding_linker lld)
if(CMAKE_C_COMPILER_ID STREQUAL "GNU")
    list(APPEND smallest -fno-inline-functions-called-once -fno-caller-saves -fno-move-loop-invariants -fno-reorder-blocks
         -fno-tree-dominator-opts -fno-tree-loop-optimize -fno-tree-sra -fno-ipa-sra -fno-thread-jumps -fno-tree-pre
         -fno-partial-inlining -fno-shrink-wrap -fno-tree-slsr -fno-semantic-interposition -fno-guess-branch-probability
         -fno-schedule-insns2 -fno-ira-hoist-pressure -fno-tree-forwprop -fno-forward-propagate -fno-jump-tables
         -fno-tree-ch -fno-cse-follow-jumps -fno-ipa-modref --param=uninlined-function-insns=1
         --param=logical-op-non-short-circuit=0 -fno-code-hoisting -flive-range-shrinkage -fno-tree-coalesce-vars
         -fno-tree-loop-im -fno-tree-cselim -fno-tree-phiprop)
    set(dense -fno-align-functions -fno-align-jumps -fno-align-loops -fno-reorder-blocks-and-partition
              -fno-shrink-wrap-separate --param=max-grow-copy-bb-insns=1)
    # On x86, gcc otherwise pads tables to 32 bytes, and expands copies into long inline code.
    check_c_compiler_flag(-malign-data=abi BLITZDB_HAS_X86_OPTIONS)
    if(BLITZDB_HAS_X86_OPTIONS)
        list(APPEND smallest -malign-data=abi)
        list(APPEND dense -mstringop-strategy=libcall)
    endif()
    set(denser -fno-caller-saves -fno-thread-jumps -fno-partial-inlining -fno-tree-ch -fno-tree-dominator-opts -fno-tree-pre
               --param=min-crossjump-insns=1 -freorder-blocks-algorithm=simple
               -fno-schedule-insns2) # not for the paths of GET and SET
    set(scalar -fno-tree-slp-vectorize) # Outside numeric loops, packing fields into vectors only makes code longer.
    if(BLITZDB_HAS_X86_OPTIONS) # gcc pads short loops to a cache line even with -fno-align-loops.
        list(APPEND scalar -mtune-ctrl=^align_tight_loops)
    endif()
    set(folding_linker gold) # lld cannot run the link-time optimizer of gcc.
    check_linker_flag(C -flto BLITZDB_HAS_LTO)
endif()

# gcc optimizes the files that are not `hot` as one unit at link time. The assembler would write unwind tables for all
# functions of that unit, so gcc writes them itself, for the functions that were compiled with -fexceptions and can
# reach a callback. The assembler compacts such tables only if they have the format of DWARF 2.
if(BLITZDB_HAS_LTO)
    list(APPEND smallest -flto ${no_tables})
    set(lto_options -flto -flto-partition=one -ffunction-sections -fexceptions -fno-dwarf2-cfi-asm -gdwarf-2 ${no_tables}
                    -static-libgcc) # Otherwise gold takes the 128-bit division from libgcc_s.so.
endif()

# Sets `is_<list>` to whether a name matches a pattern of the list. The patterns cannot be joined, because a CMake
# expression has at most nine groups.
function(blitzdb_match name list)
    set(is_${list} FALSE PARENT_SCOPE)
    foreach(pattern IN LISTS ${list})
        if(name MATCHES "${pattern}")
            set(is_${list} TRUE PARENT_SCOPE)
        endif()
    endforeach()
endfunction()

get_target_property(sources blitzdb_internal SOURCES)
foreach(source IN LISTS sources)
    cmake_path(RELATIVE_PATH source OUTPUT_VARIABLE name)
    foreach(list IN ITEMS rare hot unwound)
        blitzdb_match(${name} ${list})
    endforeach()
    set(flags -ffunction-sections) # This lets the linker drop unused functions.
    if(is_rare)
        list(APPEND flags -Os)
    elseif(NOT name MATCHES "${fastest}")
        list(APPEND flags -O2)
        if(CMAKE_C_COMPILER_ID STREQUAL "GNU" AND NOT name MATCHES "${writing}")
            list(APPEND flags ${compact})
        endif()
    endif()
    set(smaller ${dense})
    if(name MATCHES "^pages/|^api/db_read_many" OR NOT name MATCHES "${fastest}|^table/table[.]|^api/db_write[.]")
        list(APPEND smaller ${denser})
        if(NOT name MATCHES "^vector/|^strings/|^query/field_distance")
            list(APPEND smaller ${scalar})
        endif()
    elseif(name MATCHES "^table/table[.]") # Every lookup runs this file, so it gets only these options and `dense`.
        list(APPEND smaller ${scalar})
    endif()
    if(NOT is_hot)
        set(smaller ${smallest})
        if(CMAKE_C_COMPILER_ID STREQUAL "GNU" AND name MATCHES "${warm}")
            list(APPEND smaller -finline-functions-called-once)
        endif()
        if(is_unwound)
            list(APPEND smaller -fexceptions)
        endif()
    elseif(name MATCHES "^pages/|^api/")
        list(APPEND smaller -O2)
    endif()
    list(TRANSFORM smaller REPLACE ".+" "$<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,SHARED_LIBRARY>:\\0>")
    list(APPEND flags ${smaller})
    if(NOT is_unwound)
        list(APPEND flags ${no_tables})
    endif()
    list(TRANSFORM flags REPLACE ".+" "$<$<CONFIG:Release>:\\0>")
    set_property(SOURCE ${source} APPEND PROPERTY COMPILE_OPTIONS ${flags})
endforeach()

# Gives the shared library of a release build its own objects. gold or lld, if it is installed, keeps a single copy of
# the inline functions that several files have.
function(blitzdb_compile_small library)
    target_sources(${library} PRIVATE $<TARGET_PROPERTY:blitzdb_internal,SOURCES>)
    target_include_directories(${library} PRIVATE $<TARGET_PROPERTY:blitzdb_internal,INCLUDE_DIRECTORIES>)
    target_compile_definitions(${library} PRIVATE $<TARGET_PROPERTY:blitzdb_internal,COMPILE_DEFINITIONS>)
    target_compile_options(${library} PRIVATE $<TARGET_PROPERTY:blitzdb_internal,COMPILE_OPTIONS>)
    # Some toolchains add the old hash table of symbols, which no supported loader needs.
    target_link_options(${library} PRIVATE ${lto_options} -Wl,--hash-style=gnu)
    set(folding -fuse-ld=${folding_linker} -Wl,--icf=all -Wl,-O2)
    check_linker_flag(C "${folding}" BLITZDB_CAN_FOLD_WITH_${folding_linker})
    if(BLITZDB_CAN_FOLD_WITH_${folding_linker})
        target_link_options(${library} PRIVATE ${folding})
    endif()
endfunction()
