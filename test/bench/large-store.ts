/**
 * Measures the costs that could grow with the store: `npm run bench -- --only large-store`. Each build gets its own store,
 * whose rows are written without a server. CPU time covers all threads.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { checkpointFileName } from '../../src/storage/engine/checkpoint-file.ts'
import { methods } from '../support/client.ts'
import { type ClusterMember, TestCluster } from '../support/cluster.ts'
import { type Filling, filledKey, fillState } from '../support/fixtures/fill-state.ts'
import { addLearner, installedFormat, shortLogArgs } from '../support/large-store.ts'
import { temporaryDirectory } from '../support/temporary-directory.ts'
import { formatDecimal, median, Table } from './figures.ts'
import type { Figures } from './overhead-workloads.ts'
import type { OverheadsOptions } from './overheads.ts'
import { cpuSeconds, serverEnvironment } from './subjects.ts'

/** Returns a cluster of one stopped member with these rows, and no index checkpoint. */
type NewStore = (filling: Filling, nodeArgs?: readonly string[]) => Promise<TestCluster>
type Workload = (newStore: NewStore, rounds: number) => Promise<Figures>

const workloads: Readonly<Record<string, Workload>> = { start, kill, compaction, receiver, probes }

const startLimitMs = 1_800_000
const halfGigabyte: Filling = { keys: 250_000, valueBytes: 2_000, isCompressible: true }

export async function largeStore({ rounds, parts = Object.keys(workloads), beside }: OverheadsOptions): Promise<void> {
  const programs = [undefined, ...(beside === undefined ? [] : [resolve(beside, 'dist/cli/keelson.js')])]
  const table = new Table(`Medians of ${rounds} rounds`, [
    { title: '', width: 70, align: 'left' },
    ...['keelson', ...(beside === undefined ? [] : ['beside', 'ratio'])].map((title) => ({ title, width: 9 })),
  ])
  for (const part of parts) {
    const work = workloads[part]
    if (work === undefined)
      throw new Error(`large-store has no part "${part}", only ${Object.keys(workloads).join(', ')}`)
    const results: Figures[] = []
    for (const program of programs) results.push(await run(work, program, rounds))
    const [ours = {}, theirs] = results
    for (const [row, figure] of Object.entries(ours)) {
      const other = theirs?.[row]
      table.row([
        row,
        ...[figure, ...(other === undefined ? [] : [other, figure / other])].map((n) => formatDecimal(n)),
      ])
    }
  }
}

async function run(work: Workload, program: string | undefined, rounds: number): Promise<Figures> {
  await using data = await temporaryDirectory()
  await using clusters = new AsyncDisposableStack()
  let stores = 0
  return await work(async (filling, nodeArgs = []) => {
    const directory = join(data.path, `${stores++}`)
    const args = ['--quota-backend-bytes=16000000000', ...shortLogArgs]
    const options = {
      members: 1,
      directory,
      program,
      args,
      nodeArgs,
      told: false,
      env: serverEnvironment,
      sizesV8Pool: true,
    }
    const cluster = clusters.use(await TestCluster.create(options))
    const member = cluster.member(0)
    await member.start()
    await member.stop()
    await fillState(member.dataDir, filling)
    return cluster
  }, rounds)
}

/** Returns the running member, once it has written its index checkpoint. */
async function startFirst(cluster: TestCluster): Promise<ClusterMember> {
  const member = cluster.member(0)
  await member.start([], startLimitMs)
  await untilIdle(member)
  return member
}

async function untilIdle(member: ClusterMember): Promise<void> {
  for (let before = Number.NEGATIVE_INFINITY; cpuMs(member) - before > 15; await pause(1_000)) before = cpuMs(member)
}

/** The directories in /proc of the member's threads. */
function threadsOf({ running: { pid } }: ClusterMember): string[] {
  return readdirSync(`/proc/${pid}/task`).map((task) => `/proc/${pid}/task/${task}`)
}

/** Unlike `cpuSeconds`, this has a resolution below 10 ms, but omits the threads that have exited. */
function cpuMs(member: ClusterMember, threads = threadsOf(member)): number {
  return threads.reduce((sum, path) => sum + Number.parseInt(readFileSync(`${path}/schedstat`, 'latin1'), 10), 0) / 1e6
}

function megabytesRead(paths: readonly string[]): number {
  const bytes = (path: string): number => Number(/rchar: (\d+)/.exec(readFileSync(`${path}/io`, 'latin1'))?.[1])
  return paths.reduce((sum, path) => sum + bytes(path), 0) / 1e6
}

/**
 * The CPU seconds and the megabytes read since the process started. The `own` figures omit the merges of table files that
 * RocksDB runs in the background, for which a start does not wait.
 */
type Usage = Readonly<Record<'cpu' | 'read' | 'ownCpu' | 'ownRead', number>>

function usageOf(member: ClusterMember): Usage {
  const { pid } = member.running
  const merging = threadsOf(member).filter((path) => readFileSync(`${path}/comm`, 'latin1').startsWith('rocksdb:low'))
  const merged = { cpu: cpuMs(member, merging) / 1000, read: megabytesRead(merging) }
  const cpu = cpuSeconds([pid])
  const read = megabytesRead([`/proc/${pid}`])
  return { cpu, read, ownCpu: cpu - merged.cpu, ownRead: read - merged.read }
}

async function medianUsage(rounds: number, measure: () => Promise<Usage>): Promise<Usage> {
  const runs: Usage[] = []
  for (let i = 0; i < rounds; i++) runs.push(await measure())
  const of = (figure: keyof Usage): number => median(runs.map((usage) => usage[figure]))
  return { cpu: of('cpu'), read: of('read'), ownCpu: of('ownCpu'), ownRead: of('ownRead') }
}

async function restart(member: ClusterMember, ending: 'stop' | 'kill') {
  // A merge that a stop interrupts would be repeated by every start.
  await untilIdle(member)
  await member[ending]()
  await member.start([], startLimitMs)
  return usageOf(member)
}

async function start(newStore: NewStore, rounds: number): Promise<Figures> {
  const member = await startFirst(await newStore({ keys: 2_000_000, valueBytes: 20 }))
  const { cpu } = await medianUsage(rounds, () => restart(member, 'stop'))
  return { 'CPU seconds of a start with 2 million keys': cpu }
}

async function kill(newStore: NewStore, rounds: number): Promise<Figures> {
  const member = await startFirst(await newStore(halfGigabyte))
  const clean = await medianUsage(rounds, () => restart(member, 'stop'))
  const killed = await medianUsage(rounds, () => restart(member, 'kill'))
  await member.stop()
  const compacting = await medianUsage(rounds, async () => {
    if (member.process !== undefined) await member.stop()
    await member.start(['--compaction-batch-limit=100', '--compaction-sleep-interval=1h'], startLimitMs)
    await untilIdle(member)
    await member.client.call(methods.compact, { revision: await overwrite(member, halfGigabyte.keys) })
    await untilIdle(member)
    return restart(member, 'kill')
  })
  return {
    '500 MB: CPU seconds of a start after a clean stop': clean.cpu,
    '500 MB: CPU time of a start after a kill, relative to that': killed.cpu / clean.cpu,
    '500 MB: the same after a kill during a compaction': compacting.cpu / clean.cpu,
    '500 MB: the same without background merges': compacting.ownCpu / clean.ownCpu,
    '500 MB: MB read by a start after a clean stop': clean.read,
    '500 MB: bytes read after a kill, relative to that': killed.read / clean.read,
    '500 MB: bytes read after a kill during a compaction, relative to that': compacting.read / clean.read,
    '500 MB: those bytes without background merges': compacting.ownRead / clean.ownRead,
  }
}

/** Overwrites 1,000 random keys, and returns the store's revision. */
async function overwrite(member: ClusterMember, keys: number): Promise<number> {
  let revision = 0
  const write = async (): Promise<void> => {
    const { header } = await member.client.put(filledKey(Math.floor(Math.random() * keys)), 'v')
    revision = Math.max(revision, Number(header?.revision))
  }
  for (let i = 0; i < 20; i++) await Promise.all(Array.from({ length: 50 }, write))
  return revision
}

async function compaction(newStore: NewStore, rounds: number): Promise<Figures> {
  const measure = async (keys: number): Promise<number> => {
    const member = await startFirst(await newStore({ keys, valueBytes: 20 }))
    const usedMs: number[] = []
    for (let i = 0; i < rounds; i++) {
      const revision = await overwrite(member, keys)
      await untilIdle(member)
      const before = cpuMs(member)
      await member.client.call(methods.compact, { revision, physical: true })
      await untilIdle(member)
      usedMs.push(cpuMs(member) - before)
    }
    await member.stop()
    return median(usedMs)
  }
  const small = await measure(200_000)
  const large = await measure(1_500_000)
  return {
    'CPU ms to compact 1,000 revisions among 200,000 keys': small,
    'CPU ms to compact 1,000 revisions among 1.5 million keys': large,
    'the second relative to the first': large / small,
  }
}

async function receiver(newStore: NewStore, rounds: number): Promise<Figures> {
  const cluster = await newStore(halfGigabyte)
  const leader = await startFirst(cluster)
  // After a restart, the leader's log no longer begins at its first entry.
  await overwrite(leader, halfGigabyte.keys)
  await restart(leader, 'stop')
  const { cpu, read } = await medianUsage(rounds, async () => {
    const learner = await addLearner(cluster)
    await learner.start([], startLimitMs)
    await installedFormat(learner)
    const usage = usageOf(learner)
    await learner.kill()
    await leader.client.call(methods.memberRemove, { id: learner.id })
    await cluster.forget(learner)
    return usage
  })
  return { 'CPU seconds of a new member that receives 500 MB': cpu, 'MB that it reads, from the network too': read }
}

/** A probe waits for the event loop, so this measures the main thread's CPU time in its longest iteration. */
async function probes(newStore: NewStore): Promise<Figures> {
  await using data = await temporaryDirectory()
  const turns = join(data.path, 'turns')
  const observer = new URL(`loop-turns.mjs?to=${encodeURIComponent(turns)}`, import.meta.url)
  const longestMs = (): number => {
    const bytes = readFileSync(turns)
    let longest = 0
    for (let at = 0; at + 8 <= bytes.length; at += 8) longest = Math.max(longest, bytes.readDoubleLE(at))
    return longest
  }
  const member = (await newStore({ keys: 10_000_000, valueBytes: 20 }, [`--import=${observer}`])).member(0)
  await member.start([], startLimitMs)
  const fromRows = longestMs()
  const checkpoint = join(member.dataDir, 'member', 'state', checkpointFileName)
  while (!existsSync(checkpoint)) await pause(1_000)
  // `restart` would wait forever, because the observer's timer keeps the member from being idle.
  await member.stop()
  await member.start([], startLimitMs)
  return {
    '10 million keys: longest stall of a start from the rows, ms': fromRows,
    '10 million keys: longest stall of a start from the checkpoint, ms': longestMs(),
  }
}
