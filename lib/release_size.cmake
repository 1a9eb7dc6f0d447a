# Keeps the stripped library of a release build under 700 KiB, by compiling each file for what it is used for.

# Look-ups and pages: only these are worth what -O3 adds.
set(fastest "^api/db_(string[.]|read_many)|^pages/p|^base/hash")
set(writing "^json/parser|^json/node|^write/txn|^store/shard|^store/read_view[.]|^collections/editing|request|db_collection_write|^types/value|^api/db_write|^types/type_hash")
set(rare
    "^aggregate/stage_planner|^aggregate/json_values"
    "check"
    "^api/db_(aliases|changes|consensus|replica|decimal|derive|format|index|keyspace|lcs|open|options|order|read_packed|stemmer|upkeep|value)"
    "^base/(elementary|error|logger|status)"
    "^dump/json_read"
    "^expression/expression|^expression/.*_functions"
    "history"
    "^index/(alias|build|declaration|filter|indexes|unique)"
    "^query/(highlight|text_term)"
    "^json/(merge|path_regex|repeats)"
    "^log/(consensus_log|feed|frame|wal_reader|wal_segment|wal_spare|wal_writer)"
    "^memory/arena_drain"
    "^order/"
    "^os/(dir|env|file|fork|listing|mapping|path|temp)"
    "^pages/tree_tidy"
    "^recovery/(loader|recovery|progress)"
    "^snapshot/(backup|checkpoint|manifest|pace|retention|snapshot_)"
    "^store/(attachment|compact|key_events)"
    "^streams/db_stream_groups"
    "^write/(assignment|core|fast_path|upkeep)")
set(compact -fno-align-jumps -fno-align-functions -fno-align-loops -fno-inline-functions -fno-reorder-blocks-and-partition
            -freorder-blocks-algorithm=simple)
# What is on the stack while a function of the caller sees data. Other frames are described for debuggers only.
set(unwound "^aggregate/db_|^json/parser|^json/node|^json/db_json|^index/alias|^(query|order|geo|sort|dump)/|^api/db_(combine|index|order|pop|query_del|search|aliases|read|stream_cursors|string)|_read[.]|reading|scan|deliver|db_list|tree_common|request|/call|hyperloglog|lock_posix")

get_target_property(sources blitzdb_internal SOURCES)
foreach(source IN LISTS sources)
    cmake_path(RELATIVE_PATH source OUTPUT_VARIABLE name)
    set(flags -ffunction-sections) # the linker drops unused ones
    set(is_rare FALSE)
    foreach(pattern IN LISTS rare) # They cannot be joined, because a CMake expression has at most nine groups.
        if(name MATCHES "${pattern}")
            set(is_rare TRUE)
        endif()
    endforeach()
    if(is_rare)
        list(APPEND flags -Os)
    elseif(NOT name MATCHES "${fastest}")
        list(APPEND flags -O2)
        if(CMAKE_C_COMPILER_ID STREQUAL "GNU" AND NOT name MATCHES "${writing}")
            list(APPEND flags ${compact})
        endif()
    endif()
    if(NOT name MATCHES "${unwound}")
        list(APPEND flags -fno-asynchronous-unwind-tables -fno-unwind-tables -g1)
    endif()
    list(TRANSFORM flags REPLACE ".+" "$<$<CONFIG:Release>:\\0>")
    set_property(SOURCE ${source} APPEND PROPERTY COMPILE_OPTIONS ${flags})
endforeach()
