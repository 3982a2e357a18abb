/** Clients that write many times a store's quota, without retries, while its current values stay the same size. */
import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import type { Archiver } from '../../src/operations/archive/archiver.ts'
import { createLoggerTo } from '../../src/platform/telemetry/log.ts'
import { methods, type TestClient } from './client.ts'
import type { TestCluster } from './cluster.ts'
import { pollUntil } from './eventually.ts'

export interface RewriteLoad {
  /** The number of keys that exist. */
  readonly keys: number
  readonly valueBytes: number
  readonly keysPerWrite?: number
  /** Each write creates new keys and deletes the oldest, instead of overwriting. */
  readonly isQueue?: boolean
  /** Writes in flight. */
  readonly writers?: number
}

const keyOf = (i: number): string => `/load/${String(i).padStart(9, '0')}`

/** Makes `puts` puts through all `clients`, and rejects at the first failure. Returns the last revision. */
export async function rewrite(clients: readonly TestClient[], load: RewriteLoad, puts: number): Promise<number> {
  const { keys, valueBytes, keysPerWrite = 1, isQueue = false, writers = 12 } = load
  const value = Buffer.alloc(valueBytes, 'v')
  let next = 0
  let revision = 0
  const write = async (client: TestClient): Promise<void> => {
    while (next < puts) {
      const numbers = Array.from({ length: keysPerWrite }, () => next++)
      const success = numbers.flatMap((i) => [
        { request: { case: 'requestPut', value: { key: keyOf(isQueue ? i : i % keys), value } } } as const,
        ...(isQueue && i >= keys
          ? [{ request: { case: 'requestDeleteRange', value: { key: keyOf(i - keys) } } } as const]
          : []),
      ])
      // On a slow machine, a burst of several quotas takes longer to drain than the default deadline.
      const { header } = await client.call(methods.txn, { success }, { deadlineMs: 600_000 })
      revision = Math.max(revision, header?.revision ?? 0)
    }
  }
  await Promise.all(Array.from({ length: writers }, (_, i) => write(clients[i % clients.length] as TestClient)))
  return revision
}

/** Transfers the leadership after every so many compactions to fit, until `work` has settled. Returns the number of transfers. */
export async function moveLeaderDuring(
  cluster: TestCluster,
  work: Promise<unknown>,
  compactions = 10,
): Promise<number> {
  let isDone = false
  const done = work.finally(() => {
    isDone = true
  })
  let transfers = 0
  for (; !isDone; transfers++) {
    const leader = await cluster.leader()
    const before = countFitCompactions(cluster)
    await Promise.race([
      done,
      pollUntil('a compaction', () => isDone || countFitCompactions(cluster) >= before + compactions, {
        intervalMs: 50,
        limitMs: 900_000,
      }),
    ])
    const target = cluster.running[(cluster.running.indexOf(leader) + 1) % cluster.running.length]
    await leader.client.call(methods.moveLeader, { targetId: target?.id })
  }
  await done
  return transfers
}

export function countFitCompactions({ running }: TestCluster): number {
  return running
    .flatMap((member) => member.running.lines)
    .filter(({ msg }) => msg.startsWith('compacted the oldest history')).length
}

export function assertNoAlarmWasRaised({ running }: TestCluster): void {
  const lines = running.flatMap((member) => member.running.lines)
  assert.deepEqual(
    lines.filter(({ msg }) => msg.endsWith('raising alarm')),
    [],
  )
}

/**
 * Returns a logger for an archiver, and a check that each of its gaps follows a lost connection. A slow machine can break a
 * connection, and the events that were in flight on it can be more than a small quota's whole history.
 */
export function trackArchiverConnections(t: TestContext) {
  const warnings: string[] = []
  const write = (line: string): void => {
    t.diagnostic(line)
    warnings.push(line)
  }
  const logger = createLoggerTo({ write, close: () => undefined }, { level: 'warn', format: 'json' })
  const assertNoGapWhileConnected = ({ totals: { gaps, baseSnapshots } }: Archiver): void => {
    const lost = warnings.filter((line) => line.includes('cannot follow the cluster')).length
    assert.ok(gaps <= lost, `${gaps} gaps after ${lost} lost connections:\n${warnings.join('')}`)
    assert.equal(baseSnapshots, gaps + 1)
  }
  return { logger, assertNoGapWhileConnected }
}

export const loadRange = { key: '/load/', rangeEnd: '/load0' } as const
/** Leaves 32 MiB for the data and the requests. The election timeout raises the request timeout, for slow machines. */
export const smallMemoryFlags = [
  '--memory-limit-bytes=128MiB',
  '--max-txn-ops=1000',
  '--unsafe-no-fsync',
  '--election-timeout=5000',
]

/**
 * Writes 40,000 keys six times, and returns the revision after each round. Under `smallMemoryFlags`, the keys then take 4 MiB
 * and their history 17, which is 82% of the budget. A delete of all keys needs 20.
 */
export async function fillReserve(client: TestClient): Promise<number[]> {
  const load = { keys: 40_000, valueBytes: 1, keysPerWrite: 1000, writers: 1 }
  const revisions: number[] = []
  while (revisions.length < 6) revisions.push(await rewrite([client], load, load.keys))
  return revisions
}
