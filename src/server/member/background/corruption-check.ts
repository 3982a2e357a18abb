/**
 * Detects diverged members by comparing hashes of the key space at one revision, like etcd's `corruptionChecker`. There
 * are three checks:
 *
 * - The leader periodically compares the current state (`--corrupt-check-time`).
 * - The leader periodically compares the hashes that each member computed when it compacted (feature gate
 *   `CompactHashCheck`, `--compact-hash-check-time`).
 * - A member compares once before it serves, and does not start if a peer differs (feature gate `InitialCorruptCheck`).
 *
 * Hashes are comparable only at the same revision and compact revision, so a lagging or unreachable member is skipped.
 * Nothing is compared until the members have agreed on a protocol level, which fixes the hash of a store without keys.
 *
 * A member whose hash differs from a quorum's gets the CORRUPT alarm, even if it is the leader. Without such a quorum,
 * the leader's hash is trusted for the current state, as in etcd. For compaction hashes no member can be blamed in that
 * case, so the alarm is raised for member 0.
 */
import { hexId } from '../../../base/bytes.ts'
import { toError } from '../../../base/error-message.ts'
import type { HashKVResponse } from '../../../generated/etcdserverpb/maintenance.ts'
import { type Clock, sleep, type Timer } from '../../../platform/io/clock.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { RequestError } from '../../../rules/errors.ts'
import type { KvHash } from '../../../state/mvcc/hash/hash-kv.ts'
import { Vote } from '../history/vote.ts'
import type { PeerLink } from '../peers/peer-link.ts'

export interface CorruptionCheckOptions {
  readonly clock: Clock
  readonly logger: Logger
  readonly peers: Pick<PeerLink, 'call'>
  readonly memberId: bigint
  readonly others: () => readonly bigint[]
  readonly isLeader: () => boolean
  readonly store: { readonly revision: number; readonly rowBytes: number }
  readonly hashKv: (revision: number) => Promise<KvHash>
  /** True if all members use the same hash algorithm. */
  readonly hashesAreComparable: () => boolean
  /** An id of 0n means that the corrupt member is unknown. */
  readonly raiseCorrupt: (id: bigint) => void
  readonly callTimeoutMs: number
  /** 0 disables the check. */
  readonly intervalMs: number
  /** This member's compaction hashes, oldest first. */
  readonly compactionHashes: () => readonly KvHash[]
  /** 0 disables the check. */
  readonly compactionCheckIntervalMs: number
}

/** A peer may take this many times as long for a hash as this member, on top of the call timeout. */
const slowPeerFactor = 4
/**
 * The check stops waiting for a slow peer by `slowPeerFactor`, but its call stays open and needs a deadline. That deadline assumes this hashing
 * speed, about a fiftieth of the usual one, so that it never fails a peer that works: for a store of 1 GB, it adds 500 seconds.
 */
const hashedBytesPerMsMin = 2_000

export class CorruptionCheck {
  readonly #options: CorruptionCheckOptions
  readonly #timers: Timer[] = []
  #running = false
  /** Compactions up to this revision have been compared with all members. */
  #comparedRevision = 0

  constructor(options: CorruptionCheckOptions) {
    this.#options = options
  }

  start(): void {
    const { intervalMs, compactionCheckIntervalMs, logger } = this.#options
    if (intervalMs > 0) {
      logger.info('enabled corruption checking', { interval: `${intervalMs}ms` })
      this.#every(intervalMs, () => this.#checkNow())
    }
    if (compactionCheckIntervalMs > 0) this.#every(compactionCheckIntervalMs, () => this.#checkCompactions())
  }

  stop(): void {
    for (const timer of this.#timers) timer.cancel()
  }

  /**
   * Queries all peers once.
   * @returns the members whose data differs from this member's
   */
  async findDivergedMembers(): Promise<bigint[]> {
    const { own, vote } = await this.#voteOnCurrentState()
    return [...vote.groups].flatMap(([hash, ids]) => (hash === own.hash ? [] : ids))
  }

  /**
   * Returns this member's hash to a peer that is running a check.
   * @throws RequestError NotCapable if the peer may use a different hash algorithm
   */
  async serveHash(revision: number): Promise<KvHash> {
    if (!this.#options.hashesAreComparable()) throw new RequestError('NotCapable')
    return this.#options.hashKv(revision)
  }

  #every(intervalMs: number, check: () => Promise<void>): void {
    const run = async (): Promise<void> => {
      // The check of a large store may outlast its interval.
      if (this.#running || !this.#options.isLeader()) return
      this.#running = true
      try {
        await check()
      } catch (error) {
        this.#options.logger.warn('failed to check hash KV', { error })
      } finally {
        this.#running = false
      }
    }
    this.#timers.push(this.#options.clock.every(intervalMs, () => void run())) // never rejects
  }

  async #checkNow(): Promise<void> {
    const { logger, raiseCorrupt } = this.#options
    const { own, vote } = await this.#voteOnCurrentState()
    const { groups, majority, responses } = vote
    const trustedHash = majority ?? own.hash
    for (const [hash, ids] of groups) if (hash !== trustedHash) for (const id of ids) raiseCorrupt(id)
    logger.info('finished peer corruption check', { 'number-of-peers-checked': responses.size - 1 })
  }

  /** Checks compactions from the newest backwards, until one can be compared with all members or shows a mismatch. */
  async #checkCompactions(): Promise<void> {
    const { compactionHashes, logger, memberId } = this.#options
    logger.info('starting compact hash check', { 'local-member-id': hexId(memberId) })
    let checked = 0
    for (const own of compactionHashes().toReversed()) {
      if (own.hashRevision <= this.#comparedRevision) break
      checked++
      const vote = await this.#vote(own, (id) => this.#requestHash(id, own.hashRevision))
      if (vote.groups.size > 1) {
        this.#reportMismatch(own, vote)
        break
      }
      if (this.#options.others().every((id) => vote.responses.has(id))) {
        this.#comparedRevision = own.hashRevision
        break
      }
    }
    logger.info('finished compaction hash check', { 'number-of-hashes-checked': checked })
  }

  #reportMismatch(own: KvHash, { groups, majority: trustedHash }: Vote<number>): void {
    const { logger, raiseCorrupt } = this.#options
    if (trustedHash === undefined) raiseCorrupt(0n)
    for (const [hash, ids] of groups) {
      if (hash === trustedHash) continue
      logger.error('Detected compaction hash mismatch', {
        'leader-revision': own.hashRevision,
        'leader-compact-revision': own.compactRevision,
        'leader-hash': own.hash,
        'peer-hash': hash,
        'peer-ids': ids.map(hexId),
        'quorum-exist': trustedHash !== undefined,
      })
      if (trustedHash !== undefined) for (const id of ids) raiseCorrupt(id)
    }
  }

  /**
   * All members hash at the same time. A large store takes minutes, so peers that were asked afterwards would have compacted since. A peer
   * that fails at first, usually because it has not applied the revision yet, is asked again once this member is done.
   */
  async #voteOnCurrentState(): Promise<{ readonly own: KvHash; readonly vote: Vote<number> }> {
    const { clock, store, others, hashKv, hashesAreComparable, callTimeoutMs } = this.#options
    const { revision } = store
    const startMs = clock.monotonicMs()
    // A member that is catching up may apply a later compaction before its hash begins.
    const hashing = hashKv(revision).catch((error: unknown) => {
      if (error instanceof RequestError && error.reason === 'Compacted') return hashKv(0)
      throw error
    })
    const askTwice = async (id: bigint): Promise<HashKVResponse | Error> => {
      const first = await this.#requestHash(id, revision)
      const [hashed] = await Promise.allSettled([hashing])
      if (hashed.status === 'rejected') return first
      const { hashRevision } = hashed.value
      return first instanceof Error || hashRevision !== revision ? this.#requestHash(id, hashRevision) : first
    }
    const responses = new Map(hashesAreComparable() ? others().map((id) => [id, askTwice(id)]) : [])
    const own = await hashing
    const waitMs = callTimeoutMs + slowPeerFactor * (clock.monotonicMs() - startMs)
    const done = new AbortController()
    const timeout = sleep(clock, waitMs, done.signal).then(() => new Error(`no hash within ${Math.round(waitMs)} ms`))
    const vote = await this.#vote(own, (id) => Promise.race([responses.get(id) ?? askTwice(id), timeout]))
    done.abort()
    return { own, vote }
  }

  /** Groups all members, including this one, by hash. As in etcd, learners count towards the quorum. */
  async #vote(own: KvHash, hashOf: (id: bigint) => Promise<HashKVResponse | Error>): Promise<Vote<number>> {
    const { memberId, others, hashesAreComparable } = this.#options
    const vote = new Vote<number>([memberId, ...others()])
    vote.cast(memberId, own.hash)
    if (hashesAreComparable()) vote.ask(others(), async (id) => this.#comparableHash(id, own, await hashOf(id)))
    await vote.wait()
    return vote
  }

  #comparableHash(id: bigint, own: KvHash, response: HashKVResponse | Error): number | undefined {
    const { memberId, logger } = this.#options
    if (response instanceof Error) {
      logger.warn('failed hash kv request', {
        'remote-peer-id': hexId(id),
        'requested-revision': own.hashRevision,
        error: response,
      })
      return undefined
    }
    if (response.compactRevision !== own.compactRevision || response.hashRevision !== own.hashRevision) return undefined
    if (response.hash === own.equivalentHash) return own.hash
    if (response.hash !== own.hash) {
      logger.error('found hash mismatch with another member', {
        'local-member-id': hexId(memberId),
        'remote-peer-id': hexId(id),
        revision: own.hashRevision,
        hash: own.hash,
        'remote-hash': response.hash,
      })
    }
    return response.hash
  }

  #requestHash(id: bigint, revision: number): Promise<HashKVResponse | Error> {
    const { peers, store, callTimeoutMs } = this.#options
    const timeoutMs = callTimeoutMs + Math.ceil(store.rowBytes / hashedBytesPerMsMin)
    return peers.call(id, 'hashKv', { revision }, timeoutMs).catch(toError)
  }
}
