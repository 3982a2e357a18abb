/** Finds the heaviest prefixes and the hot key in a client's samples. That happens only when an operator asks. */
import { HotKey, type PrefixTraffic } from '../../generated/keelson/clients.ts'
import { loadOf, type Work } from '../../resources/client-load.ts'
import type { SampledKey } from './key-sample.ts'

export const measures = ['requests', 'bytes', 'keysScanned'] as const
export type Measure = (typeof measures)[number]
type Totals = Readonly<Record<Measure, number>>

/** A sampled key, with the part of the measure's total that it stands for. */
export interface KeyShare extends Pick<SampledKey, 'kind' | 'checksum'> {
  readonly key: string
  readonly measure: Measure
  /** From 0 to 1. */
  readonly share: number
}

const depthMax = 3
const prefixesMax = 5
/** A prefix below the top level needs this share of a measure in repeated requests, or most of the measure. */
const nestedShareMin = 0.15
const hotShareMin = 0.2
/** The only key of a client that is almost idle is not hot. */
const hotLoadMin = loadOf({ requests: 10, bytes: 0 })

/**
 * Each key counts for its longest prefix that is heavy enough in any measure, so keys such as `/jobs/ID/state` add up
 * under `/jobs/`.
 */
export function findPrefixes(keys: readonly KeyShare[], totals: Totals): PrefixTraffic[] {
  const found: PrefixTraffic[] = []
  let left = keys
  for (let depth = depthMax; depth > 0; depth--) {
    const light: KeyShare[] = []
    for (const [prefix, group] of Map.groupBy(left, (key) => prefixOf(key, depth))) {
      const isHeavy = measures.some(
        (measure) => isRepeated(group, measure, nestedShareMin) || sumShares(group, measure) > 0.5,
      )
      if (depth === 1 || isHeavy) found.push({ prefix, ...estimate(group, totals) })
      else light.push(...group)
    }
    left = light
  }
  return rankPrefixes(found, totals)
}

/**
 * Adds up equal prefixes, and returns the heaviest first. They are chosen by their largest share of any measure, so
 * that large lists do not hide a prefix with most of the requests.
 */
export function rankPrefixes(parts: readonly PrefixTraffic[], totals: Totals): PrefixTraffic[] {
  const largestShare = (prefix: PrefixTraffic): number =>
    Math.max(...measures.map((measure) => prefix[measure] / Math.max(1, totals[measure])))
  return [...Map.groupBy(parts, ({ prefix }) => prefix)]
    .map(([prefix, group]) => ({ prefix, ...addWork(group) }))
    .filter((prefix) => loadOf(prefix) > 0)
    .sort((a, b) => largestShare(b) - largestShare(a))
    .slice(0, prefixesMax)
    .sort((a, b) => loadOf(b) - loadOf(a))
}

export function findHotKey(keys: readonly KeyShare[], totals: Totals): HotKey | undefined {
  const single = keys.filter(({ kind }) => kind === 'key')
  const candidates = [...Map.groupBy(single, ({ key, checksum }) => `${checksum} ${key}`).values()]
    .filter((group) => isRepeated(group, 'requests', hotShareMin) || isRepeated(group, 'bytes', hotShareMin))
    .map((group) => {
      const { key, checksum } = group[0] as KeyShare
      const { requests, bytes } = estimate(group, totals)
      return HotKey.create({ key, requests, bytes, truncated: checksum !== undefined })
    })
  return findHottest(candidates.filter((key) => loadOf(key) >= hotLoadMin))
}

/** Adds up the hot keys of several members, and returns the heaviest. */
export function mergeHotKeys(parts: readonly HotKey[]): HotKey | undefined {
  const merged = [...Map.groupBy(parts, ({ key }) => key)].map(([key, group]) => {
    const { requests, bytes } = addWork(group)
    return HotKey.create({ key, requests, bytes, truncated: group.some(({ truncated }) => truncated) })
  })
  return findHottest(merged)
}

function findHottest(keys: readonly HotKey[]): HotKey | undefined {
  return keys.toSorted((a, b) => loadOf(b) - loadOf(a))[0]
}

function isRepeated(group: readonly KeyShare[], measure: Measure, shareMin: number): boolean {
  return group.filter((key) => key.measure === measure).length > 1 && sumShares(group, measure) >= shareMin
}

function sumShares(group: readonly KeyShare[], measure: Measure): number {
  return group.reduce((sum, key) => (key.measure === measure ? sum + key.share : sum), 0)
}

function estimate(group: readonly KeyShare[], totals: Totals): Totals {
  const amountOf = (measure: Measure): number => Math.round(sumShares(group, measure) * totals[measure])
  return { requests: amountOf('requests'), bytes: amountOf('bytes'), keysScanned: amountOf('keysScanned') }
}

export function addWork(parts: readonly Work[]): Totals {
  const amountOf = (measure: Measure): number => parts.reduce((sum, part) => sum + (part[measure] ?? 0), 0)
  return { requests: amountOf('requests'), bytes: amountOf('bytes'), keysScanned: amountOf('keysScanned') }
}

/**
 * Returns at most `depth` segments with their closing "/". A leading "/" does not close a segment. Below the top level,
 * the end of a listed prefix such as `/inventory` closes one too.
 */
function prefixOf({ key, kind }: KeyShare, depth: number): string {
  let end = key.startsWith('/') ? 1 : 0
  for (let level = 0; level < depth; level++) {
    const slash = key.indexOf('/', end)
    if (slash < 0) return kind === 'prefix' && depth > 1 ? key : key.slice(0, end)
    end = slash + 1
  }
  return key.slice(0, end)
}
