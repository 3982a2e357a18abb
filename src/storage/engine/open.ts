/** Opens the configured storage engine. */
import type { Files } from '../../platform/io/files.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import type { Engine } from './engine.ts'
import { dumpName } from './memory/dump.ts'
import { openMemory } from './memory/memory.ts'
import { findDatabaseFile } from './rocksdb/files/directory.ts'
import type { RocksDbTuning } from './rocksdb/rocksdb.ts'

export type EngineKind = 'rocksdb' | 'memory'

export interface EngineOptions {
  readonly kind: EngineKind
  /** Used only by the engine. Created if missing. */
  readonly directory: string
  /** Used only by the memory engine. RocksDB always uses the real file system. */
  readonly files?: Files
  /** The memory limit of the process. A low one shrinks RocksDB's buffers. */
  readonly memoryBytes?: number | undefined
  readonly rocksdb?: Partial<RocksDbTuning>
}

/** @throws StorageError with the cause and the remedy */
export async function openEngine(options: EngineOptions): Promise<Engine> {
  const { kind, directory, files = realFiles, memoryBytes, rocksdb } = options
  if (kind === 'memory') return openMemory(directory, files)
  // Import lazily, so that the memory engine works even where the native module cannot be loaded.
  const { openRocksDb } = await import('./rocksdb/rocksdb.ts')
  return openRocksDb(directory, { ...rocksdb, memoryBytes })
}

/** Detects which engine's state a directory holds. Undefined if it holds none, or a database that was never opened. */
export async function detectEngineKind(directory: string, files: Files = realFiles): Promise<EngineKind | undefined> {
  if ((await files.stat(directory)) === undefined) return undefined
  const names = await files.list(directory)
  // A dump takes precedence. Any RocksDB files next to it are empty leftovers from opening the directory with the wrong
  // engine.
  if (names.includes(dumpName)) return 'memory'
  return findDatabaseFile(names) === undefined ? undefined : 'rocksdb'
}
