/**
 * An etcd server for tests. It runs real members inside the calling process, in memory and on free loopback ports.
 *
 *   await using server = await TestServer.start()
 *   await server.client().kv.put('greeting', 'hello')
 */
import { Client } from '../client/client.ts'
import type { ClientOptions } from '../client/options.ts'
import { realClock, sleep } from '../platform/io/clock.ts'
import type { Member } from '../server/member/member.ts'
import { type CheckedOptions, checkOptions, invalid, type TestServerOptions, toMilliseconds } from './options.ts'
import { deleteAllData } from './reset.ts'
import { TestClock } from './test-clock.ts'
import { TestMember } from './test-member.ts'

/** The clock that decides when leases expire. It follows the real clock, and can skip ahead. */
export interface LeaseTime {
  /**
   * Skips ahead, and resolves once every lease that expired has been revoked. Keep-alives still run in real time, so skipping
   * past the TTL expires even a lease that is kept alive. A change of leader can restart every TTL.
   * @param duration a string such as `'10s'` or `'1h30m'`, or a number of milliseconds
   */
  advance(duration: string | number): Promise<void>
}

const pollMs = 2
const waitTimeoutMs = 30_000

/**
 * Runs real members inside the calling process, in memory and on free loopback ports. It ignores `ETCD_*` variables, has no
 * TLS, and reports no process metrics. It uses the process's timers, so it hangs if fake timers replace `setTimeout` or
 * `setImmediate`. Jest loads it outside the sandbox, so `jest.mock` does not affect its dependencies.
 *
 * The faults leave blocked connections open and silent, as in a real outage, so an election takes one to two seconds.
 */
export class TestServer implements AsyncDisposable {
  readonly clock: LeaseTime = { advance: (duration) => this.#advance(duration) }
  readonly #options: CheckedOptions
  readonly #members: TestMember[] = []
  readonly #leaseClock = new TestClock()
  readonly #clients = new Set<Client>()
  #stopped: Promise<void> | undefined

  private constructor(options: CheckedOptions) {
    this.#options = options
  }

  /** Resolves once every member serves clients. @throws TypeError if an option is invalid */
  static async start(options: TestServerOptions = {}): Promise<TestServer> {
    const checked = checkOptions(options)
    const server = new TestServer(checked)
    const members = server.#members
    for (let index = 0; index < checked.members; index++) members.push(new TestMember(`member-${index}`, members))
    try {
      for (const member of members) await member.reservePorts()
      await Promise.all(members.map((member) => member.start(checked, server.#leaseClock)))
      return server
    } catch (error) {
      await server.#release()
      throw error
    }
  }

  /** The client URL of the first member, such as `http://127.0.0.1:40123`. */
  get endpoint(): string {
    return this.#members[0]?.clientUrl ?? ''
  }

  /** The client URLs of all members. A member's position here is its index in the other methods. */
  get endpoints(): string[] {
    return this.#members.map(({ clientUrl }) => clientUrl)
  }

  /**
   * Creates a client, by default for all members. `stop` closes it. Its errors pass `instanceof` with the classes of both
   * `keelson-client` and `keelson/client`.
   */
  client(options: Partial<ClientOptions> = {}): Client {
    this.#requireRunning()
    const client = new Client({ endpoints: this.endpoints, ...options })
    this.#clients.add(client)
    return client
  }

  /** Waits for a leader that is not frozen and reaches a majority, and returns its index. */
  leader(): Promise<number> {
    return this.#waitFor(
      'a leader: a majority of the members must be running and connected (see restart and heal)',
      () => {
        const index = this.#members.findIndex((member) => this.#leadsMajority(member))
        return index < 0 ? undefined : index
      },
    )
  }

  /** Makes a member unresponsive to clients and to the other members, like a frozen process, until `heal`. */
  freeze(index: number): void {
    this.#member(index).isFrozen = true
    this.#applyFaults()
  }

  /** The same as `freeze`. */
  pause(index: number): void {
    this.freeze(index)
  }

  /** Silently drops the traffic between a member and its clients until `heal`. The member still reaches its peers. */
  dropTraffic(index: number): void {
    this.#member(index).isUnreachable = true
    this.#applyFaults()
  }

  /** Closes a member's ports and connections, like a crash, until `restart`. */
  kill(index: number): void {
    this.#member(index).kill()
    this.#applyFaults()
  }

  /**
   * Starts a killed member again, with its data and its endpoint. A running member is killed first. Resolves once the member
   * serves clients, or once it runs if it cannot reach a majority.
   */
  async restart(index: number): Promise<void> {
    const member = this.#member(index)
    this.kill(index)
    await member.stop()
    this.#requireRunning()
    member.revive(this.#options, this.#leaseClock)
    this.#applyFaults()
    await this.#waitFor(`${member.name} to restart`, () => {
      const waitsForPeers = member.running !== undefined && !this.#reachesMajority(member)
      return member.isServing || waitsForPeers || member.isKilled || undefined
    })
  }

  /** Cuts one member off from all others until `heal`. Clients can still reach it. */
  isolate(index: number): void {
    this.partition([index])
  }

  /**
   * Isolates the given members from the other members until `heal`. The isolated members can still reach each other,
   * and clients can still reach them.
   */
  partition(indexes: number | readonly number[]): void {
    const members = [indexes].flat().map((index) => this.#member(index))
    const group = 1 + Math.max(...this.#members.map((member) => member.group))
    for (const member of members) member.group = group
    this.#applyFaults()
  }

  /** Undoes every fault except `kill`, which `restart` undoes. */
  heal(): void {
    for (const member of this.#members) {
      member.isFrozen = false
      member.isUnreachable = false
      member.group = 0
    }
    this.#applyFaults()
  }

  /**
   * Heals the cluster, disables authentication, and deletes all keys, leases, users, roles, quotas, alarms and
   * client blocks. Open clients and watches stay valid. The revision keeps growing and old revisions stay readable, so start
   * a new server if a test needs revision 1.
   */
  async reset(): Promise<void> {
    this.heal()
    const index = await this.leader()
    const { clientUrl, running } = this.#member(index)
    if (running === undefined) return this.reset()
    await using client = new Client({ endpoints: clientUrl })
    await deleteAllData(running, client)
    const { appliedIndex } = running.machine
    const hasCaughtUp = (member: Member): boolean => member.machine.appliedIndex >= appliedIndex
    await this.#waitFor('all members to apply the reset', () => this.#running().every(hasCaughtUp) || undefined)
  }

  /**
   * Closes the clients from `client()`, stops the members and discards their data. May be called more than once.
   * @throws Error if a member has failed
   */
  async stop(): Promise<void> {
    await this.#release()
    this.#throwFailure()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop()
  }

  #release(): Promise<void> {
    for (const client of this.#clients) client.close()
    this.#clients.clear()
    this.#stopped ??= Promise.all(this.#members.map((member) => member.stop())).then(() => this.#leaseClock.close())
    return this.#stopped
  }

  async #advance(duration: string | number): Promise<void> {
    this.#requireRunning()
    this.#leaseClock.skip(toMilliseconds(duration))
    await this.#waitFor('the expired leases to be revoked', () => {
      // Trigger another expiry scan, because each scan revokes only a limited number of leases.
      this.#leaseClock.skip(0)
      return !this.#running().some(hasExpiredLease) || undefined
    })
  }

  /** A frozen or isolated leader keeps its role for a while, but the other members are about to replace it. */
  #leadsMajority({ running, isFrozen, group }: TestMember): boolean {
    if (running?.isLeader !== true || isFrozen) return false
    const followers = this.#members.filter(
      (other) => !other.isFrozen && other.group === group && other.running?.consensus.leader === running.memberId,
    )
    return 2 * followers.length > running.machine.confState.voters.length
  }

  #reachesMajority({ isFrozen, group }: TestMember): boolean {
    const reached = this.#members.filter((other) => !other.isKilled && !other.isFrozen && other.group === group)
    return !isFrozen && 2 * reached.length > this.#members.length
  }

  #running(): Member[] {
    return this.#members.flatMap(({ running }) => running ?? [])
  }

  #member(index: number): TestMember {
    this.#requireRunning()
    const member = Number.isInteger(index) ? this.#members[index] : undefined
    if (member === undefined) throw invalid('the member index', `from 0 to ${this.#members.length - 1}`, index)
    return member
  }

  #applyFaults(): void {
    for (const member of this.#members) member.applyFaults()
  }

  async #waitFor<T>(description: string, check: () => T | undefined): Promise<T> {
    const deadlineMs = realClock.monotonicMs() + waitTimeoutMs
    for (;;) {
      this.#requireRunning()
      const result = check()
      if (result !== undefined) return result
      if (realClock.monotonicMs() > deadlineMs) throw new Error(`timed out waiting for ${description}`)
      await sleep(realClock, pollMs)
    }
  }

  #requireRunning(): void {
    if (this.#stopped !== undefined) throw new Error('this TestServer is stopped: start a new one')
    this.#throwFailure()
  }

  #throwFailure(): void {
    for (const { name, failure } of this.#members) {
      if (failure !== undefined) throw new Error(`${name} failed: ${failure.message}`, { cause: failure })
    }
  }
}

function hasExpiredLease({ isLeader, leases: { lessor } }: Member): boolean {
  const [soonest] = isLeader ? lessor.listByExpiry() : []
  return soonest !== undefined && lessor.isExpired(soonest)
}
