/**
 * Replaces a member's state with a peer's, to catch up or to repair.
 *
 * Every replacement takes the same steps, and one runs at a time:
 *
 * 1. Receive and verify the new state next to the old one. The member keeps running, and a failure changes nothing.
 * 2. Stop the member, and durably join the log to the new state.
 * 3. Swap the states, and open a member as a start does.
 *
 * A failure after step 1 is fatal, and the next start completes the swap or undoes it.
 */
import { defined } from '../../../base/assert.ts'
import { hexId } from '../../../base/bytes.ts'
import { RequestError } from '../../../rules/errors.ts'
import { hasLostRows } from '../../../storage/engine/damage.ts'
import type { Markers } from '../condition/markers.ts'
import { mayDiffer, type Verdict } from '../condition/transitions.ts'
import { stateDirectories } from '../data-files.ts'
import { deleteKeptLog } from '../directory/full-disk.ts'
import type { Log } from '../loop/log.ts'
import type { Member } from '../member.ts'
import { isRepairSnapshot, type PeerReport } from '../repair/calls.ts'
import { compareLogs, planLog } from '../repair/log-plan.ts'
import type { Promises } from '../repair/promises.ts'
import { listNames } from '../repair/read-error.ts'
import { addRepair, noRepairs, readHistory, writeHistory } from '../repair/records.ts'
import { keepLog, promisesToKeep, restartLog } from '../repair/running-target.ts'
import { StatelessTarget } from '../repair/stateless-target.ts'
import { walOptions } from '../start-options.ts'
import type { TracedMessage } from '../tracing/traced-message.ts'
import { DeliveredFiles } from '../transfer/delivered-files.ts'
import { chooseFormat, type ReceiverStatus, type SnapshotFormat, type SnapshotOffer } from '../transfer/file-offer.ts'
import { swapInNextState } from '../transfer/incoming-state.ts'
import type { Generation } from './generation.ts'
import type { MarkerQueue } from './marker-queue.ts'
import type { SupervisorOptions } from './options.ts'
import { receiveState } from './receive-state.ts'

/** Receives a snapshot, and then calls `install`. */
type Receive = (install: () => Promise<void>) => Promise<void>

/** The supervisor's part in an installation. */
export interface InstallOwner {
  readonly markers: Markers
  readonly marks: MarkerQueue
  generation(): Generation | undefined
  isBusy(): boolean
  isStopping(): boolean
  /** Surrounds steps 1 to 3. */
  exclusively(work: () => Promise<void>): Promise<void>
  /** Runs steps 2 and 3. `change` closes the member, swaps the states, and returns the promises that the next member must keep. */
  switchState(change: () => Promise<Promises>): Promise<void>
  retryWhileUnreadable(attempt: () => Promise<void>): Promise<void>
  liftVerdict(verdict: Verdict): Promise<void>
}

export class StateInstaller {
  repairs = noRepairs
  readonly delivered: DeliveredFiles
  readonly #options: SupervisorOptions
  readonly #owner: InstallOwner

  constructor(options: SupervisorOptions, owner: InstallOwner) {
    this.#options = options
    this.#owner = owner
    this.delivered = new DeliveredFiles({ ...options, directory: options.directory.member })
  }

  get #current(): Generation {
    return defined(this.#owner.generation(), 'the supervisor has tried to open a state')
  }

  async readRepairs(): Promise<void> {
    this.repairs = await readHistory(this.#options.files, this.#options.directory.member)
  }

  async onStatus(): Promise<ReceiverStatus> {
    const files = await this.delivered.list()
    const generation = this.#owner.generation()
    const isBusy = this.#owner.isBusy() || generation === undefined
    return { isBusy, commit: generation?.member?.consensus.status().commit ?? 0, files }
  }

  async onOffer(offer: SnapshotOffer): Promise<SnapshotFormat> {
    const { config, files, directory } = this.#options
    const receiver = {
      files,
      directory: directory.member,
      engineKind: config.storageEngine,
      isReceiving: this.#owner.isBusy(),
      deliveredBytes: (await this.delivered.list()).reduce((sum, { bytes }) => sum + bytes, 0),
      makeRoom: () => this.#releaseKeptLog(),
    }
    return chooseFormat(receiver, offer).catch((error: unknown) => {
      this.#owner.generation()?.repair?.onOfferRejected(error)
      throw error
    })
  }

  async #releaseKeptLog(): Promise<void> {
    const generation = this.#owner.generation()
    if (generation?.member !== undefined) return generation.member.truncator.releaseKeptLog()
    // Without a state, the log is closed unless a replacement is in progress.
    if (generation !== undefined && !this.#owner.isBusy())
      await this.#owner.exclusively(() => deleteKeptLog(this.#options))
  }

  async onSnapshot(message: TracedMessage, chunks: AsyncIterable<Buffer>): Promise<void> {
    const generation = this.#owner.generation()
    if (this.#owner.isBusy() || generation === undefined) throw new RequestError('SnapshotBusy')
    const { files, directory } = this.#options
    const { member, target, repair, closed } = generation
    const receive: Receive = (install) =>
      this.#owner.exclusively(async () => {
        await member?.history.requireSameHistory(message.from)
        await receiveState(this.#options, this.delivered, message, chunks, install).catch(async (error: unknown) => {
          // Once step 2 has begun, the log may depend on the new state.
          if (!closed.signal.aborted) await files.remove(stateDirectories(directory.member).next)
          throw error
        })
      })
    if (!isRepairSnapshot(message)) return this.#catchUp(member, message, receive)
    if (repair === undefined) throw new RequestError('SnapshotStale')
    // A denied permit ends the transfer, because the quorum may be waiting for the leader's next snapshot.
    return new Promise((endTransfer, reject) => {
      const install = (leader: PeerReport): Promise<void> => {
        if (target instanceof StatelessTarget) return this.#repairStateless(target, leader, message, receive)
        const snapshot = defined(message.snapshot, 'an accepted message has a snapshot')
        const swap = (keepsLog: boolean): Promise<void> => this.#replaceMember(message, keepsLog)
        return receive(() => target.swapWhenSafe(snapshot, swap, endTransfer))
      }
      repair.accept(message, install).then(endTransfer, reject)
    })
  }

  /** Installs the snapshot that Raft sends to a member that is behind the start of the sender's log. */
  async #catchUp(member: Member | undefined, message: TracedMessage, receive: Receive): Promise<void> {
    const requireNeed = (): void => {
      if (this.#owner.isStopping() || !member?.consensus.shouldInstallSnapshot(message))
        throw new RequestError('SnapshotStale')
    }
    requireNeed()
    await receive(() => {
      // During the transfer, the entries may have arrived another way, or the term may have changed. The state is committed,
      // so it is as good as the new leader's, provided that it replaces no entry beyond it.
      const isBeyondLog = member?.stopping === false && member.raftLog.lastIndex < (message.snapshot?.index ?? 0)
      if (!isBeyondLog || this.#owner.isStopping() || this.#options.openRegions !== undefined) requireNeed()
      return this.#replaceMember(message, false)
    })
  }

  #replaceMember(message: TracedMessage, keepsLog: boolean): Promise<void> {
    const member = defined(this.#current.member, 'a member runs')
    const snapshot = defined(message.snapshot, 'an accepted message has a snapshot')
    const promises = (): Promises => promisesToKeep(member, snapshot, isRepairSnapshot(message))
    const joinLog = async (log: Log): Promise<void> => {
      await this.#owner.marks.written
      // The first attempt to write this marker may have failed. The swap must not go ahead without it.
      // A state that has lost rows could be compared only by its newest revision.
      if (mayDiffer(member.condition.facts) || hasLostRows(member.machine.store.loadFailure))
        await this.#owner.markers.keepState(
          'it was replaced while its history was in doubt',
          member.condition.facts.hasOtherHash,
        )
      await (keepsLog ? keepLog(member, log, snapshot) : restartLog(member, log, snapshot, message.term, promises()))
    }
    return this.#owner.switchState(async () => {
      await member.abandon(joinLog)
      await this.#swapStates(snapshot.index, keepsLog)
      return promises()
    })
  }

  async #repairStateless(
    target: StatelessTarget,
    leader: PeerReport,
    message: TracedMessage,
    receive: Receive,
  ): Promise<void> {
    const { files, directory, openRegions } = this.#options
    const snapshot = defined(message.snapshot, 'an accepted message has a snapshot')
    const { condition } = this.#current
    const { verdict } = condition.facts
    // Only an equal entry in the leader's log lifts the verdict of an outvoted member whose state does not open.
    const hasCompared = verdict === undefined && (await this.#owner.markers.wasComparedIn(leader.comparedInstances))
    const comparison = compareLogs(target.log, snapshot, { ...leader, hasCompared })
    if (comparison === 'differs' || (comparison === 'unknown' && verdict !== undefined)) {
      const reason = `this member's state does not open, and the leader ${hexId(leader.id)} lacks the entry that it committed at index ${target.entryIndex}`
      condition.report({ kind: 'outvoted', divergence: { reason, majority: [leader.id] } })
      throw new RequestError('HistoryDiffers')
    }
    // With regions, this log holds only committed entries, and the terms and votes are in the region's log.
    const plan = planLog(
      target.log,
      snapshot,
      openRegions ? { id: 0n, term: 0 } : { id: leader.id, term: message.term },
    )
    if (plan === undefined) throw new RequestError('SnapshotStale')
    const install = async (): Promise<Promises> => {
      const hasFiles = (await listNames(files, stateDirectories(directory.member).current)) !== ''
      if (comparison === 'unknown' && hasFiles)
        await this.#owner.markers.keepState("it could not be compared with the leader's")
      if (openRegions !== undefined) {
        this.repairs = { ...this.repairs, uncheckedIndex: snapshot.index }
        await writeHistory(files, directory.member, this.repairs)
      }
      if (verdict !== undefined) await this.#owner.liftVerdict(verdict)
      await this.#owner.retryWhileUnreadable(() => target.writeLog(walOptions(this.#options), snapshot, plan))
      await this.#swapStates(snapshot.index, plan.keepsEntries)
      return target.promisesToKeep(snapshot)
    }
    await receive(() => this.#owner.switchState(install))
  }

  async #swapStates(index: number, keepsLog: boolean): Promise<void> {
    const { files, directory, access, clock, logger } = this.#options
    const { needsRepair } = this.#current.condition
    if (needsRepair) {
      this.repairs = addRepair(this.repairs, clock.wallMs())
      this.#owner.marks.add(() => writeHistory(files, stateDirectories(directory.member).next, this.repairs))
      await this.#owner.marks.written
    }
    await swapInNextState(files, directory.member)
    // This member never applies the entries that the state covers, and they may have invalidated any token.
    access.tokens.invalidateAll()
    if (needsRepair) logger.info('repaired the state from a peer', { 'snapshot-index': index, 'kept-log': keepsLog })
  }
}
