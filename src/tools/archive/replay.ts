/** Finds a point in an archive, and reads the base and the changes that lead to it. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { formatTime } from '../../base/human-time.ts'
import type { EtcdDatabase } from '../../server/member/etcd-files/database.ts'
import { SnapshotFile } from '../../server/member/etcd-files/snapshot-file.ts'
import { eventKeyValue } from '../../state/mvcc/copy-events.ts'
import type { LocalCopy } from '../backup/snapshot-store.ts'
import { showProgress } from '../command-line/progress.ts'
import { type Archive, ArchiveDamaged } from './archive.ts'
import { type GenerationExtent, listExtents, readChain } from './chain.ts'
import type { ArchiveRecord } from './segment.ts'
import { verifyBase } from './verify.ts'

/** A time or a revision. If neither is set, the point is the newest archived state. */
export interface RestorePoint {
  readonly timeMs?: number
  readonly revision?: number
}

export interface ReplayOptions extends RestorePoint {
  readonly signal?: AbortSignal
}

interface Outage {
  readonly sinceMs: number
  readonly untilRevision: number
}

/** A restored state may be this much older than the requested time, so that a brief reconnect is not a gap. */
const staleMsMax = 2000

export class Replay implements AsyncDisposable {
  readonly base: EtcdDatabase
  /** The last revision replayed, and when it arrived. Final once `changes` has been read to the end. */
  reached: { readonly revision: number; readonly timeMs: number }
  readonly #archive: Archive
  readonly #extent: GenerationExtent
  readonly #point: ReplayOptions
  readonly #baseCopy: LocalCopy
  /** Holds downloaded segments, because a restore reads them three times. */
  #cacheDirectory: string | undefined
  readonly #cached = new Set<string>()

  private constructor(
    archive: Archive,
    extent: GenerationExtent,
    point: ReplayOptions,
    baseCopy: LocalCopy,
    base: EtcdDatabase,
  ) {
    this.#archive = archive
    this.#extent = extent
    this.#point = point
    this.#baseCopy = baseCopy
    this.base = base
    this.reached = extent.first
  }

  /** @throws Error that lists the restorable spans if the archive does not cover the point; ArchiveDamaged */
  static async open(archive: Archive, point: ReplayOptions): Promise<Replay> {
    const { extents, damage, listing } = await listExtents(archive)
    const extent = await preferCaughtUpExtent(archive, extents, chooseExtent(extents, point), point)
    // If segment 0 of the newest generation is damaged, the newest archived state is unknown.
    const isUncertain = listing.generations.at(-1)?.id !== extents.at(-1)?.generation.id
    if (extent === undefined || (isUncertain && point.timeMs === undefined && point.revision === undefined)) {
      const spans = extents.map(describeExtent).join('; ') || 'nothing'
      const problems = damage.map(({ message }) => `. ${message}`).join('')
      const isLater = (point.timeMs ?? 0) > (extents.at(-1)?.last?.timeMs ?? Number.POSITIVE_INFINITY)
      const hint = isLater ? '. An idle archiver extends this once a minute: wait, or give an earlier time' : ''
      throw new Error(`the archive does not cover ${describePoint(point)}. It covers ${spans}${problems}${hint}`)
    }
    await verifyBase(archive, extent.first, listing.names, point.signal)
    const copy = await archive.fetchBase(extent.first.base, point.signal)
    try {
      return new Replay(archive, extent, point, copy, await (await SnapshotFile.open(copy.path)).database())
    } catch (error) {
      await copy[Symbol.asyncDispose]()
      throw error
    }
  }

  /**
   * Yields the changes after the base, up to the point. Can be called more than once.
   * @param label describes this pass in the progress line
   * @throws ArchiveDamaged if a segment before the point is damaged
   */
  async *changes(label: string): AsyncGenerator<readonly ArchiveRecord[]> {
    const { timeMs = Number.POSITIVE_INFINITY, revision = Number.POSITIVE_INFINITY } = this.#point
    const { generation, first } = this.#extent
    using progress = showProgress({ label, unit: 'segments', total: generation.segments.length })
    this.reached = first
    let outage: Outage | undefined
    try {
      for await (const { header, records } of readChain(this.#archive, generation, (name) => this.#read(name))) {
        this.throwIfAborted()
        const { included, isComplete } = this.#selectRecords(records, timeMs, revision)
        for (const record of included) {
          const untilRevision = 'state' in record ? record.state.outageUntilRevision : undefined
          if (untilRevision !== undefined) outage = { sinceMs: record.timeMs, untilRevision }
        }
        yield included
        progress.add(1)
        if (isComplete || header.timeMs >= timeMs) break
      }
    } catch (error) {
      // The segments after the requested revision could only add changes to leases and users.
      if (!(error instanceof ArchiveDamaged && this.reached.revision === revision)) throw error
    }
    if (outage !== undefined) this.#rejectTimeInOutage(outage)
  }

  /** The source cluster, in hex. */
  get clusterId(): string {
    return this.#extent.first.clusterId
  }

  throwIfAborted(): void {
    this.#point.signal?.throwIfAborted()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.base[Symbol.asyncDispose]()
    await this.#baseCopy[Symbol.asyncDispose]()
    if (this.#cacheDirectory !== undefined) await rm(this.#cacheDirectory, { recursive: true })
  }

  #rejectTimeInOutage({ sinceMs, untilRevision }: Outage): void {
    const { timeMs } = this.#point
    if (timeMs === undefined || this.reached.revision >= untilRevision || timeMs - sinceMs <= staleMsMax) return
    throw new Error(
      `the archiver was disconnected at ${formatTime(timeMs)}, since ${formatTime(sinceMs)}. It fetched the revisions up to ` +
        `${untilRevision} later, without their times: give a revision from ${this.reached.revision} to ${untilRevision}, or another time`,
    )
  }

  #selectRecords(
    records: readonly ArchiveRecord[],
    timeMs: number,
    revision: number,
  ): { readonly included: readonly ArchiveRecord[]; readonly isComplete: boolean } {
    const included: ArchiveRecord[] = []
    for (const record of records) {
      if (record.timeMs > timeMs) return { included, isComplete: true }
      if ('state' in record) {
        included.push(record)
        continue
      }
      const events = record.events.filter((event) => eventKeyValue(event).modRevision <= revision)
      const last = events.at(-1)
      if (last !== undefined) this.reached = { revision: eventKeyValue(last).modRevision, timeMs: record.timeMs }
      included.push({ ...record, events })
      if (events.length < record.events.length) return { included, isComplete: true }
    }
    return { included, isComplete: false }
  }

  async #read(name: string): Promise<Buffer> {
    if (!this.#archive.isRemote) return this.#archive.read(name)
    this.#cacheDirectory ??= await mkdtemp(join(tmpdir(), 'keelson-archive-'))
    const path = join(this.#cacheDirectory, name)
    if (!this.#cached.has(name)) await writeFile(path, await this.#archive.read(name))
    this.#cached.add(name)
    return readFile(path)
  }
}

/**
 * Consecutive generations overlap while the newer base is saved. In the overlap, only the older generation has accurate
 * arrival times, so this function chooses the oldest intact generation that covers the point.
 */
function chooseExtent(extents: readonly GenerationExtent[], point: RestorePoint): GenerationExtent | undefined {
  const field = point.revision === undefined ? 'timeMs' : 'revision'
  const wanted = point[field]
  if (wanted === undefined) return extents.at(-1)
  const started = extents.filter(({ first }) => first[field] <= wanted)
  const covering = started.filter(({ last }) => last !== undefined && wanted <= last[field])
  if (field === 'revision' && new Set(covering.map(({ first }) => first.history)).size > 1) {
    const spans = covering.map(describeExtent).join('; ')
    throw new Error(
      `revision ${wanted} is ambiguous, because the cluster was replaced or restored (${spans}): give a time instead`,
    )
  }
  const newest = started.at(-1)
  return covering[0] ?? (newest?.last === undefined ? newest : undefined)
}

/**
 * A base can be older than the end of the previous generation, which kept recording while the base was saved. Returns
 * the previous generation if the chosen one had not caught up with it by the requested time.
 */
async function preferCaughtUpExtent(
  archive: Archive,
  extents: readonly GenerationExtent[],
  chosen: GenerationExtent | undefined,
  { timeMs, revision }: RestorePoint,
): Promise<GenerationExtent | undefined> {
  const previous = chosen && extents[extents.indexOf(chosen) - 1]
  const end = previous?.last
  if (chosen === undefined || end === undefined || revision !== undefined) return chosen
  const overlaps = end.history === chosen.first.history && end.revision > chosen.first.revision
  if (!overlaps || (timeMs !== undefined && timeMs - end.timeMs > staleMsMax)) return chosen
  for await (const { records } of readChain(archive, chosen.generation)) {
    const reachesEnd = (record: ArchiveRecord): boolean =>
      'events' in record && record.events.some((event) => eventKeyValue(event).modRevision >= end.revision)
    const caughtUp = records.find(reachesEnd)
    if (caughtUp !== undefined) return timeMs === undefined || caughtUp.timeMs <= timeMs ? chosen : previous
  }
  return previous
}

function describePoint({ timeMs, revision }: RestorePoint): string {
  if (revision !== undefined) return `revision ${revision}`
  return timeMs === undefined ? 'its newest state' : formatTime(timeMs)
}

function describeExtent({ first, last }: GenerationExtent): string {
  if (last === undefined) return `${formatTime(first.timeMs)} (revision ${first.revision}) up to a damaged segment`
  return `${formatTime(first.timeMs)} to ${formatTime(last.timeMs)} (revisions ${first.revision} to ${last.revision})`
}
