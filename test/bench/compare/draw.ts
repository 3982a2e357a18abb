/**
 * Draws the situations of a seed.
 *
 * A run has time for only a few dozen, and independent draws would repeat some combinations and miss others. Each
 * situation is therefore the best of many candidates: the one whose combinations of traits have been tried least.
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

const candidates = 100
const identitiesPerGroup = 8
const manyConnections = 1000

// These bounds keep a situation ordinary. Far beyond them, every server is overloaded and the results are noise.
/** What the workers of one group may have in transit together. */
export const groupBytesMax = 150e6
const groupKeysMax = 100_000
/** What the watchers of one writer receive. */
const eventBytesPerSecond = 30e6
const eventsPerSecond = 20_000

type Shape = Pick<Group, 'connections' | 'workers' | 'intervalMs' | 'keys' | 'valueBytes' | 'span'>

export function* drawSituations(seed: number): Generator<Situation, never> {
  const random = new Random(seed)
  const tried = new Map<string, number>()
  const novelty = (situation: Situation): number =>
    combinations(situation).reduce((sum, combination) => sum + 4 ** -(tried.get(combination) ?? 0), 0)
  for (;;) {
    // The number of kinds is drawn first, because the candidates with the most kinds would always win.
    const kindCount = random.pick([1, 2, 2, 3, 3, 3])
    const drawn = Array.from({ length: candidates }, () => drawSituation(random, kindCount))
    const scores = drawn.map(novelty)
    const best = defined(drawn[scores.indexOf(Math.max(...scores))], 'a candidate has the highest score')
    for (const combination of combinations(best)) tried.set(combination, (tried.get(combination) ?? 0) + 1)
    yield best
  }
}

/** Each kind of client, on fast and on impaired links, with each pair of the other traits. */
function combinations({ members, memoryLimitMiB, syncMs, identities, load }: Situation): string[] {
  return load.flatMap(({ kind, link, prefix, workers, span, valueBytes }) => {
    const magnitude = (count: number): number => Math.round(Math.log10(count))
    const client = [kind, linkClass(link) === 'fast']
    const sizes = [magnitude(workers), magnitude(span * valueBytes)]
    const traits = Object.entries([members, memoryLimitMiB, syncMs, identities, linkClass(link), prefix, ...sizes])
    return traits.flatMap((trait, i) => traits.slice(0, i).map((other) => String([client, trait, other])))
  })
}

function drawSituation(random: Random, kindCount: number): Situation {
  const members = random.pick([1, 3])
  const identities = random.pick(['one identity', 'several identities'] as const)
  const identitiesOf = (name: string, connections: number): string[] =>
    identities === 'one identity'
      ? ['shared']
      : Array.from({ length: Math.min(connections, identitiesPerGroup) }, (_, i) => `${slug(name)}-${i}`)
  const load: Group[] = []
  for (const kind of drawKinds(random, kindCount)) {
    const hasMany = load.some(({ connections }) => connections === manyConnections)
    const isMany = !hasMany && random.chance(0.1)
    const connections = isMany ? manyConnections : random.pick([random.between(1, 4), random.between(30, 120)])
    const clients = { name: kind, kind, identities: identitiesOf(kind, connections), link: drawLink(random) }
    if (isOneOf(watchingKinds, kind)) {
      const writer = random.pick(load.filter((group) => isOneOf(writingKinds, group.kind)))
      const watchers = { ...clients, prefix: writer.prefix, ...readerShape(connections, writer), intervalMs: 0 }
      load[load.indexOf(writer)] = paceFor(watchers, writer)
      load.push(watchers)
    } else {
      load.push({ ...clients, prefix: `/${slug(kind)}/`, ...drawShape(random, kind, connections) })
    }
  }
  return {
    members,
    firstMember: members === 1 ? 'leader' : random.pick(['leader', 'follower'] as const),
    memoryLimitMiB: random.pick([undefined, 2048, 512]),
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
      return { ...writers, valueBytes: Math.min(bytes, Math.floor(groupBytesMax / workers)) }
    }
    case 'prefix deletes': {
      // Emptying a prefix is an administrator's or a controller's job, so few clients do it.
      const few = Math.min(connections, random.pick([1, 4]))
      return { ...objects, connections: few, workers: few, intervalMs: 1000, span: Math.floor(objects.keys / few) }
    }
    case 'paged lists':
    case 'unpaged lists':
      return { ...readerShape(connections, objects), intervalMs }
  }
}

/** Each reader covers all keys, or as many as the group's bounds allow. */
function readerShape(
  connections: number,
  { keys, valueBytes }: Pick<Shape, 'keys' | 'valueBytes'>,
): Omit<Shape, 'intervalMs'> {
  const keysInTransit = Math.floor(Math.min(groupKeysMax, groupBytesMax / valueBytes))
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
    ...{ name: `bystander's ${name}`, kind, identities, connections: 1, workers: 1, intervalMs, link: {} },
    ...{ prefix: `/bystander/${slug(name)}/`, keys, valueBytes, span: keys },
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
