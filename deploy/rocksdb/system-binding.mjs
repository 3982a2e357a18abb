/**
 * Compiles the binding of the `rocksdb` package against an installed RocksDB 9.10, as the image does with Debian's `librocksdb`.
 *
 * A data directory must move freely between this module and the package's own RocksDB 6.17, and `src/storage/engine` reads the files
 * without either. So every option that affects files or recovery keeps its value of 6.17. src/storage/README.md lists the
 * differences that remain.
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { replaceOnce, withChecksums } from './iterator-checksums.mjs'

const packages = fileURLToPath(new URL('../../node_modules', import.meta.url))

const databaseOptions = {
  // A copy of a database must get an IDENTITY of its own.
  write_dbid_to_manifest: false,
  // A MANIFEST of 6.17 has no such IDs, and no reader of ours could explain a mismatch.
  verify_sst_unique_id_in_manifest: false,
  // Nothing reads the OPTIONS file, so a nearly full disk must still open.
  fail_if_options_file_error: false,
  // The package's build never preallocates, and the checks of free space do not expect it.
  allow_fallocate: false,
  // Each change between the two engines would otherwise move the tables to other levels.
  level_compaction_dynamic_level_bytes: false,
  // The blocks decide when a write buffer counts as full, and so the size of each table. 9.10 would cap them at 1 MiB.
  arena_block_size: 'writeBufferSize / 8',
  // After a read has released a snapshot, 9.10 would rewrite each table of the last level once. 6.17 rewrites only those with deletions.
  bottommost_file_compaction_delay: 'UINT32_MAX',
}
const tableOptions = { format_version: 4, checksum: 'rocksdb::kCRC32c', optimize_filters_for_memory: false }

const append = (find, ...lines) => ({ find, put: [find, ...lines].join('\n') })
const assign = (object, values) => Object.entries(values).map(([name, value]) => `${object}.${name} = ${value};`)

const edits = [
  append(
    '#include <rocksdb/table.h>',
    '#include <rocksdb/version.h>',
    'static_assert(ROCKSDB_MAJOR == 9 && ROCKSDB_MINOR == 10, "compare the defaults of this RocksDB with those of 6.17, in deploy/rocksdb/system-binding.mjs");',
  ),
  append('options_.paranoid_checks = false;', ...assign('options_', databaseOptions)),
  append('rocksdb::BlockBasedTableOptions tableOptions;', ...assign('tableOptions', tableOptions)),
  // An iterator sees a fixed state in any case. With a snapshot, merges would keep the rows that are deleted during a long scan, and
  // the delay above would then keep them until the next compaction of their range.
  { find: 'options_->snapshot = database->NewSnapshot();', put: '' },
  append('rocksdb::CompactRangeOptions options;', ...assign('options', { exclusive_manual_compaction: true })),
  // Rewrites the tables that 6.17 would rewrite by itself: those that still have deletions after a compaction of their range.
  {
    find: 'db_->CompactRange(options, start, end);',
    put: `if (!db_->CompactRange(options, start, end).ok()) return;
      std::vector<rocksdb::LiveFileMetaData> tables;
      db_->GetLiveFilesMetaData(&tables);
      options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
      for (const auto& table : tables) {
        const rocksdb::Slice first(table.smallestkey), last(table.largestkey);
        if (table.level == 0 || table.num_deletions <= 1 || first.compare(*end) > 0 || last.compare(*start) < 0) continue;
        if (!db_->CompactRange(options, &first, &last).ok()) return;
      }`,
  },
  append(
    'NAPI_INIT() {',
    'napi_value version;',
    'napi_create_string_utf8(env, rocksdb::GetRocksVersionAsString().c_str(), NAPI_AUTO_LENGTH, &version);',
    'napi_set_named_property(env, exports, "version", version);',
  ),
]

const [destination, ...flags] = process.argv.slice(2)
if (destination === undefined) {
  console.error('usage: node deploy/rocksdb/system-binding.mjs FILE.node [COMPILER FLAG]...   (CXX names the compiler)')
  process.exit(2)
}
const original = withChecksums(readFileSync(`${packages}/rocksdb/binding.cc`))
const source = edits.reduce((bytes, { find, put }) => replaceOnce(bytes, find, put), original)
mkdirSync(dirname(destination), { recursive: true })
const includes = [`-I${packages}/napi-macros`, `-I${resolve(process.execPath, '../../include/node')}`]
// Node.js exports symbols of the C++ library, which must not replace this module's.
const linking = ['-shared', '-fPIC', '-fvisibility=hidden', '-Wl,-Bsymbolic', '-s', '-lrocksdb']
execFileSync(
  process.env.CXX || 'g++',
  ['-O2', '-std=gnu++23', ...includes, '-xc++', '-', ...flags, ...linking, '-o', destination],
  { input: source, stdio: ['pipe', 2, 2] },
)
