/** Reads the base and the changes that lead to a point in an archive. */

import { formatTime } from '../../base/human-time.ts'
import { showProgress } from '../../platform/command-line/progress.ts'
import type { EtcdDatabase } from '../../state/etcd-database/database.ts'
import { openSnapshotDatabase } from '../../state/etcd-database/open-snapshot.ts'
import { eventKeyValue } from '../../state/mvcc/write/copy-events.ts'
import { SnapshotFile } from '../../storage/etcd-files/snapshot-file.ts'
import type { LocalCopy } from '../backup/snapshot-store.ts'
import { type Archive, ArchiveDamaged } from './archive.ts'
import { fetchBase } from './base-file.ts'
import { type ChainLink, type GenerationExtent, readChain } from './chain.ts'
import { chooseGenerations, type RestorePoint } from './choose-generation.ts'
import { Completeness } from './completeness.ts'
import { mergeOutages, staleMsMax } from './outages.ts'
import type { ArchiveRecord, Outage } from './segment.ts'
import { SegmentCache } from './segment-cache.ts'

export interface ReplayOptions extends RestorePoint {
  /** Accepts a point whose keys are known but whose users or leases may be out of date. */
  readonly keysOnly?: boolean
  readonly signal?: AbortSignal
}

/** The end of an outage that has not ended: the largest time that can be formatted. */
const openEndMs = 8.64e15

export class Replay implements AsyncDisposable {
  readonly base: EtcdDatabase
  /** The last revision replayed, and when it arrived. Final once `changes` has been read to the end. */
  reached: {
    readonly revision: number
    readonly timeMs: number
    /** Every change that was made before this time is included. Not set if the point is a revision. */
    readonly completeUntilMs?: number
  }
  /**
   * Set if the readable chain ends before a poll had confirmed the point. Users and leases may then be as old as this
   * time. Final once `changes` has been read to the end.
   */
  lastPollMs: number | undefined
  readonly #archive: Archive
  readonly #extent: GenerationExtent
  readonly #point: ReplayOptions
  readonly #baseCopy: LocalCopy
  #cache: SegmentCache | undefined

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
    let damage: unknown
    for (const extent of await chooseGenerations(archive, point)) {
      let copy: LocalCopy | undefined
      try {
        copy = await fetchBase(archive, extent.first, point.signal)
        return new Replay(archive, extent, point, copy, await openSnapshotDatabase(await SnapshotFile.open(copy.path)))
      } catch (error) {
        await copy?.[Symbol.asyncDispose]()
        if (!(error instanceof ArchiveDamaged)) throw error
        damage ??= error
      }
    }
    throw damage
  }

  /**
   * Yields the changes after the base, up to the point. Can be called more than once.
   * @param label describes this pass in the progress line
   * @throws ArchiveDamaged if a segment before the point is damaged; Error, at the end, if the point is in an outage
   */
  async *changes(label: string): AsyncGenerator<readonly ArchiveRecord[]> {
    const { timeMs, revision } = this.#point
    const { generation, first } = this.#extent
    using progress = showProgress({ label, unit: 'segments', total: generation.segments.length })
    this.reached = first
    const outages: Outage[] = []
    const completeness = new Completeness(timeMs, this.#point.keysOnly)
    let isComplete = false
    // The arrival time of the last included change to keys or users.
    let pointMs = first.timeMs
    if (this.#archive.isRemote) this.#cache ??= await SegmentCache.open(this.#archive)
    const source = this.#cache ?? this.#archive
    try {
      for await (const link of readChain(this.#archive, generation, { read: (name) => source.read(name) })) {
        this.throwIfAborted()
        outages.push(...(link.header.outages ?? []))
        deriveOutages(link, outages)
        completeness.add(link)
        if (!isComplete) {
          const selection = this.#selectRecords(link.records)
          isComplete = selection.isComplete
          pointMs = selection.included.findLast((each) => 'events' in each || each.state.auth)?.timeMs ?? pointMs
          yield selection.included
        }
        progress.add(1)
        const { timeMs: completeMs, confirmed } = link.header
        this.lastPollMs = completeMs < this.reached.timeMs ? confirmed?.timeMs : undefined
        // An outage is recorded only when it ends, so read on until the archive is known to be complete at the point.
        if (completeMs >= (timeMs ?? (isComplete ? pointMs : Number.POSITIVE_INFINITY))) break
      }
    } catch (error) {
      // The segments after the requested revision could only add changes to leases and users.
      if (!(error instanceof ArchiveDamaged && this.reached.revision === revision)) throw error
    }
    if (revision === undefined) this.reached = { ...this.reached, completeUntilMs: completeness.untilMs }
    if (timeMs !== undefined) this.#rejectTimeInOutage(mergeOutages(outages), timeMs)
    else if (!this.#point.keysOnly) this.#rejectUnknownUsers(mergeOutages(outages), pointMs)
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
    await this.#cache?.[Symbol.asyncDispose]()
  }

  #rejectTimeInOutage(outages: readonly Outage[], timeMs: number): void {
    const outage = outages.find(({ fromMs, toMs }) => fromMs < timeMs && timeMs < toMs)
    if (outage === undefined) return
    const { fromMs, toMs, fromRevision, toRevision } = outage
    if (fromRevision === toRevision && this.#point.keysOnly) return
    const remedy =
      fromRevision === toRevision
        ? `No key changed, but users or leases may have: give revision ${toRevision}`
        : `The changes of that period arrived later, without their times: give a revision from ${fromRevision} to ${toRevision}`
    throw new Error(
      `the state at ${formatTime(timeMs)} is unknown, because the archiver was disconnected or behind from ` +
        `${formatTime(fromMs)} to ${formatTime(toMs)}. ${remedy}, or another time`,
    )
  }

  #rejectUnknownUsers(outages: readonly Outage[], pointMs: number): void {
    const outage = outages.find(({ fromMs, usersKnownMs = 0 }) => fromMs < pointMs && pointMs < usersKnownMs)
    if (outage === undefined) return
    throw new Error(
      `the users and roles at revision ${this.reached.revision} are unknown, because they changed while the archiver was ` +
        `disconnected or behind: give revision ${outage.toRevision} or later, or add --allow-stale-users to accept ` +
        `those of ${formatTime(outage.fromMs - staleMsMax)}`,
    )
  }

  #selectRecords(records: readonly ArchiveRecord[]): {
    readonly included: readonly ArchiveRecord[]
    readonly isComplete: boolean
  } {
    const { timeMs = Number.POSITIVE_INFINITY, revision = Number.POSITIVE_INFINITY } = this.#point
    const included: ArchiveRecord[] = []
    for (const record of records) {
      if (record.timeMs > timeMs) return { included, isComplete: true }
      if ('state' in record) {
        // The cluster has moved past the requested revision, so what follows may be newer than that revision.
        if (this.reached.revision === revision && (record.state.outageUntilRevision ?? 0) > revision)
          return { included, isComplete: true }
        included.push(record)
        continue
      }
      const events = record.events.filter((event) => eventKeyValue(event).modRevision <= revision)
      const last = events.at(-1)
      if (last !== undefined) {
        this.reached = { revision: eventKeyValue(last).modRevision, timeMs: record.timeMs }
        included.push({ ...record, events })
      }
      if (events.length < record.events.length) return { included, isComplete: true }
    }
    return { included, isComplete: false }
  }
}

/**
 * Stored segments of release 0.2 have only the start of an outage, and the revision that ends it. Such an outage stays open in
 * `outages` until that revision arrives.
 */
function deriveOutages({ header, records }: ChainLink, outages: Outage[]): void {
  const first = records.find((record) => 'events' in record)?.events[0]
  let revision = first === undefined ? header.revision : eventKeyValue(first).modRevision - 1
  for (const record of records) {
    if ('state' in record) {
      const { outageUntilRevision: toRevision } = record.state
      if (toRevision === undefined || header.confirmed !== undefined) continue
      outages.push({ fromMs: record.timeMs + staleMsMax, toMs: openEndMs, fromRevision: revision, toRevision })
      continue
    }
    revision = record.events.at(-1)?.kv?.modRevision ?? revision
    for (const [index, outage] of outages.entries())
      if (outage.toMs === openEndMs && outage.toRevision <= revision)
        outages[index] = { ...outage, toMs: record.timeMs }
  }
}
