/**
 * A running member's reaction to damage, wherever it was found.
 *
 * The member keeps serving until a peer can repair it, because three members with one bad row each must not all leave.
 * Only a halted member, which cannot apply its log any more, leaves at once. `fetch-state.ts` performs the repair when
 * the data directory is opened again. That needs an intact log, so the member first replaces any damaged segment.
 */
import { backOffMs } from '../../../base/back-off.ts'
import { type Clock, sleep } from '../../../platform/io/clock.ts'
import { errorCode, type Files } from '../../../platform/io/files.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { StorageError } from '../../../storage/engine/storage-error.ts'
import type { Member } from '../member.ts'
import type { PeerLink } from '../peers/peer-link.ts'
import { estimateSpaceForRows } from '../transfer/receiver-space.ts'
import { type DamageMarker, writeMarker } from './records.ts'
import { surveyPeers } from './sources.ts'
import { RepairImpossible } from './status.ts'
import type { RepairTracker } from './tracker.ts'

const surveyIntervalMs = 1_000
/** The time for which a member serves again after an attempt to repair it has failed. */
const firstRetryMs = 5_000
const maxRetryMs = 10 * 60_000
/** After this many attempts the member asks for help, although it keeps trying. */
const attemptsBeforeObstacle = 3

export interface DamageMonitorOptions {
  readonly member: Member
  /** The marker that the member's state had when it was opened. */
  readonly marker: DamageMarker | undefined
  /** The directory that contains `state`. */
  readonly directory: string
  readonly tracker: RepairTracker
  readonly peers: Pick<PeerLink, 'call'>
  readonly files: Files
  readonly clock: Clock
  readonly logger: Logger
  readonly onRepairNeeded: () => void
  readonly onFatal: (error: unknown) => void
}

export class DamageMonitor {
  readonly #options: DamageMonitorOptions
  readonly #stop = new AbortController()
  /** The latest write of the marker. Resolves with whether it succeeded. */
  #marking = Promise.resolve(false)
  #attempts: number
  #isHalted = false
  #isLeaving = false
  #hasServed = false
  /** True if the state is damaged and a peer's is not, so that clients are better off there. */
  hasHealthierPeer = false

  constructor(options: DamageMonitorOptions) {
    const { member, marker, tracker } = options
    const { engine } = member.machine
    this.#options = options
    this.#attempts = marker?.attempts ?? 0
    if (marker === undefined) tracker.onHealthy()
    else engine.damage.report(new StorageError('Damaged', engine.directory, marker.damage))
    void member.published.then(() => {
      this.#hasServed = true
    }) // never rejects
  }

  start(): void {
    const { member, tracker, onFatal } = this.#options
    member.machine.engine.damage.listen(({ message }) => {
      if (this.#stop.signal.aborted) return
      tracker.onDamage(message)
      this.#waitForSource().catch(onFatal)
    })
  }

  /** Resolves once nothing more is written to the state's directory. */
  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#marking
  }

  /** The only member of a cluster stays up if it has clients, which can still read what is intact. */
  onHalted(damage: Error): void {
    if (this.#stop.signal.aborted) return
    const { onFatal } = this.#options
    this.#isHalted = true
    if (this.#otherMembers().length > 0) {
      // Without the marker, the member would run into the same damage again and again.
      this.#mark().then((isMarked) => isMarked || onFatal(damage), onFatal)
      this.#leave()
    } else if (!this.#hasServed) onFatal(new RepairImpossible('alone', damage.message))
  }

  get #isDone(): boolean {
    return this.#isLeaving || this.#stop.signal.aborted
  }

  async #waitForSource(): Promise<void> {
    const { member, tracker, peers, clock, logger } = this.#options
    const attempts = this.#attempts
    const retryAtMs = clock.monotonicMs() + (attempts === 0 ? 0 : backOffMs(attempts - 1, firstRetryMs, maxRetryMs))
    // Nothing would ever remove the marker of a cluster's only member.
    if (this.#otherMembers().length > 0) {
      await this.#mark()
      if (!this.#stop.signal.aborted) await member.stepDown()
    }
    while (!this.#isDone) {
      const ids = this.#otherMembers()
      const { sources, hasOldPeers } = await surveyPeers({ peers, ids, minIndex: member.logMarkedIndex, logger })
      const lacksSpace = await this.#lacksSpace()
      if (this.#isDone) return
      this.hasHealthierPeer = sources.length > 0
      const obstacle = tracker.findObstacle({ isAlone: ids.length === 0 }) ?? (hasOldPeers ? 'oldPeers' : undefined)
      if (obstacle !== undefined) tracker.onObstacle(obstacle)
      else if (sources.length === 0) tracker.onNoSource()
      else if (lacksSpace) tracker.onObstacle('noSpace')
      else if (clock.monotonicMs() < retryAtMs) {
        if (attempts >= attemptsBeforeObstacle) tracker.onObstacle('transfersFail')
      } else if (await member.background.scrubber.prepareLogsForReopen()) {
        if (this.#isDone) return
        this.#attempts = attempts + 1
        if (await this.#mark()) this.#leave()
      }
      await sleep(clock, surveyIntervalMs, this.#stop.signal)
    }
  }

  /** A damaged state may not open again, so the member must not close it for a transfer that cannot fit. */
  async #lacksSpace(): Promise<boolean> {
    const { member, files, directory, logger } = this.#options
    const freeBytes = await files.freeBytes?.(directory).catch((error: unknown) => {
      logger.debug('cannot read the free disk space', { error })
      return undefined
    })
    if (freeBytes === undefined || member.stopping) return false
    const { engine, logicalBytes } = member.machine
    return freeBytes < estimateSpaceForRows(engine.sizes().totalBytes, logicalBytes)
  }

  #otherMembers(): bigint[] {
    const { machine, memberId } = this.#options.member
    return machine.membership.members().flatMap(({ id }) => (id === memberId ? [] : [id]))
  }

  #mark(): Promise<boolean> {
    const { files, directory, tracker, logger } = this.#options
    const marker = { damage: tracker.status.damage, halted: this.#isHalted, attempts: this.#attempts }
    this.#marking = this.#marking.then(async () => {
      try {
        await writeMarker(files, directory, marker)
        return true
      } catch (error) {
        if (errorCode(error) === undefined) throw error
        logger.error('cannot mark the state as damaged: a repair needs a disk that accepts writes', { error })
        return false
      }
    })
    return this.#marking
  }

  #leave(): void {
    if (this.#isDone) return
    this.#isLeaving = true
    this.#options.onRepairNeeded()
  }
}
