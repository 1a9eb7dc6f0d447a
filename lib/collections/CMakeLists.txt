# The calls on hashes, sets, sorted sets and lists, and the code that they share to read and edit a collection.
target_sources(
    blitzdb_internal
    PRIVATE reading.c
            members.c
            combination.c
            put_in_place.c
            remove_in_place.c
            rebuild.c
            rank_range.c
            delta.c
            editing.c
            move.c
            request.c
            call.c
            batch_copy.c
            bulk_add.c
            db_collection_read.c
            db_collection_write.c
            db_collection_take.c
            db_hash.c
            db_list.c
            db_set.c
            db_sorted_set.c)
