/** The options for opening a member's storage, shared by the member and the code that prepares its data directory. */

import type { FastPathLimits } from '../../consensus/raft/fast/options.ts'
import type { Clock } from '../../platform/io/clock.ts'
import type { Entropy } from '../../platform/io/entropy.ts'
import type { Files } from '../../platform/io/files.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import type { MemberResources } from '../../protocols/api/calls/member-resources.ts'
import { openEngine } from '../../storage/engine/open.ts'
import type { WalOptions } from '../../storage/wal/wal.ts'
import type { DataDirectory } from './directory/data-directory.ts'
import type { MemberConfig } from './member-config.ts'
import type { MemberObserver } from './observer.ts'
import { compactionPace } from './space/compaction-pace.ts'
import { MemoryBudget, noMemoryLimits } from './space/memory-budget.ts'

/**
 * How long a small batch of applied rows waits for more before it is written to the engine. Until then the rows are
 * read from memory, and a restart finds them in the Raft log. Each write has a fixed cost that matters under a light load.
 */
const engineWritePauseMs = 500

/**
 * At a revision that was just compacted, etcd's HashKV returns the hash from before the compaction. Matching that requires
 * reading the whole store before each compaction, which takes about 15 ms for a store of this size. A larger store hashes
 * the rows that remain, and reports the new compact revision, so nothing compares the two kinds of hash.
 */
const smallStoreBytes = 4 * 1024 * 1024

/** A member's storage and Raft settings. */
export interface StorageConfig {
  readonly storageEngine: 'rocksdb' | 'memory'
  readonly writeBehindBytes: number
  readonly compactionBatchLimit: number
  readonly compactionSleepMs: number
  readonly snapshotCount: number
  readonly snapshotCatchupEntries: number
  /** Replaces the budget of `LogRetention`, for tests. */
  readonly retainedLogBytes?: number | undefined
  readonly preVote: boolean
  /** Undefined if the fast path is disabled. */
  readonly fastPath?: (FastPathLimits & { readonly minRoundTripMs?: number }) | undefined
  readonly unsafeNoFsync: boolean
}

export interface StartOptions {
  readonly config: MemberConfig & StorageConfig
  readonly directory: DataDirectory
  readonly clock: Clock
  readonly entropy: Entropy
  readonly files: Files
  readonly logger: Logger
  readonly resources: MemberResources
  readonly observe?: MemberObserver | undefined
  /** Set only with `--enable-c-raft`. Only `openMember` calls it. */
  readonly openRegions?: unknown
  readonly onFsync: (seconds: number) => void
  readonly onWalWrite: (bytes: number, entries: number, seconds: number) => void
  /** Called on a bug or corruption that requires the member to stop. */
  readonly onFatal: (error: unknown) => void
}

interface MachineSettings {
  readonly config: MemberConfig & StorageConfig
  readonly clock: Clock
  readonly observe?: Pick<MemberObserver, 'onWork'> | undefined
}

export function createMemoryBudget({ readMemoryLimits, valueCacheBytes }: MemberConfig): MemoryBudget {
  return new MemoryBudget(readMemoryLimits?.() ?? noMemoryLimits, valueCacheBytes)
}

export function stateMachineOptions(
  { config, clock, observe }: MachineSettings,
  { scheduler }: MemberResources,
  memoryBudget = createMemoryBudget(config),
) {
  const { valueCacheBytes, watcherBytesMax } = memoryBudget
  return {
    watcherBytesMax,
    watchRoundBytesMax: () => memoryBudget.boundOf('watchRounds'),
    store: {
      scheduler,
      valueCacheBytes,
      hashedCompactionBytes: config.compactHashCheckMs > 0 ? Number.POSITIVE_INFINITY : smallStoreBytes,
      yieldToLoop: () => new Promise<void>((resolve) => setImmediate(resolve)),
      compaction: compactionPace(clock, {
        batchRows: config.compactionBatchLimit,
        pauseMs: config.compactionSleepMs,
        observe,
      }),
    },
    writeBehindBytes: () => memoryBudget.boundOf('writeBehind', config.writeBehindBytes),
    watchFragmentBytes: config.maxRequestBytes + 512 * 1024,
    nowMs: () => clock.monotonicMs(),
    scheduleWrite: (go: () => void) => clock.setTimer(engineWritePauseMs, go),
  }
}

/** Opens an engine of the configured kind in a subdirectory of the data directory. */
export function openStateEngine({ config, files }: Pick<StartOptions, 'config' | 'files'>, directory: string) {
  const memoryBytes = config.readMemoryLimits?.().processBytes
  return openEngine({ kind: config.storageEngine, directory, files, memoryBytes })
}

export function walOptions(options: StartOptions): WalOptions {
  return {
    files: options.files,
    clock: options.clock,
    directory: options.directory.wal,
    unsafeNoFsync: options.config.unsafeNoFsync,
    // Older releases reject a WAL with the fast path marker, so it is also set for region members. Such a release would
    // run the member as a plain voter, which could form a second quorum.
    fastPath: options.config.fastPath !== undefined || options.openRegions !== undefined,
    onFsync: options.onFsync,
    onWrite: options.onWalWrite,
  }
}
