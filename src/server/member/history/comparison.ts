/**
 * Both sides of the peer calls that compare two members' data. The bodies are JSON.
 *
 * Every reading follows a ReadIndex or names its revision, so a difference is a violation of linearizability that a client could see too.
 * Any failure of a call leaves its peer out of the result.
 */
import { BrokenInvariant } from '../../../base/assert.ts'
import { hexId } from '../../../base/bytes.ts'
import { RequestError } from '../../../base/errors.ts'
import { PeerCallError } from '../../../consensus/peer/peer-client.ts'
import { majoritySize } from '../../../consensus/raft/quorum/majority.ts'
import { hashPage, type PageHash, type PageRequest } from '../../../state/mvcc/hash-page.ts'
import { hashSample, type KeySample } from '../../../state/mvcc/key-sample.ts'
import { memberRequestTimeoutMs } from '../member-config.ts'
import type { MemberParts } from '../member-parts.ts'
import type { PeerCall } from '../peers/peer-link.ts'
import { type Counters, findContradiction, readCounters } from './counters.ts'

export interface ComparisonOptions
  extends Pick<MemberParts, 'config' | 'regions' | 'memberId' | 'machine' | 'peers' | 'logger'> {
  readonly linearize: () => Promise<void>
}

/** One member's view of the voters. */
export interface Tally {
  /** Includes the member itself. */
  readonly agreeing: readonly bigint[]
  /** Describes each difference. */
  readonly differing: ReadonlyMap<bigint, string>
  /** The voters whose release cannot compare. */
  readonly old: readonly bigint[]
}

interface Reading extends Counters {
  readonly hash: string
}

export class Comparison {
  readonly #options: ComparisonOptions

  constructor(options: ComparisonOptions) {
    this.#options = options
  }

  get otherVoters(): bigint[] {
    return this.#voters.filter((id) => id !== this.#options.memberId)
  }

  get #voters(): bigint[] {
    return this.#options.machine.membership.members().flatMap(({ id, isLearner }) => (isLearner ? [] : [id]))
  }

  isMajority(ids: readonly bigint[]): boolean {
    const voters = this.#voters
    return voters.filter((id) => ids.includes(id)).length >= majoritySize(voters.length)
  }

  /**
   * Compares the sample with all voters. Resolves as soon as a majority agrees with this member. If that majority needs
   * voters that cannot compare, it waits for the connected voters only. So it does with C-Raft, whose quorum can be a
   * minority of the voters.
   */
  async tally(sample: KeySample): Promise<Tally> {
    const tally = { agreeing: [this.#options.memberId], differing: new Map<bigint, string>(), old: [] as bigint[] }
    const pending = new Set(this.otherVoters)
    const isUnopposed = (): boolean =>
      tally.differing.size === 0 &&
      (this.#options.regions !== undefined || this.isMajority([...tally.agreeing, ...tally.old])) &&
      ![...pending].some(this.#options.peers.connectivity.isConnected)
    await new Promise<unknown>((resolve, reject) => {
      const count = async (id: bigint): Promise<void> => {
        try {
          const difference = await this.#compareWith(id, sample)
          if (difference === undefined) tally.agreeing.push(id)
          else tally.differing.set(id, `member ${hexId(id)} ${difference}`)
        } catch (error) {
          if (error instanceof PeerCallError && error.status === 404) tally.old.push(id)
          this.skip(error, id)
        }
        pending.delete(id)
        if (this.isMajority(tally.agreeing) || isUnopposed()) resolve(undefined)
      }
      Promise.all(this.otherVoters.map(count)).then(resolve, reject)
    })
    return tally
  }

  /** Asks each of `ids` for its own tally, and returns a majority that agrees without this member. */
  async findOtherMajority(ids: readonly bigint[], sample: KeySample): Promise<bigint[] | undefined> {
    const timeoutMs = 2 * memberRequestTimeoutMs(this.#options)
    const ask = (id: bigint) =>
      this.#call<string[]>(id, 'historyTally', sample, timeoutMs).catch((error: unknown) => this.skip(error, id))
    const groups = (await Promise.all(ids.map(ask))).map((group = []) => group.map(BigInt))
    return groups.find((group) => this.isMajority(group) && !group.includes(this.#options.memberId))
  }

  /** The fewest connected voters that form a majority with this member. The leader is the last choice. */
  chooseWitnesses(leader: bigint): bigint[] {
    const { memberId, peers } = this.#options
    const connected = this.otherVoters.filter(peers.connectivity.isConnected)
    const witnesses: bigint[] = []
    for (const id of connected.sort((a, b) => Number(a === leader) - Number(b === leader)))
      if (!this.isMajority([memberId, ...witnesses])) witnesses.push(id)
    return witnesses
  }

  /** Groups this member and the `others` that respond by their hash of a page. This member's group is first. */
  async groupByPage(
    others: readonly bigint[],
    page: Omit<PageRequest, 'compactRevision'>,
  ): Promise<{ readonly groups: bigint[][]; readonly next: PageHash['next'] }> {
    const { machine, memberId } = this.#options
    const request = { ...page, compactRevision: machine.store.compactRevision }
    const timeoutMs = memberRequestTimeoutMs(this.#options)
    const ask = (id: bigint) =>
      this.#call<PageHash>(id, 'historyHash', request, timeoutMs).catch((error: unknown) => this.skip(error, id))
    const pages = await Promise.all([this.hashPage(request), ...others.map(ask)])
    // `next` is compared too, because it reveals a row that is missing between two pages.
    const results = pages.map((each) => each && JSON.stringify(each))
    const distinct = [...new Set(results)].filter((result) => result !== undefined)
    const groups = distinct.map((result) => [memberId, ...others].filter((_, i) => results[i] === result))
    return { groups, next: pages[0].next }
  }

  /** Serves `historySample`. */
  async read(sample: KeySample): Promise<Reading> {
    const { machine, linearize } = this.#options
    await linearize()
    const counters = readCounters(machine)
    return { ...counters, hash: await hashSample(machine.store.state, sample, counters.revision) }
  }

  /** Serves `historyHash`. */
  async hashPage(request: PageRequest): Promise<PageHash> {
    const { machine, linearize } = this.#options
    const { store } = machine
    if (store.revision < request.revision || store.compactRevision < request.compactRevision) await linearize()
    const isFlushed = (): boolean => store.state.log.flushedRevision >= Math.min(request.revision, store.revision)
    if (!isFlushed()) await machine.drain()
    // A paused apply withholds its rows, which would look like a difference.
    if (!isFlushed()) throw new RequestError('FutureRevision')
    return hashPage(store.state, request)
  }

  /** Logs why a comparison has no result. @throws the error if it is a bug */
  skip(error: unknown, id = this.#options.memberId): undefined {
    if (error instanceof BrokenInvariant) throw error
    this.#options.logger.debug("cannot compare a member's data", { 'member-id': hexId(id), error })
  }

  async #compareWith(id: bigint, sample: KeySample): Promise<string | undefined> {
    const { machine, linearize } = this.#options
    const before = readCounters(machine)
    const peer = await this.#call<Reading>(id, 'historySample', sample, memberRequestTimeoutMs(this.#options))
    await linearize()
    const contradiction = findContradiction(before, peer, readCounters(machine))
    if (contradiction !== undefined) return contradiction
    const hash = await hashSample(machine.store.state, sample, peer.revision)
    return hash === peer.hash ? undefined : `has other keys or values at revision ${peer.revision}`
  }

  async #call<T>(id: bigint, name: PeerCall, request: KeySample | PageRequest, timeoutMs: number): Promise<T> {
    const response = await this.#options.peers.call(id, name, Buffer.from(JSON.stringify(request)), timeoutMs)
    return JSON.parse(response.toString()) as T
  }
}
