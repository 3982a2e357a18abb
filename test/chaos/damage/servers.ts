/** What the damage sweep does differently for Keelson and etcd. */
import assert from 'node:assert/strict'
import { readdir } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { ScrubberService, type ScrubStatus } from '../../../src/generated/keelson/scrub.ts'
import { realFiles } from '../../../src/platform/io/real-files.ts'
import { readLog } from '../../../src/storage/wal/reader.ts'
import { methods, type TestClient } from '../../support/client.ts'
import { type ClusterMember, type ClusterOptions, startCluster, type TestCluster } from '../../support/cluster.ts'
import { type EtcdCluster, type EtcdMember, startEtcdCluster } from '../../support/etcd-cluster.ts'
import { copyWithSmallSegments } from '../../support/small-segments.ts'

export type Member = ClusterMember | EtcdMember

export interface Server {
  startCluster(options?: Pick<ClusterOptions, 'args'>): Promise<TestCluster | EtcdCluster>
  /** Runs the server's periodic check of its files now. Rejects unless the files are intact. */
  scrub(client: TestClient, onProgress: (progress: ScrubStatus) => void): Promise<void>
  /** The log segments that a stopped, intact member cannot do without, relative to its data directory. */
  neededLog(member: Member): Promise<string[]>
}

export interface KeelsonServer extends Server {
  startCluster(options?: ClusterOptions): Promise<TestCluster>
}

/** The log is truncated often, and keeps a few segments that the state already covers. */
const args = ['--election-timeout=500', '--snapshot-count=60', '--snapshot-catchup-entries=30']

export const etcd: Server = {
  startCluster: async () => {
    const cluster = await startEtcdCluster({ args: [...args, '--feature-gates=InitialCorruptCheck=true'] })
    // A damaged length field must not exhaust the machine's memory.
    for (const member of cluster.members) member.wrapper = ['prlimit', `--data=${2 ** 31}`]
    return cluster
  },
  // etcd has no check of its files.
  scrub: () => Promise.resolve(),
  // A cluster's trials do not fill etcd's first segment.
  neededLog: async ({ dataDir }) =>
    (await readdir(dataDir, { recursive: true })).filter((name) => name.endsWith('.wal')),
}

/** @param directory receives a copy of the build, and belongs to the caller */
export async function prepareKeelson(directory: string): Promise<KeelsonServer> {
  const program = await copyWithSmallSegments(directory)
  const env = { NODE_COMPILE_CACHE: join(directory, 'compiled') }
  return {
    startCluster: (options) => startCluster({ ...options, program, env, args: [...args, ...(options?.args ?? [])] }),
    scrub: async (client, onProgress) => {
      const { scrub } = ScrubberService.methods
      let progress = await client.call(scrub, { start: true })
      for (onProgress(progress); progress.running; onProgress(progress)) progress = await client.call(scrub, {})
      const problems = [...progress.damage, ...(await client.call(methods.status, {})).errors]
      assert.ok(progress.complete && problems.length === 0, `the scrub reports: ${problems} ${progress.error}`)
    },
    neededLog: async ({ dataDir }) => {
      const { segments, state } = await readLog(realFiles, join(dataDir, 'member/wal'))
      // A member starts from the last snapshot marker. With no entry after it, the index -1 selects the last segment.
      const first = segments.findIndex(({ highestIndex }) => highestIndex > state.snapshot.index)
      return segments.slice(first).map(({ path }) => relative(dataDir, path))
    },
  }
}
