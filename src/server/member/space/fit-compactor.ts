/**
 * Implements `--compact-to-fit`: removes the oldest history before it fills the quota or the memory budget.
 *
 * The leader surveys its history once a limit is near, and proposes an ordinary compaction (`fit-plan.ts`). Two things keep a
 * burst from overtaking it:
 *
 * - A write that does not fit waits for admission instead of failing (`write-waits.ts`).
 * - A follower that is nearly full surveys too, and sends its plan to the leader. It may have lower limits than the leader, or
 *   a large write waiting.
 *
 * Recent history may fill the memory that is reserved for requests. A large request then waits for a compaction too
 * (`memory-waits.ts`), which a follower requests in the same way.
 *
 * A new leader needs nothing from its predecessor, because each plan is made from the store alone.
 */
import { hexId } from '../../../base/bytes.ts'
import { AlarmType } from '../../../generated/etcdserverpb/maintenance.ts'
import { type RevertForecast, toPromise } from '../../../protocols/api/calls/member-port.ts'
import { RequestError } from '../../../rules/errors.ts'
import { countsAsNew } from '../../../state/cluster/fit-settings.ts'
import type { Membership } from '../../../state/cluster/membership.ts'
import { acceptsWrites } from '../../../state/cluster/replica-state.ts'
import { type CompactToFit, requestTimeoutMs } from '../member-config.ts'
import type { MemberParts } from '../member-parts.ts'
import { type FitSettings, requestCompaction } from './fit-calls.ts'
import { findRevertHazard } from './fit-hazard.ts'
import {
  assertMayCompact,
  chooseRevision,
  dueUsageMin,
  type FitCompaction,
  type FitLimit,
  limitNames,
  type Spared,
  type Usage,
  urgentUsageMin,
} from './fit-plan.ts'
import { quotaShare, readPressure, readUsage, type Survey, type SurveyParts, surveyStore } from './fit-survey.ts'
import { type MemoryWaitParts, MemoryWaits } from './memory-waits.ts'
import { RevisionAges } from './revision-ages.ts'
import { disarmFraction, type SpaceQuota } from './space-quota.ts'
import { WatchedRevisions } from './watched-revisions.ts'
import { WriteWaits } from './write-waits.ts'

/** False on a replica, which copies its source's compactions. */
export function compactsToFit(
  setting: CompactToFit,
  { origin, replica }: Pick<Membership, 'origin' | 'replica'>,
): boolean {
  return setting !== 'never' && acceptsWrites(replica) && (setting === 'always' || countsAsNew(origin))
}

type FitParts = SurveyParts &
  MemoryWaitParts &
  Pick<MemberParts, 'memberId' | 'clock' | 'logger' | 'consensus' | 'peers' | 'condition' | 'onFatal'>

/** kube-apiserver compacts every five minutes, to the revision of its previous turn. */
const recentMs = 10 * 60_000
const sampleMs = 10_000
/** An urgent compaction waits for watchers until this long before a waiting write would time out: by default for 3 s. */
const graceMarginMs = 4_000
/** A follower leaves the work to the leader below this usage. */
const followerUsageMin = 0.98
/** A survey that led to nothing is repeated once the usage has changed by this much, or after this time. */
const resurveyUsage = 0.005
const resurveyMs = 30_000
/** The pause after a failed proposal, or after the leader has refused. */
const retryMs = 1_000
/** A compaction that is found urgent again after this time starts a new grace period. */
const urgencyEndsMs = 30_000
/** The members have exchanged their records of the origin this long after a start. */
const recordExchangeMs = 10_000

export class FitCompactor {
  /** Metrics. The compactions that this member has proposed as leader. */
  readonly totals = { compactions: { quota: 0, memory: 0 } satisfies Record<FitLimit, number>, revisions: 0 }
  readonly watched: WatchedRevisions
  readonly writeWaits: WriteWaits
  readonly memoryWaits: MemoryWaits
  readonly #parts: FitParts
  readonly #space: SpaceQuota
  readonly #stop = new AbortController()
  readonly #ages = new RevisionAges(recentMs)
  /** True on a leader that may delete data. */
  #leading = false
  #running: Promise<void> | undefined
  #followerRequest: { readonly from: bigint; readonly compaction: FitCompaction } | undefined
  #last: { readonly survey: Survey; readonly usage: Usage; readonly atMs: number } | undefined
  /** When a compaction was first and last found urgent, by any member, since this leader's previous one. */
  #urgent: { readonly sinceMs: number; readonly lastMs: number } | undefined
  #retryAtMs = Number.NEGATIVE_INFINITY
  /** Infinite once the member has explained why it keeps all history. */
  #explainOffAtMs: number

  constructor(parts: FitParts, space: SpaceQuota) {
    this.#parts = parts
    this.#space = space
    this.#explainOffAtMs = parts.clock.monotonicMs() + recordExchangeMs
    this.watched = new WatchedRevisions(parts)
    this.writeWaits = new WriteWaits(parts, space, this)
    this.memoryWaits = new MemoryWaits(parts, () => this.#mayCompactForMemory)
  }

  get isEnabled(): boolean {
    return compactsToFit(this.#parts.config.compactToFit, this.#parts.machine.membership)
  }

  /** Serves the peer call `fitSettings`. */
  get settings(): FitSettings {
    const { config, memory } = this.#parts
    const { limits, valueCacheBytes } = memory.budget
    return { isEnabled: this.isEnabled, quotaBytes: config.quotaBackendBytes, ...limits, valueCacheBytes }
  }

  findRevertHazard(forecast: RevertForecast, pause: () => Promise<void>): Promise<string | undefined> {
    return findRevertHazard(this.#parts, this.settings, forecast, pause)
  }

  /** The fraction of the tighter limit that the current values take. 0 unless this leader is near a limit. */
  get currentValuesRatio(): number {
    const current = this.#leading && this.isEnabled ? this.#last?.survey.current : undefined
    return current === undefined ? 0 : Math.max(current.quota, current.memory)
  }

  get #mayCompactForMemory(): boolean {
    if (!this.isEnabled || this.#parts.machine.alarms.has(AlarmType.CORRUPT)) return false
    return readPressure(this.#parts).memory >= dueUsageMin
  }

  onLeader(mayDelete: boolean): void {
    this.#leading = mayDelete
    this.watched.reset()
    this.#last = this.#urgent = this.#followerRequest = undefined
  }

  /** Call periodically. */
  tick(): void {
    const { config, machine, clock, onFatal } = this.#parts
    if (config.compactToFit === 'never' || this.#stop.signal.aborted) return
    this.#sampleRevision()
    this.memoryWaits.tick()
    this.watched.tick()
    machine.store.setSpaceShort(this.isEnabled && this.#isSpaceShort)
    if (!this.isEnabled) {
      this.#explainOff()
      return
    }
    if (this.#running !== undefined || clock.monotonicMs() < this.#retryAtMs || machine.alarms.has(AlarmType.CORRUPT))
      return
    // Until a compaction has deleted its rows, the usage overstates the need for another.
    if (machine.store.finishedCompactRevision < machine.store.compactRevision) return
    const request = this.#followerRequest
    this.#followerRequest = undefined
    if (request === undefined && !this.#needsSurvey()) return
    this.#running = (request === undefined ? this.#surveyAndAct() : this.#compact(request.compaction, request.from))
      .catch(onFatal)
      .finally(() => {
        this.#running = undefined
      })
  }

  stop(): void {
    this.#stop.abort()
    this.memoryWaits.stop()
  }

  /** Serves the peer call `compactToFit`. The follower repeats its request for as long as its plan is urgent. */
  serveRequest(from: bigint, compaction: FitCompaction): { readonly isRefused: boolean } {
    if (this.#leading && this.isEnabled) this.#followerRequest = { from, compaction }
    this.tick()
    // A new leader may not have applied the origin's record yet, but the follower has.
    const { config, machine } = this.#parts
    const mayBeEnabled = this.isEnabled || (config.compactToFit === 'if-new' && machine.membership.origin.id === '')
    return { isRefused: !mayBeEnabled }
  }

  get #isSpaceShort(): boolean {
    const { quota, memory } = readUsage(this.#parts)
    return Math.max(quota, memory) >= urgentUsageMin || this.writeWaits.waitingBytes !== undefined
  }

  #needsSurvey(): boolean {
    const { machine, clock } = this.#parts
    if (this.writeWaits.waitingBytes !== undefined || this.memoryWaits.needsSurvey) return true
    const usage = readUsage(this.#parts)
    const pressure = readPressure(this.#parts)
    const highest = Math.max(usage.quota, usage.memory)
    const isNear = this.#leading
      ? Math.max(pressure.quota, pressure.memory) >= dueUsageMin
      : highest >= followerUsageMin
    if (!isNear && !(machine.alarms.has(AlarmType.NOSPACE) && highest > disarmFraction)) {
      this.#last = undefined
      return false
    }
    if (this.#last === undefined || this.#last.survey.compaction?.isFull === true) return true
    const { usage: before, atMs } = this.#last
    const change = Math.max(Math.abs(usage.quota - before.quota), Math.abs(usage.memory - before.memory))
    // Below the urgent level, there is time to spare the passes over the index.
    const step = highest < urgentUsageMin ? 4 * resurveyUsage : resurveyUsage
    return change >= step || clock.monotonicMs() - atMs >= resurveyMs
  }

  async #surveyAndAct(): Promise<void> {
    const { config, machine, clock, memberId } = this.#parts
    const waitingBytes = this.writeWaits.waitingBytes
    const demand = {
      waitingShare: quotaShare(config, waitingBytes ?? 0),
      hasNoSpaceAlarm: machine.alarms.has(AlarmType.NOSPACE),
      requests: this.memoryWaits.beginSurvey(),
    }
    const { compactRevision } = machine.store
    const usage = readUsage(this.#parts)
    const survey = await surveyStore(this.#parts, demand, this.#stop.signal)
    if (survey === undefined || machine.store.compactRevision !== compactRevision) return
    this.#last = { survey, usage, atMs: clock.monotonicMs() }
    this.memoryWaits.reject(survey.unserved)
    const { compaction, exhausted, current } = survey
    if (compaction !== undefined && this.#leading) return this.#compact(compaction, memberId)
    if (compaction !== undefined && (await this.#askLeader(compaction))) return
    if (compaction !== undefined) this.#retryAtMs = clock.monotonicMs() + retryMs
    if (waitingBytes === undefined || this.writeWaits.waitingBytes === undefined) return
    const limit = exhausted ?? 'quota'
    const cause =
      compaction === undefined
        ? `the current values take ${percent(current[limit])} of the ${limitNames[limit]}`
        : 'the leader runs without --compact-to-fit, or is damaged'
    this.#parts.logger.warn('cannot compact to fit', { cause })
    this.#space.raiseAlarmIfExceeded(waitingBytes)
  }

  /** Returns false only if the leader will not compact. Without a response, waiting writes time out like any others. */
  async #askLeader(compaction: FitCompaction): Promise<boolean> {
    const { peers, consensus, logger, memberId } = this.#parts
    const { leader } = consensus
    if (leader === memberId) return this.#parts.condition.permits.maintains
    if (leader === 0n || compaction.urgentRevision === undefined) return true
    try {
      return (await requestCompaction(peers, leader, compaction)) || consensus.leader !== leader
    } catch (error) {
      logger.debug('cannot ask the leader for a compaction', { error })
      return true
    }
  }

  /** @param from the member whose limit is near */
  async #compact(compaction: FitCompaction, from: bigint): Promise<void> {
    const { machine, clock, consensus, logger } = this.#parts
    const { store } = machine
    const isUrgent = compaction.urgentRevision !== undefined
    if (compaction.usefulRevision <= store.compactRevision) return
    const graceMs = requestTimeoutMs(this.#parts.config.electionTimeoutMs) - graceMarginMs
    const spared: Spared = {
      // The ages of revisions from before this member's start are unknown, so they count as recent at first.
      recent: this.#ages.findExpired(clock.monotonicMs()) ?? 0,
      isGraceOver: isUrgent && this.#noteUrgency() >= graceMs,
      watched: await this.watched.readAll(),
    }
    const revision = chooseRevision(compaction, spared)
    const previous = Math.max(1, store.compactRevision)
    if (revision === undefined || revision <= previous || !this.#leading || this.#stop.signal.aborted) return
    assertMayCompact(revision, compaction, spared)
    const fields = {
      limit: compaction.limit,
      'member-id': hexId(from),
      'first-removed-revision': previous,
      'compact-revision': revision,
      'current-revision': store.revision,
      'db-size-in-use-bytes': machine.logicalBytes,
      'quota-size-bytes': this.#parts.config.quotaBackendBytes,
      'memory-budget-used': percent(this.#parts.memory.usage),
    }
    try {
      // A physical compaction does not rest between its slices.
      await toPromise((done) =>
        consensus.propose({ case: 'compaction', value: { revision, physical: isUrgent } }, done),
      )
    } catch (error) {
      if (error instanceof RequestError && (error.reason === 'Compacted' || error.reason === 'Stopped')) return
      this.#retryAtMs = clock.monotonicMs() + retryMs
      logger.warn('failed to compact to fit; retrying', { ...fields, error })
      return
    }
    this.#urgent = undefined
    this.totals.compactions[compaction.limit]++
    this.totals.revisions += revision - previous
    logger.info(`compacted the oldest history to fit the ${limitNames[compaction.limit]}`, fields)
    if (revision <= spared.watched) return
    logger.warn('removed revisions that a watcher, an archiver or a replica may still need, so that writes can go on', {
      'needed-revision': spared.watched + 1,
      'compact-revision': revision,
      advice: `look for a slow client or a member that is down, or raise the ${limitNames[compaction.limit]}`,
    })
  }

  /** Returns for how many milliseconds a compaction has been urgent. */
  #noteUrgency(): number {
    const lastMs = this.#parts.clock.monotonicMs()
    const sinceMs =
      this.#urgent !== undefined && lastMs - this.#urgent.lastMs < urgencyEndsMs ? this.#urgent.sinceMs : lastMs
    this.#urgent = { sinceMs, lastMs }
    return lastMs - sinceMs
  }

  #sampleRevision(): void {
    const atMs = this.#parts.clock.monotonicMs()
    if (atMs - (this.#ages.samples.at(-1)?.atMs ?? Number.NEGATIVE_INFINITY) >= sampleMs)
      this.#ages.add({ atMs, revision: this.#parts.machine.store.revision })
  }

  #explainOff(): void {
    const { machine, clock, logger } = this.#parts
    const { origin, replica } = machine.membership
    if (clock.monotonicMs() < this.#explainOffAtMs || origin.id === '' || !acceptsWrites(replica)) return
    this.#explainOffAtMs = Number.POSITIVE_INFINITY
    logger.info(
      '--compact-to-fit=if-new keeps all history, because this store is not known to have been founded empty, or to continue one that compacted to fit',
      {
        advice: 'set --compact-to-fit=always, so that history cannot stop writes',
      },
    )
  }
}

function percent(fraction: number): string {
  return `${Math.round(100 * fraction)}%`
}
