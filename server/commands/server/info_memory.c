/**
 * @file
 * @brief The section Memory of INFO.
 */

#include "base/decimal.h"
#include "commands/server/info_commands.h"
#include "commands/server/memory_report.h"
#include "scripting/scripts.h"
#include "session/shared/shared.h"

/** Adds a size twice: in bytes under `name`, and in a human-readable unit under `human_name`. */
static void put_size_as(struct bzs_reply *text, const char *name, const char *human_name, uint64_t size) {
    static const char units[] = "BKMGTPE";
    double scaled = (double)size;
    size_t unit = 0;
    while (scaled >= 1024 && unit + 2 < sizeof(units)) {
        scaled /= 1024;
        unit++;
    }
    bzs_info_put_number(text, name, size);
    if (unit == 0)
        bzs_info_put(text, "%s:%uB\r\n", human_name, (unsigned)size);
    else
        bzs_info_put_fraction(text, human_name, scaled, units[unit]);
}

/** Adds how much larger one amount is than the other, as a ratio and in bytes. */
static void put_growth_as(struct bzs_reply *text, const char *ratio_name, const char *bytes_name,
                          uint64_t larger, uint64_t smaller) {
    char digits[BZS_DECIMAL_SIZE];
    size_t size = bzs_format_integer((int64_t)larger - (int64_t)smaller, digits);
    bzs_info_put_fraction(text, ratio_name, bzs_ratio(larger, smaller), 0);
    bzs_info_put_field(text, bytes_name, (struct bzs_slice){digits, size});
}

/* These macros derive the names of both fields from `name`, which must be a string literal. */
#define PUT_SIZE(text, name, size) put_size_as(text, name, name "_human", size)
#define PUT_GROWTH(text, name, larger, smaller)                                                              \
    put_growth_as(text, name "_ratio", name "_bytes", larger, smaller)

/**
 * Writes the memory of scripts. Functions run in the same interpreters, so they are not counted separately.
 */
static void put_scripts(struct bzs_reply *text, struct bzs_script_stats scripts) {
    PUT_SIZE(text, "used_memory_lua", scripts.interpreter_bytes);
    PUT_SIZE(text, "used_memory_vm_total", scripts.interpreter_bytes);
    bzs_info_put_number(text, "used_memory_vm_eval", scripts.interpreter_bytes);
    bzs_info_put_number(text, "used_memory_vm_functions", 0);
    PUT_SIZE(text, "used_memory_scripts", scripts.cache_bytes);
    bzs_info_put_number(text, "used_memory_scripts_eval", scripts.cache_bytes);
    bzs_info_put_number(text, "number_of_cached_scripts", scripts.cached);
}

/**
 * Writes the fields of mechanisms that do not exist here, such as Redis's replication backlog, its cluster
 * bus and background defragmentation. A hash table grows bucket by bucket, so there is no second table for
 * rehashing.
 */
static void put_absent(struct bzs_reply *text) {
    static const char *const numbers[] = {
        "used_memory_functions",
        "mem_not_counted_for_evict",
        "mem_replication_backlog",
        "mem_clients_slaves",
        "mem_total_replication_buffers",
        "mem_cluster_links",
        "active_defrag_running",
        "allocator_muzzy",
        "mem_overhead_db_hashtable_rehashing",
    };
    for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
        bzs_info_put_number(text, numbers[i], 0);
}

static void put_compression(struct bzs_reply *text, const struct bzs_memory_report *report) {
    bzs_info_put_number(text, "blitzdb_compressed_values", report->compression.values);
    bzs_info_put_number(text, "blitzdb_compressed_bytes", report->compression.compressed_bytes);
    bzs_info_put_number(text, "blitzdb_compression_saved_bytes", report->saved);
    bzs_info_put_number(text, "blitzdb_compression_dictionaries", report->compression.dictionaries);
    bzs_info_put_number(text, "blitzdb_compression_running", report->compression.is_busy);
}

void bzs_info_put_memory(struct bzs_server *server, const struct bzs_memory_report *report,
                         struct bzs_reply *text) {
    char policy[BZS_CONFIG_VALUE_SIZE];
    PUT_SIZE(text, "used_memory", report->used);
    PUT_SIZE(text, "used_memory_rss", report->resident);
    PUT_SIZE(text, "used_memory_peak", report->peak);
    bzs_info_put_fraction(text, "used_memory_peak_perc", 100 * bzs_ratio(report->used, report->peak), '%');
    bzs_info_put_number(text, "used_memory_overhead", report->overhead);
    bzs_info_put_number(text, "used_memory_startup", 0);
    bzs_info_put_number(text, "used_memory_dataset", report->dataset);
    bzs_info_put_fraction(text, "used_memory_dataset_perc", 100 * bzs_ratio(report->dataset, report->used),
                          '%');
    bzs_info_put_number(text, "allocator_allocated", report->dataset);
    bzs_info_put_number(text, "allocator_active", report->active);
    bzs_info_put_number(text, "allocator_resident", report->resident);
    PUT_SIZE(text, "total_system_memory", report->system);
    PUT_SIZE(text, "maxmemory", (uint64_t)server->config->memory_limit);
    bzs_info_put(text, "maxmemory_policy:%s\r\n",
                 bzs_config_value_of(server->config, "maxmemory-policy", policy, sizeof(policy)));
    PUT_GROWTH(text, "allocator_frag", report->active, report->dataset);
    PUT_GROWTH(text, "allocator_rss", report->resident, report->active);
    PUT_GROWTH(text, "rss_overhead", report->resident, report->used);
    PUT_GROWTH(text, "mem_fragmentation", report->resident, report->used);
    bzs_info_put_number(text, "blitzdb_table_bytes", report->tables);
    put_compression(text, report);
    bzs_info_put_number(text, "mem_clients_normal", report->clients.memory);
    bzs_info_put_number(text, "mem_aof_buffer", report->log_buffer);
    bzs_info_put(text, "mem_allocator:blitzdb\r\n");
    put_scripts(text, bzs_scripts_stats(server));
    put_absent(text);
}
