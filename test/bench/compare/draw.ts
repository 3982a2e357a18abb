/**
 * Draws the situations of a seed.
 *
 * A run has time for only a few dozen, and independent draws would repeat some combinations and miss others. Each
 * situation is therefore the best of many candidates: the one whose combinations of traits have been tried least.
 * A fault that shows under little pressure usually shows under more too, so demanding candidates are preferred.
 */
import { defined } from '../../../src/base/assert.ts'
import { Random } from '../../support/random.ts'
import {
  type Group,
  type Link,
  type LoadKind,
  linkClass,
  loadKinds,
  type Situation,
  watchingKinds,
  writingKinds,
} from './situation.ts'

const candidates = 300
const identitiesPerGroup = 8
const manyConnections = 1000

// These bounds keep a situation ordinary. Far beyond them, every server is overloaded and the results are noise.
/** What the workers of one group may have in transit together. */
export const groupBytesMax = 150e6
/** The same for each MiB of the members' memory. etcd needs several times the size of a transfer. */
const groupBytesPerMiB = 90_000
const groupKeysMax = 100_000
/** What the watchers of one writer receive. */
const eventBytesPerSecond = 30e6
const eventsPerSecond = 20_000

type Shape = Pick<Group, 'connections' | 'workers' | 'intervalMs' | 'keys' | 'valueBytes' | 'span'>

export function* drawSituations(seed: number): Generator<Situation, never> {
  const any = drawBest(new Random(seed), [1, 3])
  // Three members divide the pressure, so they would hardly ever be preferred.
  const replicated = drawBest(new Random(seed + 2 ** 32), [3])
  for (let number = 1; ; number++) yield (number % 4 === 0 ? replicated : any).next().value
}

function* drawBest(random: Random, memberCounts: readonly number[]): Generator<Situation, never> {
  const tried = new Map<string, number>()
  const score = (situation: Situation): number => {
    let sum = 0
    for (const group of situation.load) {
      const weight = pressure(situation, group)
      for (const combination of combinations(situation, group)) sum += weight / (1 + (tried.get(combination) ?? 0))
    }
    return sum
  }
  for (;;) {
    // These are drawn first, because they make a run longer, and the candidates that have them would always win.
    const size = { kindCount: random.pick([1, 2, 2, 3, 3, 3, 3, 3]), hasMany: random.chance(0.15) }
    const drawn = Array.from({ length: candidates }, () => drawSituation(random, random.pick(memberCounts), size))
    const scores = drawn.map(score)
    const best = defined(drawn[scores.indexOf(Math.max(...scores))], 'a candidate has the highest score')
    for (const combination of best.load.flatMap((group) => combinations(best, group)))
      tried.set(combination, (tried.get(combination) ?? 0) + 1)
    yield best
  }
}

/** From 1 to 5. Clients on impaired links tie up memory, and writers on fast links keep the log busy. */
function pressure({ members, memoryLimitMiB = 8192, syncMs, load }: Situation, group: Group): number {
  const { kind, link, workers, span, valueBytes, intervalMs } = group
  // Few values reach the watchers of a writer that can hardly upload them.
  const source = load.find(({ prefix }) => prefix === group.prefix) ?? group
  const isStarved = source !== group && source.kind !== 'prefix deletes' && linkClass(source.link) !== 'fast'
  const carriesValues = kind !== 'prefix deletes' && kind !== 'watchers' && !isStarved
  const megabytes = carriesValues ? (workers * span * valueBytes) / 1e6 : 0
  if (linkClass(link) !== 'fast') return 1 + 4 * Math.min(1, (12 * megabytes) / members / memoryLimitMiB)
  const keepsWriting = isOneOf(writingKinds, kind) && intervalMs === 0
  // Three members on one machine, or very large values, are limited by CPU time instead of by the log.
  const logShare = (Math.min(1, megabytes, workers / 30, 100_000 / valueBytes) * (syncMs === 0 ? 0.5 : 1)) / members
  return 1 + (keepsWriting ? 4 * logShare : 0)
}

/** The kind of client, on a fast or an impaired link, with each of its other traits. */
function combinations({ members, memoryLimitMiB, syncMs, identities }: Situation, group: Group): string[] {
  const { kind, link, prefix, workers, span, valueBytes } = group
  const magnitudes = [workers, span * valueBytes].map((count) => Math.round(Math.log10(count)))
  const traits = [members, memoryLimitMiB, syncMs, identities, linkClass(link), prefix, ...magnitudes]
  return traits.map((trait, i) => `${kind} ${linkClass(link) === 'fast'} ${i} ${trait}`)
}

function drawSituation(
  random: Random,
  members: number,
  { kindCount, hasMany }: { kindCount: number; hasMany: boolean },
): Situation {
  const memoryLimitMiB = random.pick([undefined, 2048, 512])
  const bytesMax = Math.min(groupBytesMax, groupBytesPerMiB * (memoryLimitMiB ?? Number.POSITIVE_INFINITY))
  const identities = random.pick(['one identity', 'several identities'] as const)
  const identitiesOf = (name: string, connections: number): string[] =>
    identities === 'one identity'
      ? ['shared']
      : Array.from({ length: Math.min(connections, identitiesPerGroup) }, (_, i) => `${slug(name)}-${i}`)
  const load: Group[] = []
  const kinds = drawKinds(random, kindCount)
  const kindOfMany = hasMany ? random.pick(kinds) : undefined
  for (const kind of kinds) {
    const connections =
      kind === kindOfMany ? manyConnections : random.pick([random.between(1, 4), random.between(30, 120)])
    const clients = { name: kind, kind, identities: identitiesOf(kind, connections), link: drawLink(random) }
    if (isOneOf(watchingKinds, kind)) {
      const writer = random.pick(load.filter((group) => isOneOf(writingKinds, group.kind)))
      const watchers = {
        ...clients,
        prefix: writer.prefix,
        ...readerShape(connections, writer, bytesMax),
        intervalMs: 0,
      }
      load[load.indexOf(writer)] = paceFor(watchers, writer)
      load.push(watchers)
    } else {
      load.push({ ...clients, prefix: `/${slug(kind)}/`, ...drawShape(random, kind, connections, bytesMax) })
    }
  }
  return {
    members,
    firstMember: members === 1 ? 'leader' : random.pick(['leader', 'follower'] as const),
    memoryLimitMiB,
    syncMs: random.pick([0, 10]),
    identities,
    load,
    bystanders: drawBystanders(random, identitiesOf('bystander', 1)),
  }
}

/** Watchers come last, and only together with a writer. */
function drawKinds(random: Random, count: number): LoadKind[] {
  for (;;) {
    const drawn = Array.from({ length: count }, () => random.pick(loadKinds))
    const kinds = loadKinds.filter((kind) => drawn.includes(kind))
    const has = (wanted: readonly LoadKind[]): boolean => kinds.some((kind) => wanted.includes(kind))
    if (kinds.length === count && (has(writingKinds) || !has(watchingKinds))) return kinds
  }
}

function drawLink(random: Random): Link {
  const slow = { bytesPerSecond: 1000 * logUniform(random, 30, 1000) }
  const paused = { pauseAfterBytes: logUniform(random, 10_000, 300_000) }
  return random.pick([{}, slow, paused])
}

function drawShape(
  random: Random,
  kind: Exclude<LoadKind, (typeof watchingKinds)[number]>,
  connections: number,
  bytesMax: number,
): Shape {
  const intervalMs = connections === manyConnections ? 2000 : 0
  const workers = connections > 4 ? connections : connections * random.pick([1, 32])
  const writers = { connections, workers, intervalMs, keys: workers, span: 1 }
  const objectBytes = logUniform(random, 2000, 12_000)
  const objects = { keys: Math.round((1e6 * random.between(5, 60)) / objectBytes), valueBytes: objectBytes }
  switch (kind) {
    case 'small writes':
    case 'leases':
      return { ...writers, valueBytes: logUniform(random, 50, 4000) }
    case 'large writes': {
      const bytes = random.pick([logUniform(random, 10_000, 100_000), random.between(400_000, 1_400_000)])
      return { ...writers, valueBytes: Math.min(bytes, Math.floor(bytesMax / workers)) }
    }
    case 'prefix deletes': {
      // Emptying a prefix is an administrator's or a controller's job, so few clients do it.
      const few = Math.min(connections, random.pick([1, 4]))
      return { ...objects, connections: few, workers: few, intervalMs: 1000, span: Math.floor(objects.keys / few) }
    }
    case 'paged lists':
    case 'unpaged lists':
      return { ...readerShape(connections, objects, bytesMax), intervalMs }
  }
}

/** Each reader covers all keys, or as many as the group's bounds allow. */
function readerShape(
  connections: number,
  { keys, valueBytes }: Pick<Shape, 'keys' | 'valueBytes'>,
  bytesMax: number,
): Omit<Shape, 'intervalMs'> {
  const keysInTransit = Math.floor(Math.min(groupKeysMax, bytesMax / valueBytes))
  const workers = Math.min(connections, keysInTransit)
  return { connections: workers, workers, keys, valueBytes, span: Math.min(keys, Math.floor(keysInTransit / workers)) }
}

/** Slows a writer down to what its watchers can receive. In each interval, it changes each of its keys once. */
function paceFor({ workers, span, valueBytes }: Group, writer: Group): Group {
  const seconds = workers * span * Math.max(1 / eventsPerSecond, valueBytes / eventBytesPerSecond)
  return { ...writer, intervalMs: Math.max(writer.intervalMs, Math.ceil(1000 * seconds)) }
}

function drawBystanders(random: Random, identities: readonly string[]): Group[] {
  const rows: [name: string, kind: Group['kind'], intervalMs: number, keys: number, valueBytes: number][] = [
    ['get', 'gets', 200, 1, random.between(500, 5000)],
    ['put and event', 'own events', 200, 1, 0],
    ['lease', 'leases', 1000, 1, 100],
    ['list', 'unpaged lists', 1000, random.between(200, 800), random.between(2000, 4000)],
    ['large put', 'large writes', 1500, 1, random.between(500_000, 1_400_000)],
  ]
  return rows.map(([name, kind, intervalMs, keys, valueBytes]) => ({
    name: `bystander's ${name}`,
    kind,
    identities,
    connections: 1,
    workers: 1,
    intervalMs,
    link: {},
    prefix: `/bystander/${slug(name)}/`,
    keys,
    valueBytes,
    span: keys,
  }))
}

function logUniform(random: Random, low: number, high: number): number {
  return Math.round(low * (high / low) ** (random.between(0, 1000) / 1000))
}

function isOneOf<Kind extends string>(kinds: readonly Kind[], kind: string): kind is Kind {
  return kinds.includes(kind as Kind)
}

function slug(name: string): string {
  return name.replaceAll(' ', '-')
}
