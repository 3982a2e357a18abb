/**
 * Finds damage before a client or a restart does. It checks the directories every few seconds, and all files once a day
 * and after a crash.
 *
 * Damage to the state goes to `Engine.damage`. Damage to a log is repaired here, because the member's memory still holds
 * everything that the log protects. Files are deleted all the time, so a fault counts only if its file is still in use.
 */
import { basename, join } from 'node:path'
import { errorMessage } from '../../../base/error-message.ts'
import type { ScrubStatus } from '../../../generated/keelson/scrub.ts'
import { type Clock, sleep, whenAborted } from '../../../platform/io/clock.ts'
import type { Files } from '../../../platform/io/files.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { damageError, readError } from '../../../storage/engine/damage.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import type { WrittenSegment } from '../../../storage/wal/verify-segment.ts'
import type { HistoryCheck } from '../history/history-check.ts'
import { DirectoryCheck } from './directory-check.ts'
import { noScrubRecord, readScrubRecord, type ScrubRecord, writeScrubRecord } from './scrub-record.ts'
import {
  type ScrubbedFile,
  type ScrubbedLog,
  type VerifiedFile,
  type VerifyFiles,
  verifyInThread,
} from './verify-files.ts'

const MiB = 1024 * 1024
const checkIntervalMs = 2_000
const scrubIntervalMs = 24 * 3_600_000
/** A member that has just started is busy catching up and filling its caches. */
const startDelayMs = 5 * 60_000
const retryMs = 3_600_000
/** A page costs several times the CPU time of as many bytes in a file, and a member also hashes pages for its peers. */
const backgroundRate = { bytesPerSecond: 4 * MiB, pagePauseMs: 2_000 }
const requestedRate = { bytesPerSecond: 128 * MiB, pagePauseMs: 8 }
/** A damaged segment is deleted once its entries are committed, which needs a quorum. */
const logRepairWaitMs = 30_000
const logRepairPollMs = 50
/** The member logs `neededSegmentAdvice` when this many consecutive checks have found a damaged segment. */
const checksBeforeAdvice = 5
const neededSegmentAdvice =
  'a damaged WAL segment is still needed: do not restart this member; restore the quorum, or write a few keys if the cluster is idle'

export interface ScrubberOptions {
  readonly files: Files
  readonly clock: Clock
  readonly logger: Logger
  readonly directory: { readonly member: string }
  readonly engine: Engine
  readonly wal: ScrubbedLog
  readonly regionLog?: ScrubbedLog | undefined
  readonly history?: Pick<HistoryCheck, 'compareFullHashes'>
  /** Defaults to a worker thread for each scrub. */
  readonly verifyFiles?: VerifyFiles | undefined
  readonly onFatal: (error: unknown) => void
}

type Status = { -readonly [field in keyof ScrubStatus]: ScrubStatus[field] }

interface Plan {
  readonly bytesPerSecond: number
  /** The pause between the pages that are compared with the peers. */
  readonly pagePauseMs: number
  /** The table files up to this number are skipped. */
  readonly lastTable: number
}

const idle: ScrubStatus = {
  running: false,
  complete: false,
  verifiedBytes: 0,
  totalBytes: 0,
  damage: [],
  repaired: [],
  error: '',
}

export class Scrubber {
  /** Since the member opened its state. */
  readonly counters = { verifiedBytes: 0, logRepairs: 0 }
  readonly #options: ScrubberOptions
  readonly #logs: readonly ScrubbedLog[]
  readonly #directories: DirectoryCheck
  readonly #verifyFiles: VerifyFiles
  readonly #stopped = new AbortController()
  #record = noScrubRecord
  #loss: Error | undefined
  #watching: Promise<void> | undefined
  #verifyingLogs: Promise<void> | undefined
  #rechecking: Promise<unknown> | undefined
  /** The retired segments, if nothing but read errors has retired them. */
  #unreadableSegments: ScrubbedFile[] | undefined
  #scrub: { readonly status: Status; readonly canceled: AbortController; readonly done: Promise<void> } | undefined

  constructor(options: ScrubberOptions) {
    this.#options = options
    const { files, directory, wal, regionLog } = options
    this.#verifyFiles = options.verifyFiles ?? verifyInThread
    this.#logs = regionLog === undefined ? [wal] : [wal, regionLog]
    this.#directories = new DirectoryCheck(
      files,
      directory.member,
      this.#logs.map((log) => log.directory),
    )
  }

  /** When the last complete scrub of this state finished, in Unix milliseconds, or 0. */
  get completedMs(): number {
    return this.#record.completedMs
  }

  /** True while a damaged segment is still needed, so that the member could not start again. */
  get #hasDamagedLog(): boolean {
    return this.#logs.some(({ hasRetiredSegments }) => hasRetiredSegments)
  }

  get #isOnDisk(): boolean {
    return this.#options.files.identify !== undefined
  }

  start(): void {
    if (this.#isOnDisk) this.#watching = this.#watch()
  }

  /** Resolves once the scrubber no longer uses the engine or the log. */
  async close(): Promise<void> {
    this.#stopped.abort()
    this.#scrub?.canceled.abort()
    await Promise.all([this.#watching, this.#verifyingLogs, this.#rechecking, this.#scrub?.done])
  }

  /** See `DirectoryCheck.findLostDirectory`. Finds no new loss after `close`, because a repair may then replace a log's directory. */
  async findLostDirectory(): Promise<Error | undefined> {
    const lost = this.#isOnDisk ? await this.#directories.findLostDirectory() : undefined
    if (!this.#stopped.signal.aborted) this.#loss = lost
    return this.#loss
  }

  get isRunning(): boolean {
    return this.#scrub?.status.running === true
  }

  /** Starts a scrub of all files. It replaces a running one, which may have passed a file before that was damaged. */
  scrubNow({ background }: { readonly background: boolean }): void {
    this.#begin({ ...(background ? backgroundRate : requestedRate), lastTable: 0 })
  }

  /**
   * Verifies the logs, and starts to replace any damaged segment, which only a running member can do. Returns false
   * while such a segment is still needed, and after `close`. An error that is not damage is only logged, so that it
   * cannot prevent the repair of the state.
   */
  async prepareLogsForReopen(): Promise<boolean> {
    const { signal } = this.#stopped
    if (this.#isOnDisk && !this.#hasDamagedLog && !signal.aborted) {
      this.#verifyingLogs ??= this.#verifyLogs(signal)
        .catch((error: unknown) => {
          if (!signal.aborted) this.#options.logger.warn('cannot verify the WAL', { error })
        })
        .finally(() => {
          this.#verifyingLogs = undefined
        })
      await this.#verifyingLogs
    }
    return !signal.aborted && !this.#hasDamagedLog
  }

  /**
   * Verifies the state after a read error. Returns true if neither this check nor another reader has met damage meanwhile.
   * @param withLogs also requires logs that can be opened again
   * @throws an error that is not damage, also after `close`
   */
  recheck({ withLogs }: { readonly withLogs: boolean }): Promise<boolean> {
    const { signal } = this.#stopped
    const result = this.#recheckState(signal).then((isIntact) => isIntact && (!withLogs || this.#recheckLogs(signal)))
    this.#rechecking = Promise.allSettled([result])
    return result
  }

  async #recheckState(signal: AbortSignal): Promise<boolean> {
    signal.throwIfAborted()
    const { engine } = this.#options
    const { reports } = engine.damage
    // Both steps may write.
    if (engine.failure === undefined) {
      await engine.memtables?.retryFlush()
      await this.#verifyMetadata({ ...idle })
    }
    const job = { files: this.#listTables(0), bytesPerSecond: requestedRate.bytesPerSecond }
    for await (const table of this.#verifyFiles(job, signal)) if (this.#reportTable(table) !== undefined) break
    return engine.damage.reports === reports
  }

  /** A halted member cannot replace a retired segment, and need not if that segment is readable again. */
  async #recheckLogs(signal: AbortSignal): Promise<boolean> {
    if (await this.prepareLogsForReopen()) return true
    if (this.#unreadableSegments === undefined) return false
    const files = [...this.#unreadableSegments, ...this.#listSegments()]
    const job = { files, bytesPerSecond: requestedRate.bytesPerSecond }
    for await (const { file, fault } of this.#verifyFiles(job, signal)) {
      if (fault !== undefined && this.#logs.some((log) => log.holds(file.path))) return false
    }
    return this.#unreadableSegments !== undefined
  }

  /** Returns the status of the latest scrub once that has finished, or after `waitMs`. */
  async waitForStatus(waitMs: number): Promise<ScrubStatus> {
    const waited = new AbortController()
    await Promise.race([this.#scrub?.done, sleep(this.#options.clock, waitMs, waited.signal)])
    waited.abort()
    return { ...(this.#scrub?.status ?? idle) }
  }

  async #watch(): Promise<void> {
    const { files, clock, logger, engine } = this.#options
    const { signal } = this.#stopped
    let earliestMs = clock.monotonicMs() + startDelayMs
    this.#record = await readScrubRecord(files, engine.directory).catch((error: unknown) => {
      logger.warn('cannot read the time of the last scrub', { error })
      return noScrubRecord
    })
    // The start has read none of the older tables, and a crash or a volume's move is a likely time for damage. An interrupted
    // scrub is finished first and then repeated, because frequent crashes would keep a scrub that starts over from reaching
    // the last tables.
    if (engine.lastStop !== undefined && ('crashed' in engine.lastStop || 'moved' in engine.lastStop))
      await this.#save({ ...this.#record, owedScrubs: this.#record.lastTable > 0 ? 2 : 1 })
    let checksWithDamage = 0
    for (; !signal.aborted; await sleep(clock, checkIntervalMs, signal)) {
      await this.#checkDirectories().catch((error: unknown) =>
        logger.debug('cannot check the data directory', { error }),
      )
      checksWithDamage = this.#hasDamagedLog ? checksWithDamage + 1 : 0
      if (checksWithDamage === checksBeforeAdvice) logger.error(neededSegmentAdvice)
      // The wall clock may have been set back.
      const isDue = this.#record.owedScrubs > 0 || Math.abs(clock.wallMs() - this.completedMs) >= scrubIntervalMs
      if (!isDue || clock.monotonicMs() < earliestMs || this.isRunning) continue
      earliestMs = clock.monotonicMs() + retryMs
      this.#begin({ ...backgroundRate, lastTable: this.#record.lastTable })
    }
  }

  async #checkDirectories(): Promise<void> {
    const { engine, onFatal } = this.#options
    const lost = await this.findLostDirectory()
    if (this.#stopped.signal.aborted) return
    if (lost !== undefined) {
      this.#stopped.abort()
      return onFatal(lost)
    }
    await engine.liveFiles?.checkDirectory()
    for (const current of this.#logs.flatMap(({ segments }) => segments.slice(-1))) {
      const fault = await this.#directories.findSegmentFault(current)
      if (fault !== undefined) await this.#retire(current, fault)
    }
  }

  #begin(plan: Plan): void {
    if (this.#stopped.signal.aborted) return
    const previous = this.#scrub
    previous?.canceled.abort()
    const canceled = new AbortController()
    const status: Status = { ...idle, running: true }
    const done = Promise.resolve(previous?.done)
      .then(() => this.#run(plan, status, canceled.signal))
      .catch((error: unknown) => {
        status.error = canceled.signal.aborted ? 'the member closed its state' : errorMessage(error)
        if (!canceled.signal.aborted) this.#options.logger.warn('cannot finish the scrub', { error })
      })
      .finally(() => {
        status.running = false
      })
    this.#scrub = { status, canceled, done }
  }

  async #run({ bytesPerSecond, pagePauseMs, lastTable }: Plan, status: Status, signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options
    signal.throwIfAborted()
    if (!this.#isOnDisk) throw new Error('this member keeps its files in memory')
    await this.#checkDirectories()
    await this.#verifyMetadata(status)
    const files = [...this.#listSegments(), ...this.#listTables(lastTable)]
    status.totalBytes = files.reduce((sum, { bytes }) => sum + bytes, 0)
    const segmentDamage: string[] = []
    for await (const { file, fault, isUnreadable } of this.#verifyFiles({ files, bytesPerSecond }, signal)) {
      status.verifiedBytes += file.bytes
      this.counters.verifiedBytes += file.bytes
      const damage = `${file.path} is damaged: ${fault}`
      if (file.kind === 'segment') {
        if (fault !== undefined && (await this.#retire(file, fault, isUnreadable))) segmentDamage.push(damage)
        continue
      }
      const message = this.#reportTable({ file, fault, isUnreadable })
      if (message !== undefined) status.damage = [...status.damage, message]
      await this.#save({ ...this.#record, lastTable: tableNumber(basename(file.path)) })
    }
    if (await this.#waitForLogRepair(signal)) status.repaired = [...status.repaired, ...segmentDamage]
    else status.damage = [...status.damage, ...segmentDamage, neededSegmentAdvice]
    const owedScrubs = lastTable === 0 ? 0 : Math.max(0, this.#record.owedScrubs - 1)
    // The comparison does not resume after a restart, so it must not keep the next scrub from verifying all files.
    await this.#save({ completedMs: clock.wallMs(), lastTable: 0, owedScrubs })
    await this.#compareWithPeers(status, pagePauseMs, signal)
    status.complete = true
    logger.info('finished a scrub', { files: files.length, bytes: status.totalBytes, damage: status.damage })
  }

  /** Returns the damage, unless the table is intact or no longer in use. */
  #reportTable({ file, fault, isUnreadable }: VerifiedFile): string | undefined {
    const { liveFiles, damage, directory } = this.#options.engine
    const name = basename(file.path)
    if (fault === undefined || !liveFiles?.tables().has(name)) return undefined
    return damage.report((isUnreadable ? readError : damageError)(directory, `${name}: ${fault}`)).message
  }

  /** Checksums do not reveal intact rows that are the wrong ones. */
  async #compareWithPeers(status: Status, pagePauseMs: number, signal: AbortSignal): Promise<void> {
    if (status.damage.length > 0) return
    const { clock, history } = this.#options
    const pace = async (): Promise<void> => {
      await sleep(clock, pagePauseMs, signal)
      signal.throwIfAborted()
    }
    const difference = await Promise.race([history?.compareFullHashes(pace), whenAborted(signal)])
    signal.throwIfAborted()
    if (difference !== undefined) status.damage = [difference]
  }

  async #verifyMetadata(status: Status): Promise<void> {
    const { engine, logger } = this.#options
    const repaired = await engine.liveFiles?.verifyMetadata()
    if (engine.damage.first !== undefined) status.damage = [engine.damage.first.message]
    if (repaired === undefined) return
    this.counters.logRepairs++
    status.repaired = [repaired]
    logger.warn("replaced RocksDB's damaged log", { reason: repaired, advice: 'check the disk' })
  }

  async #verifyLogs(signal: AbortSignal): Promise<void> {
    const { bytesPerSecond } = requestedRate
    for await (const { file, fault, isUnreadable } of this.#verifyFiles(
      { files: this.#listSegments(), bytesPerSecond },
      signal,
    )) {
      if (file.kind === 'segment' && fault !== undefined) await this.#retire(file, fault, isUnreadable)
    }
  }

  #listSegments(): ScrubbedFile[] {
    return this.#logs.flatMap(({ segments }) => segments).map(toScrubbedFile)
  }

  #listTables(lastTable: number): ScrubbedFile[] {
    const { engine } = this.#options
    return [...(engine.liveFiles?.tables() ?? [])]
      .filter(([name]) => tableNumber(name) > lastTable)
      .sort(([a], [b]) => tableNumber(a) - tableNumber(b))
      .map(([name, bytes]) => ({ kind: 'table', path: join(engine.directory, name), bytes }))
  }

  /** Returns false if the segment is no longer in use. The log's owner deletes it if it needs a new snapshot marker first. */
  async #retire({ path, sequence }: WrittenSegment, reason: string, isUnreadable = false): Promise<boolean> {
    const { logger } = this.#options
    const wal = this.#logs.find(({ segments }) => segments.some((segment) => segment.path === path))
    if (wal === undefined) return false
    this.counters.logRepairs++
    logger.warn('replacing a damaged WAL segment', { file: path, reason, advice: 'check the disk' })
    const earlier = this.#hasDamagedLog ? this.#unreadableSegments : []
    const retiring = wal.segments.filter((segment) => segment.sequence <= sequence).map(toScrubbedFile)
    this.#unreadableSegments = isUnreadable ? earlier?.concat(retiring) : undefined
    await wal.retire(sequence)
    await wal.release(0)
    return true
  }

  /** Returns true once no damaged segment is left. */
  async #waitForLogRepair(signal: AbortSignal): Promise<boolean> {
    const { clock } = this.#options
    const endMs = clock.monotonicMs() + logRepairWaitMs
    while (this.#hasDamagedLog && clock.monotonicMs() < endMs) {
      await sleep(clock, logRepairPollMs, signal)
      signal.throwIfAborted()
    }
    return !this.#hasDamagedLog
  }

  async #save(record: ScrubRecord): Promise<void> {
    const { files, engine, logger } = this.#options
    this.#record = record
    await writeScrubRecord(files, engine.directory, record).catch((error: unknown) =>
      logger.debug('cannot save the progress of the scrub', { error }),
    )
  }
}

function toScrubbedFile(segment: WrittenSegment): ScrubbedFile {
  return { kind: 'segment', ...segment }
}

function tableNumber(name: string): number {
  return Number.parseInt(name, 10)
}
