-- The C declarations that the binding uses, copied from the headers. A test compares them.
local ffi = require "ffi"

ffi.cdef [[
typedef int blitzdb_status;
typedef struct blitzdb blitzdb;
typedef struct blitzdb_batch blitzdb_batch;
typedef struct blitzdb_txn blitzdb_txn;
typedef struct blitzdb_section blitzdb_section;
typedef struct blitzdb_watch blitzdb_watch;
typedef struct blitzdb_env blitzdb_env;
typedef struct blitzdb_progress blitzdb_progress;
typedef struct blitzdb_codec blitzdb_codec;
typedef void (*blitzdb_log_fn)(void *user, int level, const char *module, const char *message);
typedef int (*blitzdb_progress_fn)(void *user, const blitzdb_progress *progress);
typedef blitzdb_status (*blitzdb_stem_fn)(void *user, const char *language, const char *word, size_t word_size,
    char *stem_out, size_t *stem_size);
blitzdb_status blitzdb_stemmer_stem(void *user, const char *language, const char *word, size_t word_size,
    char *stem_out, size_t *stem_size);
struct sb_stemmer;
typedef struct blitzdb_stemmer { const char **(*list)(void); struct sb_stemmer *(*create)(const char *language,
    const char *encoding); const unsigned char *(*stem)(struct sb_stemmer *stemmer, const unsigned char *word, int size);
    int (*length)(struct sb_stemmer *stemmer); void (*destroy)(struct sb_stemmer *stemmer); } blitzdb_stemmer;
typedef struct blitzdb_error { blitzdb_status status; int system_errno; char text[512]; } blitzdb_error;
typedef struct blitzdb_key { const void *data; size_t size; unsigned keyspace; } blitzdb_key;
typedef struct blitzdb_options { size_t struct_size; uint32_t flags; uint32_t durability;
    uint32_t sync_interval_ms; uint32_t eviction; uint64_t memory_limit_bytes; uint32_t background;
    uint32_t snapshot_interval_s; uint64_t snapshot_min_changes; uint64_t snapshot_log_bytes;
    uint32_t shard_count; uint32_t reserved; uint64_t log_segment_bytes; uint64_t log_buffer_bytes;
    const blitzdb_env *env; blitzdb_log_fn log; void *log_user; uint32_t log_level; uint32_t reserved2;
    blitzdb_error *error; blitzdb_progress_fn progress; void *progress_user; uint32_t recovery_threads;
    uint32_t reserved3; uint32_t compact_hash_length; uint32_t compact_hash_size; uint32_t compact_set_length;
    uint32_t compact_set_size; uint32_t keyspaces; uint32_t reserved4; blitzdb_stem_fn stem; void *stem_user;
    const blitzdb_codec *codec; } blitzdb_options;
typedef struct blitzdb_set_options { size_t struct_size; uint32_t condition; uint32_t durability;
    int64_t ttl_ms; int64_t expire_at_ms; uint32_t keep_ttl; uint32_t reserved; const void *expected;
    size_t expected_size; void **old_value_out; size_t *old_size_out; } blitzdb_set_options;
typedef struct blitzdb_packed_entry { uint32_t key_size; uint32_t value_size;
    int64_t expire_at_ms; } blitzdb_packed_entry;
typedef struct blitzdb_scan_options { size_t struct_size; const void *pattern; size_t pattern_size;
    size_t count; uint32_t flags; uint32_t reserved; } blitzdb_scan_options;
typedef struct blitzdb_section_options { size_t struct_size; const blitzdb_key *keys; size_t key_count;
    blitzdb_watch *const *watches; size_t watch_count; uint32_t kind; uint32_t whole; } blitzdb_section_options;
typedef struct blitzdb_key_info { size_t struct_size; uint64_t value_size; uint64_t memory_bytes;
    int64_t expire_at_ms; uint32_t use; uint32_t reserved; uint32_t is_compact; uint32_t is_intset; } blitzdb_key_info;
typedef struct blitzdb_stats_info { size_t struct_size; uint64_t keys; uint64_t keys_with_expiry;
    uint64_t memory_bytes; uint64_t entry_bytes; uint64_t arena_bytes; uint64_t table_bytes;
    uint64_t log_buffer_bytes; uint64_t writes; uint64_t expired; uint64_t evicted; uint64_t log_position;
    uint64_t written_position; uint64_t durable_position; uint64_t log_bytes; uint64_t syncs;
    uint64_t snapshots; uint64_t changes_since_snapshot; int64_t last_snapshot_ms;
    int32_t last_snapshot_status; uint32_t snapshot_running; uint32_t log_enabled; int32_t log_status;
    uint64_t recovered_entries; uint64_t recovered_records; uint64_t truncated_bytes;
    uint64_t snapshot_took_ms; uint64_t snapshot_entries; uint64_t snapshot_entries_total;
    uint64_t snapshot_bytes; uint64_t snapshot_bytes_total; uint64_t last_snapshot_took_ms;
    uint64_t last_snapshot_bytes; uint64_t expired_fields; uint64_t watched_keys;
    uint64_t lazy_free_pending; uint64_t lazy_free_finished; } blitzdb_stats_info;
const char *blitzdb_version(void);
uint32_t blitzdb_version_number(void);
const char *blitzdb_status_text(blitzdb_status status);
const char *blitzdb_status_name(blitzdb_status status);
blitzdb_status blitzdb_open(const char *path, const blitzdb_options *options, blitzdb **db_out);
blitzdb_status blitzdb_close(blitzdb *db);
void blitzdb_free(blitzdb *db, void *memory);
blitzdb_status blitzdb_keyspace(blitzdb *db, unsigned keyspace, blitzdb **keyspace_out);
blitzdb_status blitzdb_with_durability(blitzdb *db, uint32_t durability, blitzdb **handle_out);
blitzdb_status blitzdb_get(blitzdb *db, const void *key, size_t key_size, void *buffer, size_t buffer_size,
    size_t *value_size_out);
blitzdb_status blitzdb_exists(blitzdb *db, const void *key, size_t key_size);
blitzdb_status blitzdb_set(blitzdb *db, const void *key, size_t key_size, const void *value, size_t value_size);
blitzdb_status blitzdb_set_with(blitzdb *db, const void *key, size_t key_size, const void *value,
    size_t value_size, const blitzdb_set_options *options);
blitzdb_status blitzdb_del(blitzdb *db, const void *key, size_t key_size);
blitzdb_status blitzdb_increment(blitzdb *db, const void *key, size_t key_size, int64_t delta,
    int64_t *result_out);
blitzdb_status blitzdb_increment_double(blitzdb *db, const void *key, size_t key_size, double delta,
    double *result_out);
blitzdb_status blitzdb_append(blitzdb *db, const void *key, size_t key_size, const void *data,
    size_t data_size, size_t *value_size_out);
blitzdb_status blitzdb_get_range(blitzdb *db, const void *key, size_t key_size, size_t offset, void *buffer,
    size_t buffer_size, size_t *size_out);
blitzdb_status blitzdb_set_range(blitzdb *db, const void *key, size_t key_size, size_t offset, const void *data,
    size_t data_size, size_t *value_size_out);
blitzdb_status blitzdb_expire(blitzdb *db, const void *key, size_t key_size, int64_t ttl_ms);
blitzdb_status blitzdb_expire_at(blitzdb *db, const void *key, size_t key_size, int64_t expire_at_ms,
    unsigned flags);
blitzdb_status blitzdb_persist(blitzdb *db, const void *key, size_t key_size);
blitzdb_status blitzdb_ttl(blitzdb *db, const void *key, size_t key_size, int64_t *ttl_ms_out);
blitzdb_status blitzdb_inspect(blitzdb *db, const void *key, size_t key_size, blitzdb_key_info *info);
blitzdb_status blitzdb_mget_packed(blitzdb *db, size_t count, const void *keys, const uint32_t key_sizes[],
    void *buffer, size_t buffer_size, uint32_t value_sizes_out[], size_t *size_out);
blitzdb_status blitzdb_batch_create(blitzdb *db, blitzdb_batch **batch_out);
void blitzdb_batch_destroy(blitzdb_batch *batch);
blitzdb_status blitzdb_batch_set(blitzdb_batch *batch, const void *key, size_t key_size, const void *value,
    size_t value_size, const blitzdb_set_options *options);
blitzdb_status blitzdb_batch_del(blitzdb_batch *batch, const void *key, size_t key_size);
blitzdb_status blitzdb_batch_increment(blitzdb_batch *batch, const void *key, size_t key_size, int64_t delta);
blitzdb_status blitzdb_batch_append(blitzdb_batch *batch, const void *key, size_t key_size, const void *data,
    size_t data_size);
blitzdb_status blitzdb_batch_set_range(blitzdb_batch *batch, const void *key, size_t key_size, size_t offset,
    const void *data, size_t data_size);
blitzdb_status blitzdb_batch_expire_at(blitzdb_batch *batch, const void *key, size_t key_size,
    int64_t expire_at_ms);
blitzdb_status blitzdb_batch_check_present(blitzdb_batch *batch, const void *key, size_t key_size);
blitzdb_status blitzdb_batch_check_absent(blitzdb_batch *batch, const void *key, size_t key_size);
blitzdb_status blitzdb_batch_set_packed(blitzdb_batch *batch, size_t count, const void *keys,
    const uint32_t key_sizes[], const void *values, const uint32_t value_sizes[],
    const blitzdb_set_options *options);
blitzdb_status blitzdb_batch_commit(blitzdb_batch *batch, unsigned durability, size_t *failed_index_out);
blitzdb_status blitzdb_txn_begin(blitzdb *db, const blitzdb_key *keys, size_t count, blitzdb_txn **txn_out);
blitzdb_status blitzdb_txn_get(blitzdb_txn *txn, size_t index, const void **value_out, size_t *value_size_out,
    int64_t *expire_at_ms_out);
blitzdb_status blitzdb_txn_set(blitzdb_txn *txn, size_t index, const void *value, size_t value_size,
    int64_t expire_at_ms);
blitzdb_status blitzdb_txn_set_range(blitzdb_txn *txn, size_t index, size_t offset, const void *data,
    size_t data_size);
blitzdb_status blitzdb_txn_del(blitzdb_txn *txn, size_t index);
blitzdb_status blitzdb_txn_commit(blitzdb_txn *txn, unsigned durability);
void blitzdb_txn_abort(blitzdb_txn *txn);
blitzdb_status blitzdb_section_begin(blitzdb *db, const blitzdb_section_options *options,
    blitzdb_section **section_out);
blitzdb_status blitzdb_section_handle(blitzdb_section *section, unsigned keyspace, blitzdb **handle_out);
blitzdb_status blitzdb_section_end(blitzdb_section *section, unsigned durability);
blitzdb_status blitzdb_scan_packed(blitzdb *db, uint64_t *cursor, const blitzdb_scan_options *options,
    void *buffer, size_t buffer_size, size_t *size_out);
blitzdb_status blitzdb_random_key(blitzdb *db, void **key_out, size_t *key_size_out);
blitzdb_status blitzdb_count(blitzdb *db, uint64_t *keys_out, uint64_t *keys_with_expiry_out);
blitzdb_status blitzdb_swap_keyspaces(blitzdb *db, unsigned first, unsigned second);
blitzdb_status blitzdb_sync(blitzdb *db);
blitzdb_status blitzdb_write_out(blitzdb *db);
blitzdb_status blitzdb_pump(blitzdb *db, uint32_t *next_ms_out);
blitzdb_status blitzdb_snapshot(blitzdb *db, blitzdb_error *error);
blitzdb_status blitzdb_snapshot_to(blitzdb *db, const char *dir, blitzdb_error *error);
blitzdb_status blitzdb_set_memory_limit(blitzdb *db, uint64_t limit_bytes, unsigned eviction);
blitzdb_status blitzdb_codec_find(const char *name, const blitzdb_codec **codec_out, blitzdb_error *error);
blitzdb_status blitzdb_stats(blitzdb *db, blitzdb_stats_info *stats);
typedef struct blitzdb_element { const void *data; size_t size; const void *value; size_t value_size; double
    score; int64_t expire_at_ms; } blitzdb_element;
typedef struct blitzdb_outcome { uint64_t added; uint64_t updated; uint64_t removed; uint64_t length; }
    blitzdb_outcome;
typedef struct blitzdb_range { size_t struct_size; uint32_t kind; uint32_t flags; int64_t first; int64_t last;
    double min_score; double max_score; const void *min; size_t min_size; const void *max; size_t max_size;
    uint64_t offset; uint64_t limit; } blitzdb_range;
typedef struct blitzdb_combine_options { size_t struct_size; uint32_t kind; uint32_t type; uint32_t aggregate;
    uint32_t reserved; const double *weights; uint64_t limit; const blitzdb_key *target; uint64_t work_max; uint32_t
    *types_out; } blitzdb_combine_options;
typedef struct blitzdb_packed_element { uint32_t size; uint32_t value_size; double score; int64_t expire_at_ms; }
    blitzdb_packed_element;
typedef struct blitzdb_packed_elements { blitzdb *db; void *data; size_t size; size_t room; blitzdb_status status;
    } blitzdb_packed_elements;
typedef int (*blitzdb_element_fn)(void *user, const blitzdb_element *element);
blitzdb_status blitzdb_type_of(blitzdb *db, const void *key, size_t key_size, uint32_t *type_out);
const char *blitzdb_type_name(uint32_t type);
blitzdb_status blitzdb_copy(blitzdb *db, const blitzdb_key *from, const blitzdb_key *to, unsigned flags);
blitzdb_status blitzdb_combine(blitzdb *db, size_t count, const blitzdb_key sources[], const
    blitzdb_combine_options *options, blitzdb_element_fn see, void *user, blitzdb_outcome *outcome_out);
blitzdb_status blitzdb_txn_handle(blitzdb_txn *txn, unsigned keyspace, blitzdb **handle_out);
blitzdb_status blitzdb_batch_handle(blitzdb_batch *batch, blitzdb **handle_out);
int blitzdb_pack_element(void *user, const blitzdb_element *element);
blitzdb_status blitzdb_collection_length(blitzdb *db, const void *key, size_t key_size, uint32_t type, uint64_t
    *length_out);
blitzdb_status blitzdb_collection_range(blitzdb *db, const void *key, size_t key_size, uint32_t type, const
    blitzdb_range *range, blitzdb_element_fn see, void *user, uint64_t *count_out);
blitzdb_status blitzdb_collection_find(blitzdb *db, const void *key, size_t key_size, uint32_t type, size_t count,
    const blitzdb_element names[], blitzdb_element_fn see, void *user);
blitzdb_status blitzdb_collection_walk(blitzdb *db, const void *key, size_t key_size, uint32_t type, uint64_t
    *cursor, size_t count, blitzdb_element_fn see, void *user);
blitzdb_status blitzdb_collection_sample(blitzdb *db, const void *key, size_t key_size, uint32_t type, int64_t
    count, blitzdb_element_fn see, void *user, uint64_t *count_out);
blitzdb_status blitzdb_collection_add(blitzdb *db, const void *key, size_t key_size, uint32_t type, size_t count,
    const blitzdb_element elements[], unsigned flags, blitzdb_outcome *outcome_out);
blitzdb_status blitzdb_collection_remove(blitzdb *db, const void *key, size_t key_size, uint32_t type, size_t
    count, const blitzdb_element names[], blitzdb_outcome *outcome_out);
blitzdb_status blitzdb_collection_take(blitzdb *db, const void *key, size_t key_size, uint32_t type, const
    blitzdb_range *range, blitzdb_element_fn see, void *user, blitzdb_outcome *outcome_out);
blitzdb_status blitzdb_hash_increment(blitzdb *db, const void *key, size_t key_size, const void *field, size_t
    field_size, int64_t delta, int64_t *result_out);
blitzdb_status blitzdb_hash_increment_double(blitzdb *db, const void *key, size_t key_size, const void *field,
    size_t field_size, double delta, double *result_out);
blitzdb_status blitzdb_hash_expire_at(blitzdb *db, const void *key, size_t key_size, size_t count, const
    blitzdb_element fields[], int64_t expire_at_ms, unsigned flags, int32_t results_out[], blitzdb_outcome
    *outcome_out);
blitzdb_status blitzdb_set_pop(blitzdb *db, const void *key, size_t key_size, uint64_t count, blitzdb_element_fn
    see, void *user, blitzdb_outcome *outcome_out);
blitzdb_status blitzdb_set_move(blitzdb *db, const void *key, size_t key_size, const void *to, size_t to_size,
    const void *member, size_t member_size, blitzdb_outcome *outcome_out);
blitzdb_status blitzdb_sorted_set_rank(blitzdb *db, const void *key, size_t key_size, const void *member, size_t
    member_size, unsigned flags, uint64_t *rank_out, double *score_out);
blitzdb_status blitzdb_sorted_set_increment(blitzdb *db, const void *key, size_t key_size, const void *member,
    size_t member_size, double delta, unsigned flags, double *score_out, blitzdb_outcome *outcome_out);
blitzdb_status blitzdb_list_push_many(blitzdb *db, const void *key, size_t key_size, unsigned end, size_t count,
    const blitzdb_element elements[], unsigned flags, blitzdb_outcome *outcome_out);
blitzdb_status blitzdb_list_set(blitzdb *db, const void *key, size_t key_size, int64_t index, const void *data,
    size_t size);
blitzdb_status blitzdb_list_insert(blitzdb *db, const void *key, size_t key_size, unsigned side, const void
    *pivot, size_t pivot_size, const void *data, size_t size, blitzdb_outcome *outcome_out);
blitzdb_status blitzdb_list_splice(blitzdb *db, const void *key, size_t key_size, int64_t start, int64_t stop,
    size_t count, const blitzdb_element elements[], blitzdb_outcome *outcome_out);
blitzdb_status blitzdb_list_remove(blitzdb *db, const void *key, size_t key_size, int64_t count, const void *data,
    size_t size, blitzdb_outcome *outcome_out);
blitzdb_status blitzdb_list_trim(blitzdb *db, const void *key, size_t key_size, int64_t first, int64_t last,
    blitzdb_outcome *outcome_out);
blitzdb_status blitzdb_list_move(blitzdb *db, const void *key, size_t key_size, unsigned end, const void *to,
    size_t to_size, unsigned to_end, blitzdb_element_fn see, void *user, blitzdb_outcome *outcome_out);
typedef struct blitzdb_stream_id { uint64_t ms; uint64_t sequence; } blitzdb_stream_id;
typedef struct blitzdb_stream_reader { const void *group; size_t group_size; const void *consumer; size_t
    consumer_size; } blitzdb_stream_reader;
typedef struct blitzdb_stream_group { const void *name; size_t name_size; blitzdb_stream_id last_id; int64_t
    entries_read; int64_t lag; uint64_t consumers; uint64_t pending; } blitzdb_stream_group;
typedef struct blitzdb_stream_options { size_t struct_size; uint32_t flags; uint32_t step; blitzdb_stream_id id;
    blitzdb_stream_id min_id; uint64_t max_length; uint64_t limit; uint64_t step_bytes; } blitzdb_stream_options;
typedef struct blitzdb_stream_span { size_t struct_size; uint32_t flags; uint32_t reserved; blitzdb_stream_id min;
    blitzdb_stream_id max; uint64_t limit; int64_t min_idle_ms; } blitzdb_stream_span;
typedef struct blitzdb_stream_delivery { size_t struct_size; uint32_t flags; uint32_t reserved; uint64_t limit;
    blitzdb_stream_id after; blitzdb_stream_id start; blitzdb_stream_id last_id; int64_t min_idle_ms; int64_t
    delivered_ms; uint64_t deliveries; } blitzdb_stream_delivery;
typedef struct blitzdb_stream_outcome { blitzdb_stream_id id; uint64_t delivered; uint64_t removed; uint64_t
    settled; uint64_t new_consumers; } blitzdb_stream_outcome;
typedef struct blitzdb_stream_entry blitzdb_stream_entry;
typedef int (*blitzdb_stream_entry_fn)(void *user, blitzdb_stream_entry *entry);
int blitzdb_pack_stream_entry(void *user, blitzdb_stream_entry *entry);
blitzdb_status blitzdb_stream_add(blitzdb *db, const void *key, size_t key_size, size_t count, const
    blitzdb_element fields[], const blitzdb_stream_options *options, blitzdb_stream_outcome *outcome_out);
blitzdb_status blitzdb_stream_range(blitzdb *db, const void *key, size_t key_size, const blitzdb_stream_span
    *span, blitzdb_stream_entry_fn see, void *user, uint64_t *count_out);
blitzdb_status blitzdb_stream_trim(blitzdb *db, const void *key, size_t key_size, const blitzdb_stream_options
    *options, blitzdb_stream_outcome *outcome_out);
blitzdb_status blitzdb_stream_create_group(blitzdb *db, const void *key, size_t key_size, const
    blitzdb_stream_group *group, unsigned flags);
blitzdb_status blitzdb_stream_deliver(blitzdb *db, const void *key, size_t key_size, const blitzdb_stream_reader
    *reader, const blitzdb_stream_delivery *delivery, blitzdb_stream_entry_fn see, void *user,
    blitzdb_stream_outcome *outcome_out);
blitzdb_status blitzdb_stream_acknowledge(blitzdb *db, const void *key, size_t key_size, const void *group, size_t
    group_size, size_t count, const blitzdb_stream_id ids[], unsigned flags, int32_t results_out[],
    blitzdb_stream_outcome *outcome_out);
typedef struct blitzdb_scan_entry blitzdb_scan_entry;
typedef struct blitzdb_index_info blitzdb_index_info;
typedef struct blitzdb_row blitzdb_row;
typedef void (*blitzdb_scan_fn)(void *user, const blitzdb_scan_entry *entry);
typedef void (*blitzdb_index_fn)(void *user, const blitzdb_index_info *info);
typedef int (*blitzdb_cancel_fn)(void *user);
typedef int (*blitzdb_row_fn)(void *user, const blitzdb_row *row);
typedef struct blitzdb_key_range { size_t struct_size; const void *prefix; size_t prefix_size; const void *low;
    size_t low_size; const void *high; size_t high_size; const void *after; size_t after_size; size_t limit;
    uint32_t flags; uint32_t reserved; } blitzdb_key_range;
typedef struct blitzdb_bytes { const void *data; size_t size; } blitzdb_bytes;
typedef struct blitzdb_field { const char *name; uint32_t kind; uint32_t format; uint32_t offset; uint32_t size;
    uint32_t flags; uint32_t separator; const char *source; } blitzdb_field;
typedef struct blitzdb_index { size_t struct_size; const char *name; uint32_t type; uint32_t flags; const
    blitzdb_bytes *prefixes; size_t prefix_count; const blitzdb_field *fields; size_t field_count; blitzdb_bytes
    note; const double *weights; const char *language; const char *filter; } blitzdb_index;
typedef struct blitzdb_datum { uint32_t kind; int64_t integer; double real; blitzdb_bytes bytes; } blitzdb_datum;
typedef struct blitzdb_filter { uint32_t test; uint32_t flags; const char *field; blitzdb_datum value;
    blitzdb_datum upper; const struct blitzdb_filter *parts; size_t part_count; } blitzdb_filter;
typedef struct blitzdb_column { const char *field; uint32_t kind; int32_t order; } blitzdb_column;
typedef struct blitzdb_question { size_t struct_size; const char *index; const blitzdb_filter *filter; const
    blitzdb_column *columns; size_t column_count; uint64_t offset; uint64_t limit; blitzdb_bytes near; const char
    *near_field; uint64_t nearest; uint32_t timeout_ms; uint32_t flags; uint64_t effort; uint64_t *total_out;
    blitzdb_error *error; uint64_t max_memory_bytes; blitzdb_cancel_fn cancel; void *cancel_user; uint32_t scorer;
    uint32_t breadth; blitzdb_bytes highlight[2]; const blitzdb_bytes *keys; size_t key_count; const
    blitzdb_index *declaration; } blitzdb_query;
void blitzdb_pack_scan_entry(void *user, const blitzdb_scan_entry *entry);
void blitzdb_pack_index(void *user, const blitzdb_index_info *info);
int blitzdb_pack_row(void *user, const blitzdb_row *row);
blitzdb_status blitzdb_order_set(blitzdb *db, uint32_t mode);
blitzdb_status blitzdb_order_scan(blitzdb *db, const blitzdb_key_range *range, blitzdb_scan_fn scan, void *user,
    size_t *count_out);
blitzdb_status blitzdb_index_create(blitzdb *db, const blitzdb_index *index, blitzdb_error *error);
blitzdb_status blitzdb_index_drop(blitzdb *db, const char *name);
blitzdb_status blitzdb_index_describe(blitzdb *db, const char *name, blitzdb_index_fn fn, void *user);
blitzdb_status blitzdb_query_execute(blitzdb *db, const blitzdb_query *query, blitzdb_row_fn fn, void *user);
typedef struct blitzdb_bitmap_range { size_t struct_size; int64_t first; int64_t last; uint32_t flags; uint32_t
    reserved; } blitzdb_bitmap_range;
typedef struct blitzdb_bitfield { uint32_t operation; uint32_t overflow; uint32_t width; uint32_t is_signed; uint64_t
    offset; int64_t value; } blitzdb_bitfield;
typedef struct blitzdb_bitfield_result { int64_t value; uint32_t overflowed; uint32_t reserved; }
    blitzdb_bitfield_result;
typedef struct blitzdb_geo_point { double longitude; double latitude; } blitzdb_geo_point;
typedef struct blitzdb_geo_member { const void *data; size_t size; blitzdb_geo_point point; double distance; double
    score; } blitzdb_geo_member;
typedef struct blitzdb_geo_math { double (*sine)(double); double (*cosine)(double); double (*arcsine)(double); }
    blitzdb_geo_math;
typedef struct blitzdb_geo_query { size_t struct_size; blitzdb_geo_point center; const void *member; size_t member_size;
    double radius; double width; double height; double unit_m; uint64_t limit; uint32_t flags; uint32_t work_max; const
    blitzdb_geo_math *math; } blitzdb_geo_query;
typedef struct blitzdb_restore_options { size_t struct_size; uint32_t replace; uint32_t reserved; int64_t ttl_ms;
    int64_t expire_at_ms; } blitzdb_restore_options;
typedef struct blitzdb_lcs_options { size_t struct_size; size_t match_size_min; uint64_t work_max; }
    blitzdb_lcs_options;
typedef struct blitzdb_lcs_match { size_t first_offset; size_t second_offset; size_t size; } blitzdb_lcs_match;
typedef struct blitzdb_lcs_result { const void *text; size_t size; const blitzdb_lcs_match *matches; size_t match_count;
    } blitzdb_lcs_result;
typedef void (*blitzdb_sort_key_fn)(void *user, const void *key, size_t key_size, int exists);
typedef struct blitzdb_sort_options { size_t struct_size; uint32_t flags; uint32_t reserved; const void *by; size_t
    by_size; const blitzdb_element *get; size_t get_count; uint64_t offset; uint64_t limit; const blitzdb_key *target;
    uint64_t intset_length_max; blitzdb_sort_key_fn key_read; } blitzdb_sort_options;
typedef struct blitzdb_search_parameter { blitzdb_bytes name; blitzdb_bytes value; } blitzdb_search_parameter;
typedef struct blitzdb_search_condition { blitzdb_bytes field; blitzdb_bytes words[4]; size_t word_count; }
    blitzdb_search_condition;
typedef struct blitzdb_search_options { size_t struct_size; const blitzdb_search_parameter *parameters; size_t
    parameter_count; uint32_t dialect; uint32_t flags; size_t *error_offset_out; const char *const *text_fields; size_t
    text_field_count; const blitzdb_search_condition *conditions; size_t condition_count; const blitzdb_index
    *declaration; } blitzdb_search_options;
typedef struct blitzdb_cancel_token blitzdb_cancel_token;
typedef struct blitzdb_wait { size_t struct_size; uint64_t timeout_ms; blitzdb_cancel_token *token; uint32_t flags;
    uint32_t reserved; } blitzdb_wait;
typedef struct blitzdb_pop_outcome { size_t key_index; uint64_t removed; uint64_t length; } blitzdb_pop_outcome;
typedef struct blitzdb_stream_cursor { const void *key; size_t key_size; uint32_t start; blitzdb_status status;
    blitzdb_stream_id after; uint64_t count; uint64_t new_consumers; } blitzdb_stream_cursor;
typedef struct blitzdb_stream_read_options { size_t struct_size; uint64_t limit; const blitzdb_stream_reader *reader;
    uint32_t flags; uint32_t reserved; } blitzdb_stream_read_options;
blitzdb_status blitzdb_search_run(blitzdb *db, const blitzdb_query *query, const char *text, size_t text_size,
    const blitzdb_search_options *options, blitzdb_row_fn fn, void *user);
const char *blitzdb_handle_error(blitzdb *handle);
blitzdb_status blitzdb_del_if(blitzdb *db, const void *key, size_t key_size, uint32_t condition, const void *expected,
    size_t expected_size);
blitzdb_status blitzdb_increment_decimal(blitzdb *db, const void *key, size_t key_size, const void *delta, size_t
    delta_size, char *sum_out, size_t *sum_size_out);
blitzdb_status blitzdb_hash_increment_decimal(blitzdb *db, const void *key, size_t key_size, const void *field, size_t
    field_size, const void *delta, size_t delta_size, char *sum_out, size_t *sum_size_out);
blitzdb_status blitzdb_lcs(blitzdb *db, const void *first, size_t first_size, const void *second, size_t second_size,
    const blitzdb_lcs_options *options, blitzdb_status statuses_out[], blitzdb_lcs_result **result_out);
blitzdb_status blitzdb_bitmap_set(blitzdb *db, const void *key, size_t key_size, uint64_t offset, int bit, int
    *previous_out, int *changed_out);
blitzdb_status blitzdb_bitmap_get(blitzdb *db, const void *key, size_t key_size, uint64_t offset, int *bit_out);
blitzdb_status blitzdb_bitmap_count(blitzdb *db, const void *key, size_t key_size, const blitzdb_bitmap_range *range,
    uint64_t *count_out);
blitzdb_status blitzdb_bitmap_find(blitzdb *db, const void *key, size_t key_size, int bit, const blitzdb_bitmap_range
    *range, int64_t *offset_out);
blitzdb_status blitzdb_bitmap_combine(blitzdb *db, uint32_t operation, size_t count, const blitzdb_key sources[], const
    blitzdb_key *target, blitzdb_status statuses_out[], blitzdb_outcome *outcome_out);
blitzdb_status blitzdb_bitmap_update_fields(blitzdb *db, const void *key, size_t key_size, size_t count, const
    blitzdb_bitfield fields[], blitzdb_bitfield_result results_out[], int *changed_out);
blitzdb_status blitzdb_bitmap_get_fields(blitzdb *db, const void *key, size_t key_size, size_t count, const
    blitzdb_bitfield fields[], blitzdb_bitfield_result results_out[]);
typedef struct blitzdb_hyperloglog_options { size_t struct_size; size_t sparse_size_max; } blitzdb_hyperloglog_options;
blitzdb_status blitzdb_hyperloglog_add(blitzdb *db, const void *key, size_t key_size, size_t count, const
    blitzdb_element elements[], const blitzdb_hyperloglog_options *options, int *changed_out);
blitzdb_status blitzdb_hyperloglog_count_union(blitzdb *db, size_t count, const blitzdb_key sources[], blitzdb_status
    statuses_out[], uint64_t *count_out);
blitzdb_status blitzdb_hyperloglog_count(blitzdb *db, const void *key, size_t key_size, uint64_t *count_out);
blitzdb_status blitzdb_hyperloglog_merge(blitzdb *db, size_t count, const blitzdb_key sources[], const blitzdb_key
    *target, const blitzdb_hyperloglog_options *options, blitzdb_status statuses_out[]);
blitzdb_status blitzdb_geo_add(blitzdb *db, const void *key, size_t key_size, size_t count, const blitzdb_geo_member
    members[], unsigned flags, blitzdb_outcome *outcome_out);
blitzdb_status blitzdb_geo_positions(blitzdb *db, const void *key, size_t key_size, size_t count, const blitzdb_element
    names[], blitzdb_geo_point points_out[]);
blitzdb_status blitzdb_geo_distance(blitzdb *db, const void *key, size_t key_size, const void *from, size_t from_size,
    const void *to, size_t to_size, double *distance_m_out);
blitzdb_status blitzdb_geo_hash(const blitzdb_geo_point *point, char text_out[12]);
typedef int (*blitzdb_geo_member_fn)(void *user, const blitzdb_geo_member *member);
blitzdb_status blitzdb_geo_search(blitzdb *db, const void *key, size_t key_size, const blitzdb_geo_query *query,
    blitzdb_geo_member_fn see, void *user, uint64_t *count_out);
blitzdb_status blitzdb_geo_store(blitzdb *db, const blitzdb_key *source, const blitzdb_key *target, const
    blitzdb_geo_query *query, blitzdb_outcome *outcome_out);
int blitzdb_pack_geo_member(void *user, const blitzdb_geo_member *member);
blitzdb_status blitzdb_sort(blitzdb *db, const void *key, size_t key_size, const blitzdb_sort_options *options,
    blitzdb_element_fn see, void *user, blitzdb_outcome *outcome_out);
typedef struct blitzdb_dump_options { size_t struct_size; uint32_t flags; uint32_t stream_version; int64_t replayed_ms;
    } blitzdb_dump_options;
blitzdb_status blitzdb_dump(blitzdb *db, const void *key, size_t key_size, const blitzdb_dump_options *options, void
    **payload_out, size_t *size_out, int64_t *expire_at_ms_out);
blitzdb_status blitzdb_restore(blitzdb *db, const void *key, size_t key_size, const void *payload, size_t size, const
    blitzdb_restore_options *options, blitzdb_outcome *outcome_out);
blitzdb_status blitzdb_list_pop_any(blitzdb *db, size_t key_count, const blitzdb_bytes keys[], unsigned end, uint64_t
    count, const blitzdb_wait *wait, blitzdb_element_fn see, void *user, blitzdb_pop_outcome *outcome_out);
blitzdb_status blitzdb_sorted_set_pop_any(blitzdb *db, size_t key_count, const blitzdb_bytes keys[], unsigned end,
    uint64_t count, const blitzdb_wait *wait, blitzdb_element_fn see, void *user, blitzdb_pop_outcome *outcome_out);
blitzdb_status blitzdb_list_move_wait(blitzdb *db, const void *key, size_t key_size, unsigned end, const void *to,
    size_t to_size, unsigned to_end, const blitzdb_wait *wait, blitzdb_element_fn see, void *user, blitzdb_outcome
    *outcome_out);
typedef int (*blitzdb_stream_read_fn)(void *user, size_t cursor_index, blitzdb_stream_entry *entry);
blitzdb_status blitzdb_stream_read(blitzdb *db, size_t cursor_count, blitzdb_stream_cursor cursors[], const
    blitzdb_stream_read_options *options, const blitzdb_wait *wait, blitzdb_stream_read_fn see, void *user);
int blitzdb_pack_stream_read(void *user, size_t cursor_index, blitzdb_stream_entry *entry);
blitzdb_status blitzdb_cancel_token_create(blitzdb *db, blitzdb_cancel_token **token_out);
void blitzdb_cancel_token_cancel(blitzdb_cancel_token *token);
void blitzdb_cancel_token_destroy(blitzdb_cancel_token *token);
typedef struct blitzdb_stream_info { uint64_t length; uint64_t added; uint64_t groups; blitzdb_stream_id first_id;
    blitzdb_stream_id last_id; blitzdb_stream_id max_removed_id; } blitzdb_stream_info;
typedef struct blitzdb_stream_consumer { const void *name; size_t name_size; int64_t seen_ms; int64_t active_ms;
    uint64_t pending; } blitzdb_stream_consumer;
typedef struct blitzdb_stream_pending { blitzdb_stream_id id; const void *consumer; size_t consumer_size; int64_t
    delivered_ms; uint64_t deliveries; } blitzdb_stream_pending;
typedef int (*blitzdb_stream_group_fn)(void *user, const blitzdb_stream_group *group);
typedef int (*blitzdb_stream_consumer_fn)(void *user, const blitzdb_stream_consumer *consumer);
typedef int (*blitzdb_stream_pending_fn)(void *user, const blitzdb_stream_pending *pending);
typedef int (*blitzdb_list_index_fn)(void *user, uint64_t index);
blitzdb_status blitzdb_del_many(blitzdb *db, size_t count, const blitzdb_key keys[], uint8_t deleted_out[], uint64_t
    *count_out);
blitzdb_status blitzdb_set_many(blitzdb *db, size_t count, const blitzdb_key keys[], const blitzdb_element values[],
    const blitzdb_set_options *options);
blitzdb_status blitzdb_flush(blitzdb *db, uint32_t flags);
blitzdb_status blitzdb_count_slot(blitzdb *db, unsigned slot, uint64_t *keys_out);
unsigned blitzdb_slot_of(const void *key, size_t key_size);
blitzdb_status blitzdb_list_find(blitzdb *db, const void *key, size_t key_size, const void *element, size_t
    element_size, int64_t rank, uint64_t scan_max, blitzdb_list_index_fn see, void *user);
blitzdb_status blitzdb_sorted_set_store_range(blitzdb *db, const blitzdb_key *source, const blitzdb_key *target, const
    blitzdb_range *range, blitzdb_outcome *outcome_out);
blitzdb_status blitzdb_hash_set_and_expire(blitzdb *db, const void *key, size_t key_size, size_t count, const
    blitzdb_element fields[], unsigned flags, int64_t expire_at_ms, unsigned expire_flags, blitzdb_outcome
    *outcome_out);
blitzdb_status blitzdb_hash_get(blitzdb *db, const void *key, size_t key_size, const void *field, size_t field_size,
  void *buffer, size_t buffer_size, size_t *size_out);
blitzdb_status blitzdb_hash_get_and_expire(blitzdb *db, const void *key, size_t key_size, size_t count, const
    blitzdb_element fields[], int64_t expire_at_ms, unsigned flags, blitzdb_element_fn see, void *user, blitzdb_outcome
    *outcome_out);
blitzdb_status blitzdb_hash_get_and_del(blitzdb *db, const void *key, size_t key_size, size_t count, const
    blitzdb_element fields[], blitzdb_element_fn see, void *user, blitzdb_outcome *outcome_out);
blitzdb_status blitzdb_query_del(blitzdb *db, const blitzdb_query *query, blitzdb_row_fn fn, void *user, uint64_t
    *count_out);
blitzdb_status blitzdb_stream_remove(blitzdb *db, const void *key, size_t key_size, size_t count, const
    blitzdb_stream_id ids[], unsigned flags, int32_t results_out[], blitzdb_stream_outcome *outcome_out);
blitzdb_status blitzdb_stream_describe(blitzdb *db, const void *key, size_t key_size, blitzdb_stream_info *info_out);
blitzdb_status blitzdb_stream_set_ids(blitzdb *db, const void *key, size_t key_size, const blitzdb_stream_info *info,
    unsigned flags);
blitzdb_status blitzdb_stream_claim(blitzdb *db, const void *key, size_t key_size, const blitzdb_stream_reader *reader,
    size_t count, const blitzdb_stream_id ids[], const blitzdb_stream_delivery *delivery, blitzdb_stream_entry_fn see,
    void *user, blitzdb_stream_outcome *outcome_out);
blitzdb_status blitzdb_stream_list_groups(blitzdb *db, const void *key, size_t key_size, const void *group, size_t
    group_size, blitzdb_stream_group_fn see, void *user, uint64_t *count_out);
blitzdb_status blitzdb_stream_list_consumers(blitzdb *db, const void *key, size_t key_size, const blitzdb_stream_reader
    *reader, blitzdb_stream_consumer_fn see, void *user, uint64_t *count_out);
blitzdb_status blitzdb_stream_list_pending(blitzdb *db, const void *key, size_t key_size, const blitzdb_stream_reader
    *reader, const blitzdb_stream_span *span, blitzdb_stream_pending_fn see, void *user, uint64_t *count_out);
blitzdb_status blitzdb_stream_set_group(blitzdb *db, const void *key, size_t key_size, const blitzdb_stream_group
    *group, unsigned flags);
blitzdb_status blitzdb_stream_remove_group(blitzdb *db, const void *key, size_t key_size, const void *group, size_t
    group_size);
blitzdb_status blitzdb_stream_create_consumer(blitzdb *db, const void *key, size_t key_size, const void *group, size_t
    group_size, const blitzdb_stream_consumer *consumer);
blitzdb_status blitzdb_stream_remove_consumer(blitzdb *db, const void *key, size_t key_size, const blitzdb_stream_reader
    *reader, blitzdb_stream_outcome *outcome_out);
int blitzdb_pack_list_index(void *user, uint64_t index);
int blitzdb_pack_stream_group(void *user, const blitzdb_stream_group *group);
int blitzdb_pack_stream_consumer(void *user, const blitzdb_stream_consumer *consumer);
int blitzdb_pack_stream_pending(void *user, const blitzdb_stream_pending *pending);
typedef struct blitzdb_read_view blitzdb_read_view;
typedef struct blitzdb_read_view_entry blitzdb_read_view_entry;
typedef int (*blitzdb_read_view_fn)(void *user, const blitzdb_read_view_entry *entry);
typedef struct blitzdb_read_view_options { size_t struct_size; uint32_t flags; uint32_t reserved; uint64_t memory_limit;
    } blitzdb_read_view_options;
typedef struct blitzdb_read_view_info { size_t struct_size; int64_t opened_at_ms; uint64_t log_position; uint64_t keys;
    uint64_t memory_bytes; uint64_t memory_limit; } blitzdb_read_view_info;
blitzdb_status blitzdb_read_view_open(blitzdb *db, const blitzdb_read_view_options *options, blitzdb_read_view
    **view_out);
void blitzdb_read_view_close(blitzdb_read_view *view);
blitzdb *blitzdb_read_view_handle(blitzdb_read_view *view, unsigned keyspace);
blitzdb_status blitzdb_read_view_scan(blitzdb_read_view *view, uint64_t *cursor, size_t count, blitzdb_read_view_fn fn,
    void *user);
blitzdb_status blitzdb_read_view_describe(blitzdb_read_view *view, blitzdb_read_view_info *info);
int blitzdb_pack_read_view_entry(void *user, const blitzdb_read_view_entry *entry);
typedef struct blitzdb_json_value blitzdb_json_value;
typedef int (*blitzdb_json_fn)(void *user, const blitzdb_json_value *value);
typedef struct blitzdb_json_error { uint32_t problem; uint32_t argument; size_t offset; size_t line; size_t column;
    const char *message; } blitzdb_json_error;
typedef struct blitzdb_json_request { size_t struct_size; uint32_t operation; uint32_t flags; const char *path;
    size_t path_size; size_t count; const blitzdb_element *values; int64_t start; int64_t stop; const char *indent;
    const char *newline; const char *space; } blitzdb_json_request;
blitzdb_status blitzdb_json_read(blitzdb *db, const void *key, size_t key_size, const blitzdb_json_request *request,
    blitzdb_json_fn see, void *user, blitzdb_json_error *error_out);
blitzdb_status blitzdb_json_update(blitzdb *db, const void *key, size_t key_size, const blitzdb_json_request *request,
    blitzdb_json_fn see, void *user, blitzdb_json_error *error_out);
int blitzdb_pack_json_value(void *user, const blitzdb_json_value *value);
]]
