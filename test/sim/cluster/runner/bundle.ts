/**
 * Bundles the worker into one file and patches the sources while doing so. The product therefore needs no switches for
 * the simulation or for mutants, and edits do not disturb a long search.
 */
import { readFileSync } from 'node:fs'
import { relative, sep } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { build, type PluginBuild } from 'esbuild'
import { type Patch, patchedSources, root } from '../../../support/patch.ts'

/**
 * Reduced constants, by file. A run has only hundreds of rows, but should still cross pages, work in slices, start from
 * index checkpoints and reach tasks that normally run every five minutes.
 */
const smallSizes = {
  'protocols/api/responses/client-read.ts': { responseChunkBytes: 500, inlineResponseBytesMax: 1_000 },
  'resources/memory-pool.ts': { tinyBytes: 300, smallBytes: 600, lightClientBytes: 1_200 },
  'protocols/api/services/watch.ts': { resumeBytes: 1_000 },
  'resources/work-scheduler.ts': { KiB: 16 },
  'state/lease/expiry.ts': { checkpointLeftMs: 500, shortenedMinMs: 200 },
  'state/mvcc/types/change.ts': {
    changesPerYield: 3,
    messageChangesMax: 12,
    messageBytesMax: 4_000,
    largeChanges: 12,
    largeBytes: 4_000,
  },
  'state/mvcc/watch/event-plan.ts': { batchEventsMax: 5 },
  'state/mvcc/watch/change-reader.ts': { loadRows: 4 },
  'state/mvcc/watch/watch-hub.ts': { directWatchersMax: 1 },
  'state/mvcc/write/compaction.ts': { sliceKeys: 8, sliceRows: 8 },
  'state/mvcc/checkpoint/index-checkpointer.ts': { rowsMin: 50, retryRows: 10, stepRevisionsMin: 16 },
  'state/mvcc/checkpoint/index-checkpoint.ts': { blockBytes: 200 },
  'state/mvcc/index/slot-page.ts': { pageBits: 5 },
  'state/mvcc/index/key-tree.ts': { leafSlots: 8 },
  'state/mvcc/read/range.ts': { maxSyncSortKeys: 4 },
  'state/mvcc/read/range-stream.ts': { firstKeys: 2, chunkBytes: 2_000 },
  'state/mvcc/write/result-lists.ts': { inlineBytesMax: 600 },
  'state/mvcc/state/state.ts': { loadRows: 8 },
  'server/member/bulk/state-copies.ts': { stateBytesMin: 4_000 },
  'server/member/transfer/file-stream.ts': { chunkBytes: 4_096, bytesPerSync: 10_000 },
  'server/member/supervisor/disk-recovery.ts': { chunkBytes: 64 },
  'server/member/leases/deadline-transfer.ts': { leasesPerMessage: 2 },
  'server/member/leases/lessor.ts': { inheritBatchSize: 3, checkpointMs: 1_500 },
  'server/member/loop/group-commit.ts': { groupCommitBytes: 2_000 },
  'server/member/loop/write-admission.ts': { KiB: 8 },
  'server/member/loop/write-window.ts': { bytesMin: 4_096 },
  'server/member/repair/repair.ts': { maxRetryMs: 5_000 },
  'server/member/state/state-machine.ts': { sliceEntries: 8 },
  'server/member/space/auto-compactor.ts': { revisionCheckMs: 4_000 },
  'storage/engine/checkpoint-file.ts': { readBytes: 2_048 },
  'storage/engine/memory/memory.ts': { maxChunkEntries: 40 },
  'storage/wal/wal.ts': { firstBufferBytes: 1_024 },
}

/** All differences from the product that apply to every run, apart from `platform/runtime.ts`. */
const seams: readonly Patch[] = [
  {
    file: 'src/storage/engine/open.ts',
    find: "await import('./rocksdb/rocksdb.ts')",
    put: '{ openRocksDb: () => simulatedEngines().open(directory, files) }',
  },
  {
    file: 'src/platform/io/dns/lookup.ts',
    find: 'new CachingResolver(nameService, realClock)',
    put: 'new Proxy({}, { get: (_, method) => (...args) => simulatedResolver()[method](...args) })',
  },
  // The limit is kept per operating system process, which all simulated members share.
  { file: 'src/consensus/peer/peer-server.ts', find: 'connectionLimits.peer.applyTo(server, log)', put: '' },
  // Node.js measures this timeout in real time, so a run on a busy machine would not follow its seed.
  { file: 'src/consensus/peer/peer-server.ts', find: 'headersTimeout: headersTimeoutMs', put: 'headersTimeout: 0' },
  { file: 'src/server/member/state/state-machine.ts', find: 'options.watchFragmentBytes', put: '500' },
  // One run damages a state more often than a failing disk does in a day.
  {
    file: 'src/server/member/repair/status.ts',
    find: 'const repairsPerDayMax = ',
    put: 'const repairsPerDayMax = 100 // ',
  },
  // Lets `checks/queues.ts` make this queue smaller than the largest request.
  { file: 'src/server/member/limits.ts', find: 'queuedAppendBytes(limits.inflightBytes, maxRequestBytes)', put: '0' },
  {
    file: 'src/server/member/raft-config.ts',
    find: 'maxSizePerMessage: 1024 * 1024',
    put: 'maxSizePerMessage: Math.min(1024 * 1024, limits.inflightBytes.bound)',
  },
  ...Object.entries(smallSizes).flatMap(([file, sizes]) =>
    Object.entries(sizes).map(([name, size]) => ({
      file: `src/${file}`,
      find: `const ${name} = `,
      put: `const ${name} = ${size} // `,
    })),
  ),
]

/**
 * Node.js modules that `platform/runtime.ts` does not redirect, each with the sources that may import it. Simulated time
 * does not wait for real timers or DNS queries, so any other importer would appear to hang.
 */
const unsimulatedModules = [
  // The simulation replaces the resolver that is built on these files.
  { module: /^node:dns/, importers: 'src/platform/io/dns/' },
  // Simulated time is frozen during calls to RocksDB.
  { module: /^node:timers/, importers: 'src/storage/engine/rocksdb/' },
]

function rejectUnsimulatedImports(plugin: PluginBuild): void {
  for (const { module, importers } of unsimulatedModules) {
    plugin.onResolve({ filter: module }, ({ path, importer }) => {
      const file = relative(root, importer).replaceAll(sep, '/')
      if (!file.startsWith('src/') || file.startsWith(importers)) return undefined
      const text = `${file} imports ${path}, which is not simulated: use the clock or the resolver of src/platform/io`
      return { errors: [{ text }] }
    })
  }
}

/** @throws Error if a patch does not apply, or if a source imports real timers or real DNS */
export async function bundleWorker(entry: URL, outfile: string, patches: readonly Patch[]): Promise<void> {
  const sources = patchedSources([...seams, ...patches])
  const setup = (plugin: PluginBuild): void =>
    plugin.onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const text = sources.get(path) ?? readFileSync(path, 'utf8')
      sources.delete(path)
      return { loader: 'ts', contents: text.replaceAll('import.meta.url', JSON.stringify(pathToFileURL(path))) }
    })
  await build({
    entryPoints: [fileURLToPath(entry)],
    outfile,
    bundle: true,
    packages: 'external',
    platform: 'node',
    format: 'esm',
    target: 'node26',
    sourcemap: true,
    sourcesContent: false,
    plugins: [
      { name: 'patches', setup },
      { name: 'unsimulated imports', setup: rejectUnsimulatedImports },
    ],
  })
  if (sources.size > 0) throw new Error(`patched, but no part of a member: ${[...sources.keys()].join(', ')}`)
}
