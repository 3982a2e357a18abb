/** One client overloads a cluster with mutual TLS, while a well-behaved client is measured. */

import { setTimeout as pause } from 'node:timers/promises'
import { defined } from '../../../src/base/assert.ts'
import { type Flags, neighbor, type Overload } from '../../support/load-generators.ts'
import { MemoryCgroup } from '../../support/memory-cgroup.ts'
import { anonymousBytes } from '../subjects.ts'
import { type Figures, MiB, type Run, scaled } from './run.ts'
import { startTlsCluster, writeCertificates } from './tls-cluster.ts'

export const neighborOverloads = ['lists', 'replay', 'fanout', 'flood'] as const
export const memoryOverloads = [...neighborOverloads, 'stalled'] as const

/** From 100 bytes to the largest value that fits into a request. */
const mixedSizes = '100,1000,5000,100,50000,1000,300000,100,5000,1572000'
/** The sizing guide's figure for a store with few keys: the reserve and the value cache. */
const guideMiB = 320 + 64
const settleMs = 20_000

/** What the two clients share. Sharing only the machine shows the latency that no scheduling in a member can beat. */
type Sharing = 'members' | 'cluster' | 'machine'

/** Measures the well-behaved client alone and next to each overload, each time on a new cluster. */
export async function noisyNeighbor(
  run: Run,
  members: number,
  overloads: readonly Overload[],
  sharing: Sharing = 'members',
): Promise<Figures> {
  await writeCertificates(run.directory)
  const figures: Record<string, number> = {}
  for (const overload of ['alone', ...overloads] as const) {
    await using cluster = await startTlsCluster(run, overload, members)
    await using other = sharing === 'machine' ? await startTlsCluster(run, `${overload}-other`, members) : undefined
    const { endpoints } = cluster
    const flags = { endpoints: endpoints.join(','), certs: run.directory, objects: scaled(run, 10_000) }
    const only = (member: number): Flags => (sharing === 'cluster' ? { endpoints: endpoints[member] ?? '' } : {})
    const noisyFlags = { ...flags, endpoints: (other ?? cluster).endpoints.join(',') }
    await neighbor('fill', flags, run.signal)
    if (other !== undefined) await neighbor('fill', noisyFlags, run.signal)
    const [noisy, quiet] = await Promise.all([
      overload === 'alone'
        ? undefined
        : neighbor(overload, { ...noisyFlags, ...only(0), seconds: 11 * run.scale }, run.signal),
      pause(1000 * run.scale).then(() =>
        neighbor('quiet', { ...flags, ...only(1), seconds: 10 * run.scale }, run.signal),
      ),
    ])
    for (const kind of ['put', 'get', 'event'] as const) figures[`${overload}: ${kind} p99, ms`] = quiet[kind].p99Ms
    figures[`${overload}: failed requests`] = quiet.failed
    if (noisy !== undefined) figures[`${overload}: the other client, per s`] = noisy.perSecond
  }
  return figures
}

export interface MemoryResult {
  /** How the member ended, or undefined if it survived. */
  readonly exit: string | undefined
  readonly peakMiB: number
  /** Anonymous memory once the load has stopped, above the figure in the sizing guide. Negative if it is below. */
  readonly aboveGuideMiB: number
  /** Of the well-behaved client. */
  readonly failed: number
}

/** Runs the overloads together, with mixed value sizes, against one member in a cgroup. Lasts ten minutes at scale 1. */
export async function overloadInCgroup(
  run: Run,
  cgroup: MemoryCgroup,
  overloads: readonly Overload[],
): Promise<MemoryResult> {
  await writeCertificates(run.directory)
  await using cluster = await startTlsCluster(run, overloads.join('-'), 1, { wrapper: () => cgroup.wrapper })
  const member = defined(cluster.members[0], 'the cluster has a member')
  const flags = { endpoints: cluster.endpoints.join(','), certs: run.directory, objects: 300, sizes: mixedSizes }
  await neighbor('fill', flags, run.signal)
  const timed = { ...flags, seconds: 600 * run.scale }
  const loads = Promise.all([
    neighbor('quiet', timed, run.signal),
    ...[...overloads, 'compact' as const].map((overload) => neighbor(overload, timed, run.signal)),
  ])
  const exit = (): string | undefined => member.exit?.signal ?? member.exit?.code?.toString()
  // A member that has just died has no memory figures.
  const sampleMiB = (): number => (exit() === undefined ? anonymousBytes([member.pid]) / MiB : Number.NaN)
  let peakMiB = 0
  let results: Awaited<typeof loads> | undefined
  while (results === undefined) {
    results = await Promise.race([loads, pause(50, undefined)])
    peakMiB = Math.max(peakMiB, sampleMiB() || 0)
  }
  await pause(settleMs * Math.min(1, 10 * run.scale), undefined, { signal: run.signal })
  return { exit: exit(), peakMiB, aboveGuideMiB: sampleMiB() - guideMiB, failed: results[0].failed }
}

/** Runs each of the groups of overloads in turn under the limit. */
export async function memoryLimit(
  run: Run,
  limitMiB: number,
  groups: readonly (readonly Overload[])[],
): Promise<Figures> {
  const figures: Record<string, number> = {}
  for (const overloads of groups) {
    await using cgroup = MemoryCgroup.require(limitMiB * MiB)
    const { exit, peakMiB, aboveGuideMiB, failed } = await overloadInCgroup(run, cgroup, overloads)
    const name = overloads.length > 1 ? 'all' : overloads.join()
    figures[`${name}: runs with a crash`] = exit === undefined ? 0 : 1
    figures[`${name}: peak anonymous memory, MiB`] = peakMiB
    figures[`${name}: afterwards above the guide, MiB`] = aboveGuideMiB
    figures[`${name}: failed requests`] = failed
  }
  return figures
}
