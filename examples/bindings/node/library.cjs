'use strict';
/** The shared library through koffi: where it is found, what of it is called, how its structures are laid out. */

const koffi = require('koffi');

const VERSION = '0.1.2'; // the oldest library that has everything this binding uses
const NAME = 'libblitzdb.so.0.1'; // the same in every version

const STEMMER_NAMES = ['libstemmer.so.0d', 'libstemmer.so.0', 'libstemmer.so'];
const STEMMER_SYMBOLS = { list: 'list', create: 'new', stem: 'stem', length: 'length', destroy: 'delete' };

const INVALID = -4;
const RTLD_LAZY = 1;
/** The library's own words for it are about arguments of C. */
const INVALID_TEXT = 'an argument is out of range, or the call is not possible here';

/** Prototypes as in the headers; every pointer is a `void *`, for which koffi takes an address or a Buffer. */
const PROTOTYPES = `
const char *blitzdb_version(void);
uint32_t blitzdb_version_number(void);
const char *blitzdb_status_text(int status);
const char *blitzdb_status_name(int status);
int blitzdb_open(const char *path, void *options, void *db_out);
int blitzdb_close(void *db);
void blitzdb_free(void *db, void *memory);
int blitzdb_keyspace(void *db, unsigned int keyspace, void *keyspace_out);
int blitzdb_with_durability(void *db, uint32_t durability, void *handle_out);
int blitzdb_get(void *db, void *key, size_t key_size, void *buffer, size_t buffer_size, void *value_size_out);
int blitzdb_exists(void *db, void *key, size_t key_size);
int blitzdb_set(void *db, void *key, size_t key_size, void *value, size_t value_size);
int blitzdb_set_with(void *db, void *key, size_t key_size, void *value, size_t value_size, void *options);
int blitzdb_del(void *db, void *key, size_t key_size);
int blitzdb_increment(void *db, void *key, size_t key_size, int64_t delta, void *result_out);
int blitzdb_increment_double(void *db, void *key, size_t key_size, double delta, void *result_out);
int blitzdb_append(void *db, void *key, size_t key_size, void *data, size_t data_size, void *value_size_out);
int blitzdb_get_range(void *db, void *key, size_t key_size, size_t offset, void *buffer, size_t buffer_size, void *size_out);
int blitzdb_set_range(void *db, void *key, size_t key_size, size_t offset, void *data, size_t data_size, void *value_size_out);
int blitzdb_expire(void *db, void *key, size_t key_size, int64_t ttl_ms);
int blitzdb_expire_at(void *db, void *key, size_t key_size, int64_t expire_at_ms, unsigned int flags);
int blitzdb_persist(void *db, void *key, size_t key_size);
int blitzdb_ttl(void *db, void *key, size_t key_size, void *ttl_ms_out);
int blitzdb_inspect(void *db, void *key, size_t key_size, void *info);
int blitzdb_mget_packed(void *db, size_t count, void *keys, void *key_sizes, void *buffer, size_t buffer_size, void *value_sizes_out, void *size_out);
int blitzdb_batch_create(void *db, void *batch_out);
void blitzdb_batch_destroy(void *batch);
int blitzdb_batch_set(void *batch, void *key, size_t key_size, void *value, size_t value_size, void *options);
int blitzdb_batch_del(void *batch, void *key, size_t key_size);
int blitzdb_batch_increment(void *batch, void *key, size_t key_size, int64_t delta);
int blitzdb_batch_append(void *batch, void *key, size_t key_size, void *data, size_t data_size);
int blitzdb_batch_set_range(void *batch, void *key, size_t key_size, size_t offset, void *data, size_t data_size);
int blitzdb_batch_expire_at(void *batch, void *key, size_t key_size, int64_t expire_at_ms);
int blitzdb_batch_check_present(void *batch, void *key, size_t key_size);
int blitzdb_batch_check_absent(void *batch, void *key, size_t key_size);
int blitzdb_batch_set_packed(void *batch, size_t count, void *keys, void *key_sizes, void *values, void *value_sizes, void *options);
int blitzdb_batch_commit(void *batch, unsigned int durability, void *failed_index_out);
int blitzdb_txn_begin(void *db, void *keys, size_t count, void *txn_out);
int blitzdb_txn_get(void *txn, size_t index, void *value_out, void *value_size_out, void *expire_at_ms_out);
int blitzdb_txn_set(void *txn, size_t index, void *value, size_t value_size, int64_t expire_at_ms);
int blitzdb_txn_set_range(void *txn, size_t index, size_t offset, void *data, size_t data_size);
int blitzdb_txn_del(void *txn, size_t index);
int blitzdb_txn_commit(void *txn, unsigned int durability);
void blitzdb_txn_abort(void *txn);
int blitzdb_section_begin(void *db, void *options, void *section_out);
int blitzdb_section_handle(void *section, unsigned int keyspace, void *handle_out);
int blitzdb_section_end(void *section, unsigned int durability);
int blitzdb_scan_packed(void *db, void *cursor, void *options, void *buffer, size_t buffer_size, void *size_out);
int blitzdb_random_key(void *db, void *key_out, void *key_size_out);
int blitzdb_count(void *db, void *keys_out, void *keys_with_expiry_out);
int blitzdb_swap_keyspaces(void *db, unsigned int first, unsigned int second);
int blitzdb_sync(void *db);
int blitzdb_write_out(void *db);
int blitzdb_pump(void *db, void *next_ms_out);
int blitzdb_snapshot(void *db, void *error);
int blitzdb_snapshot_to(void *db, const char *dir, void *error);
int blitzdb_set_memory_limit(void *db, uint64_t limit_bytes, unsigned int eviction);
int blitzdb_codec_find(const char *name, void *codec_out, void *error);
int blitzdb_stats(void *db, void *stats);
int blitzdb_type_of(void *db, void *key, size_t key_size, void *type_out);
const char *blitzdb_type_name(uint32_t type);
int blitzdb_copy(void *db, void *from, void *to, unsigned int flags);
int blitzdb_combine(void *db, size_t count, void *sources, void *options, void *see, void *user, void *outcome_out);
int blitzdb_txn_handle(void *txn, unsigned int keyspace, void *handle_out);
int blitzdb_batch_handle(void *batch, void *handle_out);
int blitzdb_collection_length(void *db, void *key, size_t key_size, uint32_t type, void *length_out);
int blitzdb_collection_range(void *db, void *key, size_t key_size, uint32_t type, void *range, void *see, void *user, void *count_out);
int blitzdb_collection_find(void *db, void *key, size_t key_size, uint32_t type, size_t count, void *names, void *see, void *user);
int blitzdb_collection_walk(void *db, void *key, size_t key_size, uint32_t type, void *cursor, size_t count, void *see, void *user);
int blitzdb_collection_sample(void *db, void *key, size_t key_size, uint32_t type, int64_t count, void *see, void *user, void *count_out);
int blitzdb_collection_add(void *db, void *key, size_t key_size, uint32_t type, size_t count, void *elements, unsigned int flags, void *outcome_out);
int blitzdb_collection_remove(void *db, void *key, size_t key_size, uint32_t type, size_t count, void *names, void *outcome_out);
int blitzdb_collection_take(void *db, void *key, size_t key_size, uint32_t type, void *range, void *see, void *user, void *outcome_out);
int blitzdb_hash_increment(void *db, void *key, size_t key_size, void *field, size_t field_size, int64_t delta, void *result_out);
int blitzdb_hash_increment_double(void *db, void *key, size_t key_size, void *field, size_t field_size, double delta, void *result_out);
int blitzdb_hash_expire_at(void *db, void *key, size_t key_size, size_t count, void *fields, int64_t expire_at_ms, unsigned int flags, void *results_out, void *outcome_out);
int blitzdb_set_pop(void *db, void *key, size_t key_size, uint64_t count, void *see, void *user, void *outcome_out);
int blitzdb_set_move(void *db, void *key, size_t key_size, void *to, size_t to_size, void *member, size_t member_size, void *outcome_out);
int blitzdb_sorted_set_rank(void *db, void *key, size_t key_size, void *member, size_t member_size, unsigned int flags, void *rank_out, void *score_out);
int blitzdb_sorted_set_increment(void *db, void *key, size_t key_size, void *member, size_t member_size, double delta, unsigned int flags, void *score_out, void *outcome_out);
int blitzdb_list_push_many(void *db, void *key, size_t key_size, unsigned int end, size_t count, void *elements, unsigned int flags, void *outcome_out);
int blitzdb_list_set(void *db, void *key, size_t key_size, int64_t index, void *data, size_t size);
int blitzdb_list_insert(void *db, void *key, size_t key_size, unsigned int side, void *pivot, size_t pivot_size, void *data, size_t size, void *outcome_out);
int blitzdb_list_splice(void *db, void *key, size_t key_size, int64_t start, int64_t stop, size_t count, void *elements, void *outcome_out);
int blitzdb_list_remove(void *db, void *key, size_t key_size, int64_t count, void *data, size_t size, void *outcome_out);
int blitzdb_list_trim(void *db, void *key, size_t key_size, int64_t first, int64_t last, void *outcome_out);
int blitzdb_list_move(void *db, void *key, size_t key_size, unsigned int end, void *to, size_t to_size, unsigned int to_end, void *see, void *user, void *outcome_out);
int blitzdb_stream_add(void *db, void *key, size_t key_size, size_t count, void *fields, void *options, void *outcome_out);
int blitzdb_stream_range(void *db, void *key, size_t key_size, void *span, void *see, void *user, void *count_out);
int blitzdb_stream_trim(void *db, void *key, size_t key_size, void *options, void *outcome_out);
int blitzdb_stream_create_group(void *db, void *key, size_t key_size, void *group, unsigned int flags);
int blitzdb_stream_deliver(void *db, void *key, size_t key_size, void *reader, void *delivery, void *see, void *user, void *outcome_out);
int blitzdb_stream_acknowledge(void *db, void *key, size_t key_size, void *group, size_t group_size, size_t count, void *ids, unsigned int flags, void *results_out, void *outcome_out);
int blitzdb_order_set(void *db, uint32_t mode);
int blitzdb_order_scan(void *db, void *range, void *scan, void *user, void *count_out);
int blitzdb_index_create(void *db, void *index, void *error);
int blitzdb_index_drop(void *db, void *name);
int blitzdb_index_describe(void *db, void *name, void *fn, void *user);
int blitzdb_query_execute(void *db, void *query, void *fn, void *user);
int blitzdb_search_run(void *db, void *query, void *text, size_t text_size, void *options, void *fn, void *user);
const char *blitzdb_handle_error(void *handle);
int blitzdb_del_if(void *db, void *key, size_t key_size, uint32_t condition, void *expected, size_t expected_size);
int blitzdb_increment_decimal(void *db, void *key, size_t key_size, void *delta, size_t delta_size, void *sum_out, void *sum_size_out);
int blitzdb_hash_increment_decimal(void *db, void *key, size_t key_size, void *field, size_t field_size, void *delta, size_t delta_size, void *sum_out, void *sum_size_out);
int blitzdb_lcs(void *db, void *first, size_t first_size, void *second, size_t second_size, void *options, void *statuses_out, void *result_out);
int blitzdb_bitmap_set(void *db, void *key, size_t key_size, uint64_t offset, int bit, void *previous_out, void *changed_out);
int blitzdb_bitmap_get(void *db, void *key, size_t key_size, uint64_t offset, void *bit_out);
int blitzdb_bitmap_count(void *db, void *key, size_t key_size, void *range, void *count_out);
int blitzdb_bitmap_find(void *db, void *key, size_t key_size, int bit, void *range, void *offset_out);
int blitzdb_bitmap_combine(void *db, uint32_t operation, size_t count, void *sources, void *target, void *statuses_out, void *outcome_out);
int blitzdb_bitmap_update_fields(void *db, void *key, size_t key_size, size_t count, void *fields, void *results_out, void *changed_out);
int blitzdb_bitmap_get_fields(void *db, void *key, size_t key_size, size_t count, void *fields, void *results_out);
int blitzdb_hyperloglog_add(void *db, void *key, size_t key_size, size_t count, void *elements, void *options, void *changed_out);
int blitzdb_hyperloglog_count_union(void *db, size_t count, void *sources, void *statuses_out, void *count_out);
int blitzdb_hyperloglog_count(void *db, void *key, size_t key_size, void *count_out);
int blitzdb_hyperloglog_merge(void *db, size_t count, void *sources, void *target, void *options, void *statuses_out);
int blitzdb_geo_add(void *db, void *key, size_t key_size, size_t count, void *members, unsigned int flags, void *outcome_out);
int blitzdb_geo_positions(void *db, void *key, size_t key_size, size_t count, void *names, void *points_out);
int blitzdb_geo_distance(void *db, void *key, size_t key_size, void *from, size_t from_size, void *to, size_t to_size, void *distance_m_out);
int blitzdb_geo_hash(void *point, void *text_out);
int blitzdb_geo_search(void *db, void *key, size_t key_size, void *query, void *see, void *user, void *count_out);
int blitzdb_geo_store(void *db, void *source, void *target, void *query, void *outcome_out);
int blitzdb_sort(void *db, void *key, size_t key_size, void *options, void *see, void *user, void *outcome_out);
int blitzdb_dump(void *db, void *key, size_t key_size, void *options, void *payload_out, void *size_out, void *expire_at_ms_out);
int blitzdb_restore(void *db, void *key, size_t key_size, void *payload, size_t size, void *options, void *outcome_out);
int blitzdb_list_pop_any(void *db, size_t key_count, void *keys, unsigned int end, uint64_t count, void *wait, void *see, void *user, void *outcome_out);
int blitzdb_sorted_set_pop_any(void *db, size_t key_count, void *keys, unsigned int end, uint64_t count, void *wait, void *see, void *user, void *outcome_out);
int blitzdb_list_move_wait(void *db, void *key, size_t key_size, unsigned int end, void *to, size_t to_size, unsigned int to_end, void *wait, void *see, void *user, void *outcome_out);
int blitzdb_stream_read(void *db, size_t cursor_count, void *cursors, void *options, void *wait, void *see, void *user);
int blitzdb_del_many(void *db, size_t count, void *keys, void *deleted_out, void *count_out);
int blitzdb_set_many(void *db, size_t count, void *keys, void *values, void *options);
int blitzdb_flush(void *db, uint32_t flags);
int blitzdb_count_slot(void *db, unsigned int slot, void *keys_out);
unsigned int blitzdb_slot_of(void *key, size_t key_size);
int blitzdb_list_find(void *db, void *key, size_t key_size, void *element, size_t element_size, int64_t rank, uint64_t scan_max, void *see, void *user);
int blitzdb_sorted_set_store_range(void *db, void *source, void *target, void *range, void *outcome_out);
int blitzdb_hash_set_and_expire(void *db, void *key, size_t key_size, size_t count, void *fields, unsigned int flags, int64_t expire_at_ms, unsigned int expire_flags, void *outcome_out);
int blitzdb_hash_get(void *db, void *key, size_t key_size, void *field, size_t field_size, void *buffer, size_t buffer_size, void *size_out);
int blitzdb_hash_get_and_expire(void *db, void *key, size_t key_size, size_t count, void *fields, int64_t expire_at_ms, unsigned int flags, void *see, void *user, void *outcome_out);
int blitzdb_hash_get_and_del(void *db, void *key, size_t key_size, size_t count, void *fields, void *see, void *user, void *outcome_out);
int blitzdb_query_del(void *db, void *query, void *fn, void *user, void *count_out);
int blitzdb_stream_remove(void *db, void *key, size_t key_size, size_t count, void *ids, unsigned int flags, void *results_out, void *outcome_out);
int blitzdb_stream_describe(void *db, void *key, size_t key_size, void *info_out);
int blitzdb_stream_set_ids(void *db, void *key, size_t key_size, void *info, unsigned int flags);
int blitzdb_stream_claim(void *db, void *key, size_t key_size, void *reader, size_t count, void *ids, void *delivery, void *see, void *user, void *outcome_out);
int blitzdb_stream_list_groups(void *db, void *key, size_t key_size, void *group, size_t group_size, void *see, void *user, void *count_out);
int blitzdb_stream_list_consumers(void *db, void *key, size_t key_size, void *reader, void *see, void *user, void *count_out);
int blitzdb_stream_list_pending(void *db, void *key, size_t key_size, void *reader, void *span, void *see, void *user, void *count_out);
int blitzdb_stream_set_group(void *db, void *key, size_t key_size, void *group, unsigned int flags);
int blitzdb_stream_remove_group(void *db, void *key, size_t key_size, void *group, size_t group_size);
int blitzdb_stream_create_consumer(void *db, void *key, size_t key_size, void *group, size_t group_size, void *consumer);
int blitzdb_stream_remove_consumer(void *db, void *key, size_t key_size, void *reader, void *outcome_out);
int blitzdb_json_read(void *db, void *key, size_t key_size, void *request, void *see, void *user, void *error_out);
int blitzdb_json_update(void *db, void *key, size_t key_size, void *request, void *see, void *user, void *error_out);
int blitzdb_read_view_open(void *db, void *options, void *view_out);
void blitzdb_read_view_close(void *view);
void *blitzdb_read_view_handle(void *view, unsigned int keyspace);
int blitzdb_read_view_scan(void *view, void *cursor, size_t count, void *fn, void *user);
int blitzdb_read_view_describe(void *view, void *info);
`;

/** Structures as in the headers: `name:kind`. Kinds are u32, i32, u64, i64, f64 and ptr; a size_t is a u64. */
const STRUCTURES = {
  blitzdb_key: 'data:ptr size:u64 keyspace:u32',
  blitzdb_options: `struct_size:u64 flags:u32 durability:u32 sync_interval_ms:u32 eviction:u32
    memory_limit_bytes:u64 background:u32 snapshot_interval_s:u32 snapshot_min_changes:u64 snapshot_log_bytes:u64
    shard_count:u32 reserved:u32 log_segment_bytes:u64 log_buffer_bytes:u64 env:ptr log:ptr log_user:ptr
    log_level:u32 reserved2:u32 error:ptr progress:ptr progress_user:ptr recovery_threads:u32 reserved3:u32
    compact_hash_length:u32 compact_hash_size:u32 compact_set_length:u32 compact_set_size:u32 keyspaces:u32
    reserved4:u32 stem:ptr stem_user:ptr codec:ptr`,
  blitzdb_set_options: `struct_size:u64 condition:u32 durability:u32 ttl_ms:i64 expire_at_ms:i64 keep_ttl:u32
    reserved:u32 expected:ptr expected_size:u64 old_value_out:ptr old_size_out:ptr`,
  blitzdb_scan_options: 'struct_size:u64 pattern:ptr pattern_size:u64 count:u64 flags:u32 reserved:u32',
  blitzdb_section_options: `struct_size:u64 keys:ptr key_count:u64 watches:ptr watch_count:u64 kind:u32 whole:u32`,
  blitzdb_key_info: `struct_size:u64 value_size:u64 memory_bytes:u64 expire_at_ms:i64 use:u32 reserved:u32
    is_compact:u32 is_intset:u32`,
  blitzdb_stats_info: `struct_size:u64 keys:u64 keys_with_expiry:u64 memory_bytes:u64 entry_bytes:u64
    arena_bytes:u64 table_bytes:u64 log_buffer_bytes:u64 writes:u64 expired:u64 evicted:u64 log_position:u64
    written_position:u64 durable_position:u64 log_bytes:u64 syncs:u64 snapshots:u64 changes_since_snapshot:u64
    last_snapshot_ms:i64 last_snapshot_status:i32 snapshot_running:u32 log_enabled:u32 log_status:i32
    recovered_entries:u64 recovered_records:u64 truncated_bytes:u64 snapshot_took_ms:u64 snapshot_entries:u64
    snapshot_entries_total:u64 snapshot_bytes:u64 snapshot_bytes_total:u64 last_snapshot_took_ms:u64
    last_snapshot_bytes:u64 expired_fields:u64 watched_keys:u64 lazy_free_pending:u64 lazy_free_finished:u64`,
  blitzdb_element: 'data:ptr size:u64 value:ptr value_size:u64 score:f64 expire_at_ms:i64',
  blitzdb_packed_element: 'size:u32 value_size:u32 score:f64 expire_at_ms:i64',
  blitzdb_packed_elements: 'db:ptr data:ptr size:u64 room:u64 status:i32',
  blitzdb_outcome: 'added:u64 updated:u64 removed:u64 length:u64',
  blitzdb_range: `struct_size:u64 kind:u32 flags:u32 first:i64 last:i64 min_score:f64 max_score:f64 min:ptr
    min_size:u64 max:ptr max_size:u64 offset:u64 limit:u64`,
  blitzdb_combine_options: `struct_size:u64 kind:u32 type:u32 aggregate:u32 reserved:u32 weights:ptr limit:u64 target:ptr
    work_max:u64 types_out:ptr`,
  blitzdb_stream_id: 'ms:u64 sequence:u64',
  blitzdb_stream_reader: 'group:ptr group_size:u64 consumer:ptr consumer_size:u64',
  blitzdb_stream_group: `name:ptr name_size:u64 last_id_ms:u64 last_id_sequence:u64 entries_read:i64 lag:i64
    consumers:u64 pending:u64`,
  blitzdb_stream_consumer: 'name:ptr name_size:u64 seen_ms:i64 active_ms:i64 pending:u64',
  blitzdb_stream_info: `length:u64 added:u64 groups:u64 first_id_ms:u64 first_id_sequence:u64 last_id_ms:u64
    last_id_sequence:u64 max_removed_id_ms:u64 max_removed_id_sequence:u64`,
  blitzdb_stream_options: `struct_size:u64 flags:u32 step:u32 id_ms:u64 id_sequence:u64 min_id_ms:u64
    min_id_sequence:u64 max_length:u64 limit:u64 step_bytes:u64`,
  blitzdb_stream_span: `struct_size:u64 flags:u32 reserved:u32 min_ms:u64 min_sequence:u64 max_ms:u64 max_sequence:u64
    limit:u64 min_idle_ms:i64`,
  blitzdb_stream_delivery: `struct_size:u64 flags:u32 reserved:u32 limit:u64 after_ms:u64 after_sequence:u64
    start_ms:u64 start_sequence:u64 last_id_ms:u64 last_id_sequence:u64 min_idle_ms:i64 delivered_ms:i64
    deliveries:u64`,
  blitzdb_stream_outcome: 'id_ms:u64 id_sequence:u64 delivered:u64 removed:u64 settled:u64 new_consumers:u64',
  blitzdb_key_range: `struct_size:u64 prefix:ptr prefix_size:u64 low:ptr low_size:u64 high:ptr high_size:u64 after:ptr
    after_size:u64 limit:u64 flags:u32 reserved:u32`,
  blitzdb_bytes: 'data:ptr size:u64',
  blitzdb_field: 'name:ptr kind:u32 format:u32 offset:u32 size:u32 flags:u32 separator:u32 source:ptr',
  blitzdb_index: `struct_size:u64 name:ptr type:u32 flags:u32 prefixes:ptr prefix_count:u64 fields:ptr field_count:u64
    note_data:ptr note_size:u64 weights:ptr language:ptr filter:ptr`,
  blitzdb_datum: 'kind:u32 integer:i64 real:f64 bytes_data:ptr bytes_size:u64',
  blitzdb_filter: `test:u32 flags:u32 field:ptr value_kind:u32 value_integer:i64 value_real:f64 value_bytes_data:ptr
    value_bytes_size:u64 upper_kind:u32 upper_integer:i64 upper_real:f64 upper_bytes_data:ptr upper_bytes_size:u64
    parts:ptr part_count:u64`,
  blitzdb_column: 'field:ptr kind:u32 order:i32',
  blitzdb_query: `struct_size:u64 index:ptr filter:ptr columns:ptr column_count:u64 offset:u64 limit:u64
    near_data:ptr near_size:u64 near_field:ptr nearest:u64 timeout_ms:u32 flags:u32 effort:u64 total_out:ptr
    error:ptr max_memory_bytes:u64 cancel:ptr cancel_user:ptr scorer:u32 breadth:u32 highlight_0_data:ptr
    highlight_0_size:u64 highlight_1_data:ptr highlight_1_size:u64 keys:ptr key_count:u64 declaration:ptr`,
  blitzdb_json_request: `struct_size:u64 operation:u32 flags:u32 path:ptr path_size:u64 count:u64 values:ptr start:i64
    stop:i64 indent:ptr newline:ptr space:ptr`,
  blitzdb_json_error: 'problem:u32 argument:u32 offset:u64 line:u64 column:u64 message:ptr',
  blitzdb_stemmer: 'list:ptr create:ptr stem:ptr length:ptr destroy:ptr',
  blitzdb_bitmap_range: 'struct_size:u64 first:i64 last:i64 flags:u32 reserved:u32',
  blitzdb_bitfield: 'operation:u32 overflow:u32 width:u32 is_signed:u32 offset:u64 value:i64',
  blitzdb_bitfield_result: 'value:i64 overflowed:u32 reserved:u32',
  blitzdb_geo_member: 'data:ptr size:u64 point_longitude:f64 point_latitude:f64 distance:f64 score:f64',
  blitzdb_geo_query: `struct_size:u64 center_longitude:f64 center_latitude:f64 member:ptr member_size:u64 radius:f64
    width:f64 height:f64 unit_m:f64 limit:u64 flags:u32 work_max:u32 math:ptr`,
  blitzdb_restore_options: 'struct_size:u64 replace:u32 reserved:u32 ttl_ms:i64 expire_at_ms:i64',
  blitzdb_lcs_options: 'struct_size:u64 match_size_min:u64 work_max:u64',
  blitzdb_lcs_match: 'first_offset:u64 second_offset:u64 size:u64',
  blitzdb_lcs_result: 'text:ptr size:u64 matches:ptr match_count:u64',
  blitzdb_sort_options: `struct_size:u64 flags:u32 reserved:u32 by:ptr by_size:u64 get:ptr get_count:u64 offset:u64
    limit:u64 target:ptr intset_length_max:u64 key_read:ptr`,
  blitzdb_search_parameter: 'name_data:ptr name_size:u64 value_data:ptr value_size:u64',
  blitzdb_search_options: `struct_size:u64 parameters:ptr parameter_count:u64 dialect:u32 flags:u32 error_offset_out:ptr
    text_fields:ptr text_field_count:u64 conditions:ptr condition_count:u64 declaration:ptr`,
  blitzdb_pop_outcome: 'key_index:u64 removed:u64 length:u64',
  blitzdb_stream_cursor: `key:ptr key_size:u64 start:u32 status:i32 after_ms:u64 after_sequence:u64 count:u64
    new_consumers:u64`,
  blitzdb_stream_read_options: 'struct_size:u64 limit:u64 reader:ptr flags:u32 reserved:u32',
  blitzdb_read_view_options: 'struct_size:u64 flags:u32 reserved:u32 memory_limit:u64',
  blitzdb_read_view_info: 'struct_size:u64 opened_at_ms:i64 log_position:u64 keys:u64 memory_bytes:u64 memory_limit:u64',
};

const SIZES = { u32: 4, i32: 4, u64: 8, i64: 8, f64: 8, ptr: 8 };

/** Offsets and size of a structure, by the rules of C. */
function layoutOf(text) {
  let at = 0;
  const fields = {};
  for (const word of text.trim().split(/\s+/)) {
    const [name, kind] = word.split(':');
    at = Math.ceil(at / SIZES[kind]) * SIZES[kind];
    fields[name] = { at, kind };
    at += SIZES[kind];
  }
  return { fields, size: Math.ceil(at / 8) * 8 };
}

const LAYOUTS = Object.fromEntries(Object.entries(STRUCTURES).map(([name, text]) => [name, layoutOf(text)]));

/** A structure of C in memory that the library may be given. */
class Structure {
  constructor(name, bytes = Buffer.alloc(LAYOUTS[name].size)) {
    this.layout = LAYOUTS[name];
    this.bytes = bytes;
    this.view = new DataView(this.bytes.buffer, this.bytes.byteOffset, this.bytes.length);
    if (this.layout.fields.struct_size) this.set('struct_size', this.layout.size);
  }

  clear() {
    this.bytes.fill(0, 8);
  }

  set(name, value) {
    const field = this.layout.fields[name];
    if (field === undefined) throw new TypeError(`there is no option ${name}`);
    switch (field.kind) {
      case 'u32':
        return this.view.setUint32(field.at, Number(inRange(name, value, 32n)), true);
      case 'i32':
        return this.bytes.writeInt32LE(Number(BigInt(value)), field.at);
      case 'i64':
        return this.view.setBigInt64(field.at, BigInt.asIntN(64, inRange(name, value, 63n)), true);
      case 'f64':
        if (typeof value !== 'number') throw new TypeError(`${name} is a number, not ${typeof value}`);
        return this.view.setFloat64(field.at, value, true);
      default:
        return this.view.setBigUint64(field.at, inRange(name, value, 64n), true);
    }
  }

  get(name) {
    const { at, kind } = this.layout.fields[name];
    if (kind === 'u32') return this.view.getUint32(at, true);
    if (kind === 'i32') return this.view.getInt32(at, true);
    if (kind === 'f64') return this.view.getFloat64(at, true);
    return exact(kind === 'i64' ? this.view.getBigInt64(at, true) : this.view.getBigUint64(at, true));
  }

  /** All fields that say something, as an object. */
  toObject() {
    const names = Object.keys(this.layout.fields).filter((name) => !/^(struct_size|reserved)/.test(name));
    return Object.fromEntries(names.map((name) => [name, this.get(name)]));
  }
}

/** Builds an array of structures from objects. Their bytes are copied to its end, so that they live as long. */
function structures(name, rows) {
  const { fields, size } = LAYOUTS[name];
  const isBytes = (row, field) => row[field] instanceof Uint8Array && fields[field].kind === 'ptr';
  let at = rows.length * size;
  let total = at;
  for (const row of rows) for (const field of Object.keys(row)) if (isBytes(row, field)) total += row[field].length;
  const bytes = Buffer.allocUnsafe(total).fill(0, 0, at);
  const start = address(bytes);
  rows.forEach((row, index) => {
    const one = new Structure(name, bytes.subarray(index * size));
    for (const field of Object.keys(row)) {
      one.set(field, isBytes(row, field) ? start + BigInt(at) : row[field]);
      if (!isBytes(row, field)) continue;
      bytes.set(row[field], at);
      at += row[field].length;
    }
  });
  return bytes;
}

/** Returns the structures of an array, for reading. */
function each(name, bytes, count) {
  return Array.from({ length: count }, (_, index) => new Structure(name, bytes.subarray(index * LAYOUTS[name].size)));
}

/** An integer of so many bits, signed if `bits` is 63; a fraction is refused by BigInt(). */
function inRange(name, value, bits) {
  const number = BigInt(value);
  const low = bits === 63n ? -(1n << 63n) : 0n;
  if (number < low || number >= 1n << bits) throw new RangeError(`${name} is out of range`);
  return number;
}

/** A number if it is exact, otherwise the BigInt. */
function exact(number) {
  const converted = Number(number);
  return Number.isSafeInteger(converted) ? converted : number;
}

/** What the library answered. `code` is the name of the status, such as 'NOT_A_NUMBER'. */
class BlitzError extends Error {
  constructor(code, status, text, detail = '', errno = 0) {
    super(detail === '' ? text : `${text}: ${detail}`);
    this.name = 'BlitzError';
    this.code = code;
    this.status = status;
    this.detail = detail;
    this.errno = errno;
  }
}

/** The bytes of a blitzdb_error: status, errno, text. */
const ERROR_BYTES = 520;

class Library {
  constructor(path) {
    this.path = path;
    let handle;
    try {
      handle = koffi.load(path);
    } catch (error) {
      throw new BlitzError('LIBRARY', 0, `cannot load ${path} (${error.message}); install the library of ` +
        'BlitzDB and run ldconfig, or name the file with the option `library` of open() or the environment variable ' +
        'BLITZDB_LIBRARY');
    }
    this.checkVersion(handle);
    // A worker unloads its libraries before the library closes its open databases, so this one is pinned.
    const dlopen = handle.func('void *dlopen(const char *path, int mode)');
    const kept = dlopen(path, RTLD_LAZY);
    const dlsym = handle.func('void *dlsym(void *library, const char *name)');
    this.packElement = dlsym(kept, 'blitzdb_pack_element');
    this.packStreamEntry = dlsym(kept, 'blitzdb_pack_stream_entry');
    this.packScanEntry = dlsym(kept, 'blitzdb_pack_scan_entry');
    this.packIndex = dlsym(kept, 'blitzdb_pack_index');
    this.packGeoMember = dlsym(kept, 'blitzdb_pack_geo_member');
    this.packStreamRead = dlsym(kept, 'blitzdb_pack_stream_read');
    this.packListIndex = dlsym(kept, 'blitzdb_pack_list_index');
    this.packStreamGroup = dlsym(kept, 'blitzdb_pack_stream_group');
    this.packStreamConsumer = dlsym(kept, 'blitzdb_pack_stream_consumer');
    this.packStreamPending = dlsym(kept, 'blitzdb_pack_stream_pending');
    this.packReadViewEntry = dlsym(kept, 'blitzdb_pack_read_view_entry');
    this.packJsonValue = dlsym(kept, 'blitzdb_pack_json_value');
    this.packRow = dlsym(kept, 'blitzdb_pack_row');
    for (const prototype of PROTOTYPES.trim().split('\n'))
      this[/blitzdb_(\w+)\(/.exec(prototype)[1]] = handle.func(prototype.replace(/;$/, ''));
    // Found through the library, which needs the C library itself.
    this.memcpy = handle.func('void *memcpy(void *to, void *from, size_t size)');
    this.stem = dlsym(kept, 'blitzdb_stemmer_stem');
    this.stemmer = this.findStemmer(handle, dlopen, dlsym);
  }

  /** Returns a blitzdb_stemmer, or null without libstemmer. It is never freed, because a worker's databases outlive its memory. */
  findStemmer(handle, dlopen, dlsym) {
    const found = STEMMER_NAMES.reduce((earlier, name) => earlier ?? dlopen(name, RTLD_LAZY), null);
    if (found === null) return null;
    const members = Object.entries(STEMMER_SYMBOLS).map(([member, symbol]) => [member, dlsym(found, `sb_stemmer_${symbol}`)]);
    const bytes = structures('blitzdb_stemmer', [Object.fromEntries(members)]);
    const memory = handle.func('void *malloc(size_t size)')(bytes.length);
    return memory && this.memcpy(memory, bytes, bytes.length);
  }

  checkVersion(handle) {
    let number;
    try {
      number = handle.func('uint32_t blitzdb_version_number(void)')();
    } catch {
      throw new BlitzError('LIBRARY', 0, `${this.path} is not the BlitzDB library`);
    }
    const [major, minor, patch = 0] = Library.VERSION.split('.').map(Number);
    if (number < major * 1000000 + minor * 1000 + patch)
      throw new BlitzError('LIBRARY', 0, `${this.path} is version ${Math.floor(number / 1000000)}.` +
        `${Math.floor(number / 1000) % 1000}.${number % 1000} of BlitzDB, and this binding is made for ${Library.VERSION} ` +
        'or later; install that, or take the binding that came with the library');
  }

  /** Returns the error for a status, with the details of a blitzdb_error or of blitzdb_handle_error(). */
  error(status, detail, reason) {
    const end = detail === undefined ? 0 : detail.indexOf(0, 8);
    const text = detail === undefined ? '' : detail.toString('utf8', 8, end);
    const errno = detail === undefined ? 0 : detail.readInt32LE(4);
    const what = status === INVALID ? INVALID_TEXT : this.status_text(status);
    return new BlitzError(this.status_name(status), status, what, reason ?? text, errno);
  }
}

Library.VERSION = VERSION;

const loaded = new Map();

/** The library of this path, or the one that is found without; loaded once. */
function load(path) {
  const chosen = path ?? process.env.BLITZDB_LIBRARY ?? NAME;
  if (!loaded.has(chosen)) loaded.set(chosen, new Library(chosen));
  return loaded.get(chosen);
}

module.exports = {
  BlitzError, ERROR_BYTES, LAYOUTS, Library, PROTOTYPES, Structure, address, each, exact, inRange, load, structures,
};

/** Where a Buffer is in memory; it must live as long as the address is used. */
function address(buffer) {
  return buffer.length === 0 ? 0n : koffi.address(buffer);
}
