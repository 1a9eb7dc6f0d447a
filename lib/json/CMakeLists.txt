# JSON documents: their bytes, their text, their paths, their edits, then the calls of json.h.
target_sources(
    blitzdb_internal
    PRIVATE format.c
            node.c
            traversal.c
            number_text.c
            escape.c
            duplicates.c
            parser.c
            printer.c
            path_regex.c
            path_compile.c
            path_match.c
            unchanged.c
            editor.c
            merge.c
            operation.c
            update.c
            stack_memory.c
            arguments.c
            db_json_read.c
            db_json_write.c)
