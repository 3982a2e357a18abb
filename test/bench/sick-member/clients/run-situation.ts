/** Puts one fault on a new cluster, and records what each client sees. */
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { setTimeout as pause } from 'node:timers/promises'
import { defined } from '../../../../src/base/assert.ts'
import { methods, TestClient } from '../../../support/client.ts'
import { eventually } from '../../../support/eventually.ts'
import { temporaryDirectory } from '../../../support/temporary-directory.ts'
import type { Server } from '../../go-client/run.ts'
import { FaultyCluster, type Member } from '../faulty-cluster.ts'
import { Service } from '../service.ts'
import type { Outcome } from './outcome.ts'
import { type Clients, type Logs, Population } from './population.ts'
import type { Situation } from './situations.ts'

export interface RunOptions extends Clients {
  readonly signal: AbortSignal
  readonly isRepeat?: boolean
  /** Receives the logs of the members and clients, also if the run fails. */
  readonly logs?: Logs
  /** Delays the fault until the returned promise resolves. */
  readonly onReady?: () => Promise<unknown>
}

/** Renewals and Patroni's loop start this long before the fault, so each is due three seconds into it. */
const leadInMs = 7000
/** The same for the readiness probes. */
const probeLeadInMs = 2000
const inspectionIntervalMs = 1000

/** How long clients get to settle after a fault. Their reconnection backoff grows with its length. */
const settlingMsMax = (seconds: number): number => 15_000 + 500 * seconds

export async function runSituation(
  server: Server,
  { fault, seconds }: Situation,
  options: RunOptions,
): Promise<Outcome> {
  const { signal, logs = new Map() } = options
  const sleep = (ms: number): Promise<void> => pause(ms, undefined, { signal })
  const keepLog = ({ name, running }: Member, suffix = '') => logs.set(name + suffix, () => running.transcript())
  await using data = await temporaryDirectory()
  await using cluster = await FaultyCluster.create({ server, directory: data.path })
  await cluster.start()
  for (const member of cluster.members) keepLog(member)
  const leader = await cluster.leader()
  const follower = defined(
    cluster.members.find((member) => member !== leader),
    'a member is a follower',
  )
  const [sick, healthy] = fault.role === 'leader' ? [leader, follower] : [follower, leader]
  const others = cluster.members.filter((member) => member !== sick)
  await using service = await Service.start([sick, ...others])
  await using population = new Population()
  await population.spawn(options, sick, others, service.endpoint, logs)

  using before = new TestClient(healthy.endpoint)
  await population.connect(before)
  await options.onReady?.()
  // The load of starting the clients can make a member unready.
  await Promise.all(cluster.members.map((member) => service.readmit(member)))
  await population.open(before)
  await compactPastWatches(before)
  await Promise.all([population.begin(before), sleep(leadInMs - probeLeadInMs)])
  await restoreLeader(cluster, leader)
  service.alignProbes()
  await sleep(probeLeadInMs + (options.isRepeat ? (fault.repeatShiftMs ?? 0) : 0))

  const loopDelay = monitorEventLoopDelay({ resolution: 50 })
  loopDelay.enable()
  const faultAtMs = Date.now()
  const restart = async (member: Member): Promise<void> => {
    await member.start()
    keepLog(member, '-restarted')
    await service.readmit(member)
  }
  await fault.run({ cluster, service, sick, leader, restart, wait: (share = 1) => sleep(share * seconds * 1000) })
  const healedAtMs = Date.now()

  // The first connection may be in its reconnection backoff.
  using after = new TestClient(healthy.endpoint)
  await eventually('the cluster accepts writes', () => after.call(methods.put, { key: 'healed' }, { deadlineMs: 1000 }))
  await population.onHealed(after)
  const untilMs = Date.now() + settlingMsMax(seconds)
  while (!(await population.inspect(after, healedAtMs)) && Date.now() < untilMs) await sleep(inspectionIntervalMs)
  loopDelay.disable()
  return {
    server: server.name,
    fault: fault.name,
    seconds,
    startedAt: new Date(faultAtMs).toISOString(),
    healedMs: healedAtMs - faultAtMs,
    observedMs: Date.now() - faultAtMs,
    relayPauseMs: Math.round(loopDelay.max / 1e6),
    dropsMs: service.dropsMs.map((atMs) => atMs - faultAtMs),
    experiences: population.experiences(faultAtMs),
  }
}

/** A watch resumes at the revision after its last event, so it takes two writes to compact that revision. */
async function compactPastWatches(store: TestClient): Promise<void> {
  await store.put('filler', '')
  const { header } = await store.put('filler', '')
  await store.call(methods.compact, { revision: defined(header, 'a response has a header').revision, physical: true })
}

/** The load of starting the clients can move the leader. */
async function restoreLeader(cluster: FaultyCluster, leader: Member): Promise<void> {
  const current = await cluster.leader()
  if (current === leader) return
  using from = new TestClient(current.endpoint)
  using to = new TestClient(leader.endpoint)
  const { header } = await to.call(methods.status, {})
  await from.call(methods.moveLeader, { targetId: defined(header, 'a response has a header').memberId })
}
