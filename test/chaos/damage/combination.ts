/**
 * Carries out a schedule of the recovery simulation on real processes. It keeps the order of the events, and replaces
 * the time between them with attempts to write.
 */
import { cp, mkdtemp, readdir, rename, rm, stat, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import { defined } from '../../../src/base/assert.ts'
import { snapshotPath } from '../../../src/consensus/peer/wire-names.ts'
import { ScrubberService } from '../../../src/generated/keelson/scrub.ts'
import { startupExitCodes } from '../../../src/rules/exit-codes.ts'
import { methods } from '../../support/client.ts'
import type { ClusterMember, TestCluster } from '../../support/cluster.ts'
import { DeadlineError } from '../../support/deadline.ts'
import { eventually } from '../../support/eventually.ts'
import { damagesDisk, damagesLog, type FaultKind, needsPowerCut, type Schedule } from '../../support/fault-schedule.ts'
import { flipBit } from '../../support/flip-bit.ts'
import { Random } from '../../support/random.ts'
import { CheckedLoad } from '../../support/workloads/checked-load.ts'
import { unlessDeleted } from './file-faults.ts'
import type { KeelsonServer } from './servers.ts'

export interface CombinationOptions {
  readonly server: KeelsonServer
  readonly keys: number
  /** A cluster that takes longer to recover counts as not recovering. */
  readonly limitMs: number
}

interface Result {
  readonly violations: readonly string[]
  readonly acceptsWrites: boolean
  readonly unrepaired: readonly string[]
  readonly logs: readonly string[]
}

interface Target {
  readonly cluster: TestCluster
  readonly load: CheckedLoad
  readonly member: ClusterMember
  readonly random: Random
  /** Kills the member. It starts again once every returned function has been called. */
  readonly keepDown: () => Promise<() => void>
}

type Step = () => unknown

const slowTransferMs = 8_000

/** Each fault returns its second step, as in the simulation. */
const injectors: Record<FaultKind, (target: Target) => Promise<Step | undefined>> = {
  rows: async (target) => {
    await damageFile(target, '.sst', flipBit)
    return target.random.chance(0.7) ? () => requestScrub(target) : undefined
  },
  segment: async (target) => {
    await damageFile(target, '.wal', flipBit)
    return () => requestScrub(target)
  },
  state: async (target) => () => damageFile(target, '.sst', truncate),
  tail: ({ member }) => copyForRollback(member, join(member.dataDir, 'member/wal')),
  older: ({ member }) => copyForRollback(member, member.dataDir),
  down: ({ keepDown }) => keepDown(),
  lagging: async ({ cluster, member }) => {
    cluster.isolate(member)
    return () => cluster.heal()
  },
  slow: async ({ cluster }) => {
    const queueMs = (head: string, direction: string): number =>
      direction === 'toTarget' && head.includes(snapshotPath) ? slowTransferMs : 0
    for (const { proxy } of cluster.members) defined(proxy, 'the links are proxied').queueMs = queueMs
    return undefined
  },
}

/** A member that is swapping its state may have no such file. */
function damageFile(
  { member, random }: Target,
  suffix: '.sst' | '.wal',
  damage: (path: string, offset: number) => Promise<void>,
): Promise<void> {
  const directory = join(member.dataDir, suffix === '.sst' ? 'member/state' : 'member/wal')
  return unlessDeleted(async () => {
    const names = (await readdir(directory)).filter((name) => name.endsWith(suffix))
    if (names.length === 0) return
    const path = join(directory, random.pick(names))
    await damage(path, random.below((await stat(path)).size))
  })
}

/** The member may be down, in which case its damage stays latent. */
function requestScrub({ load, member }: Target): Promise<unknown> {
  const { scrub } = ScrubberService.methods
  return Promise.allSettled([load.withClient(member.endpoint, (client) => client.call(scrub, { start: true }))])
}

async function copyForRollback({ process, dataDir }: ClusterMember, directory: string): Promise<Step> {
  const copy = await mkdtemp(`${dataDir}.copy-`)
  process?.signal('SIGSTOP')
  await cp(directory, copy, { recursive: true }).finally(() => process?.signal('SIGCONT'))
  return async () => {
    await rm(directory, { recursive: true })
    await rename(copy, directory)
  }
}

/** Returns a report if repair did harm or did not complete. Only a bad result needs the second run, with repair off. */
export async function checkCombination(schedule: Schedule, options: CombinationOptions): Promise<string | undefined> {
  const on = await run(schedule, options, true)
  const report = (what: string): string => [what, ...on.violations.slice(0, 5), ...on.logs].join('\n')
  const isWrong = on.violations.length > 0
  if (isWrong && !schedule.forgets) return report('a client got wrong data')
  if (!isWrong && on.acceptsWrites)
    return on.unrepaired.length > 0 ? report(`not repaired: ${on.unrepaired}`) : undefined
  const off = await run(schedule, options, false)
  if (off.violations.length > 0) return undefined
  if (isWrong) return report('writes are lost only with repair on')
  return off.acceptsWrites ? report('the cluster accepts writes only with repair off') : undefined
}

async function run(
  schedule: Schedule,
  { server, keys, limitMs }: CombinationOptions,
  autoRepair: boolean,
): Promise<Result> {
  const { profile, faults, forgets } = schedule
  const args = [
    `--auto-repair=${autoRepair}`,
    ...(profile.fastPath > 0 ? ['--enable-fast-path'] : []),
    '--fast-path-min-round-trip=0',
  ]
  await using cluster = await server.startCluster({ members: profile.members, proxied: true, args })
  await using load = new CheckedLoad(cluster.endpoints, keys)
  await load.start()
  await load.write(60)
  // Defragmenting makes RocksDB write a table file.
  for (const { client } of cluster.members) await client.call(methods.defragment, {})
  const leader = await cluster.leader()
  const members = [leader, ...cluster.members.filter((each) => each !== leader)]
  const writesWithin = (ms: number): Promise<boolean> => {
    const { revision } = load
    return succeedsWithin(ms, async () => load.revision > revision + 5)
  }
  let nowMs = 0
  for (const [atMs, step] of listSteps(schedule, members, { cluster, load })) {
    if (atMs - nowMs > 100) await writesWithin(2 * (atMs - nowMs))
    nowMs = atMs
    await step()
  }

  const kindsOf = (member: ClusterMember) =>
    faults.filter((fault) => members[fault.member] === member).map(({ kind }) => kind)
  const intact = members.filter((each) => kindsOf(each).every((kind) => !damagesDisk(kind)))
  const unrepaired: string[] = []
  const acceptsWrites = await writesWithin(limitMs)
  for (const member of acceptsWrites && autoRepair && intact.length > 0 ? members : []) {
    const isSettled = await succeedsWithin(limitMs, async () => {
      const { exit } = member.running
      if (exit !== undefined)
        return kindsOf(member).some(damagesLog) || (forgets && exit.code === startupExitCodes.dataLost)
      const others = members.filter((each) => each !== member && each.running.exit === undefined)
      if (others.length <= members.length / 2 || load.violations.length > 0) return true
      await load.withClient(member.endpoint, (client) => server.scrub(client, () => undefined))
      await load.readEverything(member.endpoint)
      return true
    })
    if (!isSettled) unrepaired.push(member.name)
  }
  // A damaged member may fail this read. The load records any wrong response.
  if (acceptsWrites) await Promise.allSettled(members.map(({ endpoint }) => load.readEverything(endpoint)))
  const result = {
    acceptsWrites: acceptsWrites && (await writesWithin(limitMs)),
    violations: load.violations.map(({ endpoint, what }) => `${endpoint}: ${what}`),
    unrepaired,
    logs: members.map(({ running }) => running.describe()),
  }
  await Promise.all(members.map((member) => member.kill()))
  return result
}

/** Returns the steps in order. SIGKILL stands in for the power cut. */
function listSteps(
  { faults, outages }: Schedule,
  members: readonly ClusterMember[],
  shared: Pick<Target, 'cluster' | 'load'>,
): [atMs: number, step: Step][] {
  const steps: [number, Step][] = []
  const add = (fromMs: number, toMs: number, begin: () => Promise<Step | undefined>): void => {
    let finish: Step | undefined
    const start = async (): Promise<void> => {
      finish = await begin()
    }
    steps.push([fromMs, start], [toMs, () => finish?.()])
  }
  for (const [i, member] of members.entries()) {
    let holds = 0
    const keepDown = async (): Promise<() => void> => {
      if (holds++ === 0) await member.kill()
      return () => void (--holds === 0 && member.spawn())
    }
    const outage = outages.find((each) => each.member === i)
    if (outage !== undefined) add(outage.fromMs, outage.toMs, keepDown)
    for (const fault of faults.filter((each) => each.member === i)) {
      const { kind, atMs, forMs, seed } = fault
      // An older disk comes first, because it would undo the other faults.
      const toMs = outage && needsPowerCut(fault) ? outage.fromMs + (kind === 'older' ? 0 : 1) : atMs + forMs
      add(atMs, toMs, () => injectors[kind]({ ...shared, member, keepDown, random: new Random(seed) }))
    }
  }
  return steps.sort(([a], [b]) => a - b)
}

async function succeedsWithin(limitMs: number, attempt: () => Promise<boolean>): Promise<boolean> {
  try {
    return await eventually('the cluster recovers', async () => (await attempt()) || undefined, limitMs)
  } catch (error) {
    if (error instanceof DeadlineError) return false
    throw error
  }
}
