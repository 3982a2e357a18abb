/** The cluster and the faults that a seed draws. Nothing in a schedule depends on how the members react. */
import { Random } from './random.ts'

export const faultKinds = ['rows', 'state', 'tail', 'older', 'segment', 'down', 'lagging', 'slow'] as const
export type FaultKind = (typeof faultKinds)[number]

/** These faults happen to a disk while it has no power. */
const powerCutKinds: readonly FaultKind[] = ['state', 'tail', 'older']

/**
 * A seed draws its faults from one pool, without replacement. Related faults interact more often than arbitrary ones, so
 * there is a pool for aging disks, one for a power cut, and one with everything.
 */
const pools: readonly (readonly FaultKind[])[] = [
  ['rows', 'rows', 'rows', 'rows', 'rows', 'slow'],
  [...powerCutKinds, 'state', 'tail', 'down'],
  [...faultKinds, 'rows', 'rows'],
]

export interface ScheduledFault {
  readonly kind: FaultKind
  /** 0 is the member that leads when the schedule starts. */
  readonly member: number
  /** For `tail` and `older`, the time to which the files go back. */
  readonly atMs: number
  readonly forMs: number
  readonly seed: number
}

export interface Outage {
  readonly member: number
  readonly fromMs: number
  readonly toMs: number
}

export interface ClusterProfile {
  readonly members: number
  /** 1 with the fast path, and otherwise 0. */
  readonly fastPath: number
  /** Enables C-Raft with this many regions. */
  readonly regions?: number
  readonly syncMs: number
  /** Draws the simulation's other settings. */
  readonly seed: number
}

export interface Schedule {
  readonly seed: number
  readonly profile: ClusterProfile
  readonly faults: readonly ScheduledFault[]
  readonly outages: readonly Outage[]
  /** True if a disk forgets what it has synced, after which Raft itself may lose writes. */
  readonly forgets: boolean
  /** The runs with repair on and off are identical up to this time. */
  readonly forkMs: number
  /** When all machines have power and network again. */
  readonly endMs: number
}

/** Faults start within this time, and a power cut follows. */
const onsetMs = 3_000

export function needsPowerCut({ kind }: ScheduledFault): boolean {
  return powerCutKinds.includes(kind)
}

export function damagesLog(kind: FaultKind): boolean {
  return kind === 'tail' || kind === 'older' || kind === 'segment'
}

export function damagesDisk(kind: FaultKind): boolean {
  return kind === 'rows' || kind === 'state' || damagesLog(kind)
}

export function drawSchedule(seed: number): Schedule {
  const random = new Random(seed)
  const profile = drawProfile(random)
  const members = Array.from({ length: profile.members }, (_, i) => i)
  const drawn = drawFaults(random, members)
  const outages = drawOutages(random, members, drawn)
  const forgets = drawn.some(({ kind }) => kind === 'tail' || kind === 'older')
  // Losses are comparable only if the disks forget the same writes in both runs, so no repair may precede the power cut.
  const forkMs = forgets ? Math.max(...outages.map(({ fromMs }) => fromMs)) + 1 : 0
  const faults = drawn.map((fault) => (fault.kind === 'rows' ? { ...fault, atMs: forkMs + fault.atMs } : fault))
  const endMs = Math.max(...faults.map(({ atMs, forMs }) => atMs + forMs), ...outages.map(({ toMs }) => toMs))
  return { seed, profile, faults, outages, forgets, forkMs, endMs }
}

function drawProfile(random: Random): ClusterProfile {
  const members = random.pick([3, 3, 3, 5])
  const protocol = random.pick([{}, {}, {}, { fastPath: 1 }, { fastPath: 1 }, { regions: random.pick([1, members]) }])
  return { members, fastPath: 0, ...protocol, seed: random.below(2 ** 32), syncMs: random.pick([0.3, 2, 10]) }
}

function drawFaults(random: Random, members: readonly number[]): ScheduledFault[] {
  const kinds = shuffle(random, random.pick(pools)).slice(0, random.pick([1, 2, 2, 3, 3, 3, 3, 3, 3, 3]))
  // A disk that fails in a power cut tends to fail in several ways, whereas age affects all disks.
  const weakDisk = random.pick(members)
  const first = random.pick(members)
  const withinMs = random.pick([100, onsetMs])
  return kinds.map((kind, i) => {
    const likely = powerCutKinds.includes(kind) ? weakDisk : (first + i) % members.length
    return {
      kind,
      member: random.chance(0.8) ? likely : random.pick(members),
      atMs: random.below(withinMs),
      forMs: kind === 'down' || kind === 'lagging' ? random.between(2_000, 20_000) : random.below(withinMs),
      seed: random.below(2 ** 32),
    }
  })
}

/** The machines lose power one after another, and start in the same or an unrelated order. */
function drawOutages(random: Random, members: readonly number[], faults: readonly ScheduledFault[]): Outage[] {
  const needed = faults.filter(needsPowerCut).map(({ member }) => member)
  const isTotal = random.chance(needed.length > 0 ? 0.9 : 0.15)
  const failing = shuffle(random, members).filter((member) => isTotal || needed.includes(member))
  const stepMs = random.pick([0, 700, 700, 700, 700, 2_500])
  let toMs = onsetMs + stepMs * (failing.length - 1)
  return (random.chance(0.5) ? failing : shuffle(random, failing)).map((member, i) => {
    // The first majority usually has time to act without the others.
    const isLate = random.chance(i === (members.length + 1) / 2 ? 0.9 : 0.15)
    toMs += isLate ? 8_000 : random.pick([100, 1_000])
    return { member, fromMs: onsetMs + stepMs * failing.indexOf(member), toMs }
  })
}

export function shuffle<T>(random: Random, list: readonly T[]): T[] {
  const left = [...list]
  return list.flatMap(() => left.splice(random.below(left.length), 1))
}

export function describeSchedule({ profile: { members, fastPath, regions }, faults, outages }: Schedule): string {
  return [
    `${members} members`,
    ...(fastPath > 0 ? ['fast path'] : []),
    ...(regions === undefined ? [] : [`C-Raft (${regions})`]),
    ...faults.map(({ kind, member }) => (kind === 'slow' ? kind : `${kind} on ${member}`)),
    ...(outages.length > 0 ? [`power returns to ${outages.map(({ member }) => member).join(' ')}`] : []),
  ].join(', ')
}

/** The simulation adds these once the cluster has recovered from a schedule. */
export const passingFaultKinds = [
  'read errors',
  'late mounts',
  'restarts with bad rows',
  'a membership change in a repair',
] as const
export type PassingFault = (typeof passingFaultKinds)[number]

const combinations: readonly (readonly PassingFault[])[] = [
  ['read errors'],
  ['restarts with bad rows'],
  ['late mounts'],
  ['a membership change in a repair'],
  ['read errors', 'restarts with bad rows'],
  ['read errors', 'a membership change in a repair'],
]

export function passingFaultsOf(seed: number): readonly PassingFault[] {
  return combinations[seed % combinations.length] ?? []
}
