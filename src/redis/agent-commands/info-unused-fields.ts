// The fields of INFO that describe parts of Redis which the agent lacks, such as its allocator, forks and RDB files.
// Clients read them without a check, so each has Redis's value for a part that is not in use.

type Fields = Readonly<Record<string, string | number>>;

function all(value: string | number, names: string): Fields {
  return Object.fromEntries(names.split(/\s+/).map((name) => [name, value]));
}

export const UNUSED_FIELDS: Readonly<Record<string, Fields>> = {
  Server: {
    ...all(0, "redis_git_dirty redis_build_id hz configured_hz clients_hz io_threads_active"),
    ...all("libuv", "monotonic_clock multiplexing_api"),
    redis_git_sha1: "00000000",
    arch_bits: 64,
    atomicvar_api: "none",
    gcc_version: "0.0.0",
    process_supervised: "no",
    ...all("", "config_file availability_zone"),
    valkey_release_stage: "ga",
  },
  Clients: {
    ...all(0, "cluster_connections paused_timeout_milliseconds"),
    ...all("none", "paused_reason paused_actions"),
  },
  Memory: {
    ...all(
      0,
      `used_memory_startup allocator_allocated allocator_active allocator_resident
      number_of_functions number_of_libraries used_memory_vm_functions
      used_memory_functions allocator_frag_bytes allocator_rss_bytes rss_overhead_bytes mem_not_counted_for_evict
      mem_replication_backlog mem_total_replication_buffers mem_clients_slaves mem_cluster_links mem_aof_buffer
      active_defrag_running lazyfreed_objects allocator_muzzy mem_replicas_repl_buffer
      mem_cluster_slot_import mem_cluster_slot_export mem_overhead_db_hashtable_rehashing`,
    ),
    ...all("1.00", "allocator_frag_ratio allocator_rss_ratio rss_overhead_ratio"),
    mem_allocator: "libc",
  },
  Persistence: {
    ...all(
      0,
      `loading async_loading current_cow_peak current_cow_size current_cow_size_age current_fork_perc
      current_save_keys_processed current_save_keys_total rdb_changes_since_last_save rdb_bgsave_in_progress
      rdb_last_save_time rdb_saves rdb_last_cow_size rdb_last_load_keys_expired rdb_last_load_keys_loaded
      aof_rewrite_in_progress aof_rewrite_scheduled aof_rewrites aof_rewrites_consecutive_failures aof_last_cow_size
      module_fork_in_progress module_fork_last_cow_size slot_migration_fork_in_progress`,
    ),
    ...all(
      -1,
      `rdb_last_bgsave_time_sec rdb_current_bgsave_time_sec aof_last_rewrite_time_sec
      aof_current_rewrite_time_sec`,
    ),
    rdb_last_bgsave_status: "ok",
  },
  Stats: all(
    0,
    `total_net_repl_input_bytes total_net_repl_output_bytes instantaneous_input_repl_kbps
    instantaneous_output_repl_kbps sync_full sync_partial_ok sync_partial_err expired_stale_perc
    expired_time_cap_reached_count expire_cycle_cpu_milliseconds total_eviction_exceeded_time
    current_eviction_exceeded_time latest_fork_usec total_forks migrate_cached_sockets slave_expires_tracked_keys
    active_defrag_hits active_defrag_misses active_defrag_key_hits active_defrag_key_misses total_active_defrag_time
    current_active_defrag_time tracking_total_keys tracking_total_items tracking_total_prefixes
    unexpected_error_replies dump_payload_sanitizations io_threaded_reads_processed io_threaded_writes_processed
    reply_buffer_shrinks reply_buffer_expands total_net_cluster_slot_import_bytes total_net_cluster_slot_export_bytes
    expired_keys_with_volatile_items_stale_perc io_threaded_freed_objects io_threaded_accept_processed
    io_threaded_poll_processed io_threaded_total_prefetch_batches io_threaded_total_prefetch_entries
    acl_access_denied_cmd acl_access_denied_key acl_access_denied_channel acl_access_denied_tls_cert
    acl_access_denied_db`,
  ),
  Replication: {
    ...all(
      0,
      `master_repl_offset repl_backlog_active repl_backlog_size repl_backlog_first_byte_offset
      repl_backlog_histlen replicas_waiting_psync`,
    ),
    ...all("0".repeat(40), "master_replid master_replid2"),
    master_failover_state: "no-failover",
    second_repl_offset: -1,
  },
  CPU: all("0.000000", "used_cpu_sys_children used_cpu_user_children"),
};
