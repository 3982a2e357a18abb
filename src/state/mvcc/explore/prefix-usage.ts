/** Computes bytes, keys and writes per prefix from the key index alone, without reading any value. */
import { notFound } from '../index/key-index.ts'
import { type KeyspaceReader, listBytesMax, prefixSpan, sliceKeys } from './keyspace-reader.ts'
import { type SampledWrite, WriteSample } from './write-sample.ts'

const measures = ['bytes', 'keys', 'writes', 'historyBytes'] as const
type Measure = (typeof measures)[number]
/** `totalBytes` is the sum of `bytes` and `historyBytes`. */
export type UsageOrder = Measure | 'totalBytes'
export type PrefixUsage = { readonly prefix: string } & Record<Measure, number>

export interface PrefixUsageQuery {
  readonly prefix: string
  /** The length of the namespace at the start of the prefix, which the caller does not see as part of a key. */
  readonly namespaceBytes?: number
  readonly depth: number
  readonly limit: number
  readonly order: UsageOrder
  /** Revisions above this one count as writes. */
  readonly sinceRevision: number
  readonly withSample?: boolean
}

export interface PrefixUsageResult {
  readonly weights: readonly PrefixUsage[]
  readonly total: PrefixUsage
  readonly more: boolean
  /** Empty without `withSample`. */
  readonly sample: readonly SampledWrite[]
}

export async function measurePrefixUsage(reader: KeyspaceReader, query: PrefixUsageQuery): Promise<PrefixUsageResult> {
  const { index, revision } = reader
  const groups = new PrefixGroups(query)
  const sample = query.withSample === true ? new WriteSample() : undefined
  let steps = 0
  for await (const slots of reader.slices(prefixSpan(query.prefix))) {
    for (const slot of slots) {
      if (reader.recordAt(slot, revision) === notFound) continue
      const usage = groups.of(index.slots.keyOf(slot))
      for (let at = revision; at > 0;) {
        at = addRevision(reader, slot, at, usage, query.sinceRevision, sample)
        // A single key can have a million revisions.
        if (++steps % (4 * sliceKeys) === 0) await reader.pause()
      }
    }
  }
  return { ...groups.finish(), sample: sample?.finish() ?? [] }
}

/**
 * Adds the key's record at revision `at` to `usage`. Returns the revision just before that record was written, or 0 if
 * there is no record.
 */
function addRevision(
  reader: KeyspaceReader,
  slot: number,
  at: number,
  usage: PrefixUsage,
  sinceRevision: number,
  sample: WriteSample | undefined,
): number {
  const { index } = reader
  const record = reader.recordAt(slot, at)
  if (record === notFound) return 0
  const main = index.mainRevisionOf(slot, record)
  if (at === reader.revision && index.versionOf(slot, record) > 0) {
    usage.keys++
    usage.bytes += index.rowBytesOf(slot, record)
  } else usage.historyBytes += index.rowBytesOf(slot, record)
  if (main > sinceRevision) usage.writes++
  sample?.add(main, index.rowBytesOf(slot, record))
  return main - 1
}

function emptyUsage(prefix: string): PrefixUsage {
  return { prefix, bytes: 0, keys: 0, writes: 0, historyBytes: 0 }
}

/**
 * Keys arrive in order, so a group is complete once a key falls outside it, and only the largest groups need to be
 * kept.
 */
class PrefixGroups {
  readonly #query: PrefixUsageQuery
  readonly #total: PrefixUsage
  /** The incomplete groups. Each prefix extends the previous one. */
  readonly #open: PrefixUsage[] = []
  #largest: PrefixUsage[] = []
  #count = 0

  constructor(query: PrefixUsageQuery) {
    this.#query = query
    this.#total = emptyUsage(query.prefix)
  }

  of(key: string): PrefixUsage {
    const prefix = this.#prefixOf(key)
    for (let last = this.#open.at(-1); last !== undefined; last = this.#open.at(-1)) {
      if (last.prefix === prefix) return last
      if (prefix.startsWith(last.prefix)) break
      this.#close(last)
      this.#open.pop()
    }
    const usage = emptyUsage(prefix)
    this.#open.push(usage)
    return usage
  }

  finish(): Omit<PrefixUsageResult, 'sample'> {
    for (const usage of this.#open) this.#close(usage)
    this.#trim()
    let bytes = 0
    const weights = this.#largest.filter(({ prefix }) => {
      bytes += prefix.length
      return bytes - prefix.length <= listBytesMax
    })
    return { weights, total: this.#total, more: this.#count > weights.length }
  }

  #prefixOf(key: string): string {
    let end = this.#query.prefix.length
    const keyStart = this.#query.namespaceBytes ?? 0
    for (let level = 0; level < this.#query.depth; level++) {
      // A leading slash does not count as a level, because in most stores it would be the only group.
      const slash = key.indexOf('/', Math.max(keyStart + 1, end))
      if (slash < 0) break
      end = slash + 1
    }
    return key.slice(0, end)
  }

  #close(usage: PrefixUsage): void {
    for (const measure of measures) this.#total[measure] += usage[measure]
    this.#count++
    if (this.#largest.push(usage) >= 2 * this.#query.limit) this.#trim()
  }

  #trim(): void {
    const { order, limit } = this.#query
    const weigh = (usage: PrefixUsage) => (order === 'totalBytes' ? usage.bytes + usage.historyBytes : usage[order])
    this.#largest = this.#largest.sort((a, b) => weigh(b) - weigh(a) || (a.prefix < b.prefix ? -1 : 1)).slice(0, limit)
  }
}
