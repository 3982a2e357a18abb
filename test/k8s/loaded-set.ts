/** The StatefulSet of `keelson.yaml` on its own control plane, under continuous client load. */
import assert from 'node:assert/strict'
import { after, before } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { eventually } from '../support/eventually.ts'
import { apiPollMs, ControlPlane, full, type Pod } from '../support/kubernetes/control-plane.ts'
import { TcpProxy } from '../support/peer/proxy.ts'
import { SeededEntropy } from '../support/simulated/entropy.ts'
import { Journal } from '../support/workloads/journal.ts'
import { Load } from '../support/workloads/load.ts'
import { Registers } from '../support/workloads/registers.ts'

const manifests = fileURLToPath(new URL('keelson.yaml', import.meta.url))
/** Seeds all randomness in these tests. */
export const seed = Number(process.env['SEED'] ?? 7)

/** Returns the pod ordinal that an event refers to, or -1. */
const parseEventOrdinal = (message: string): number => Number(/pod (\d+)/.exec(message)?.[1] ?? -1)

/**
 * Creates one set for all tests of a file: three voters under load, started before the first test and stopped after the
 * last.
 */
export function settledSet(skip: string | false): () => LoadedSet {
  let loaded: LoadedSet | undefined
  before(async () => {
    if (skip) return
    loaded = await LoadedSet.up()
    await loaded.plane.settled(3)
    await loaded.startLoad()
  })
  after(async () => {
    await loaded?.[Symbol.asyncDispose]()
  })
  return () => {
    assert.ok(loaded !== undefined)
    return loaded
  }
}

export class LoadedSet implements AsyncDisposable {
  readonly plane: ControlPlane
  /** Records calls from the first one on, including the longest gap between acknowledgements. */
  journal = new Journal()
  #load: Load | undefined
  #registers: Registers | undefined
  /** Client endpoints: the ready pods, as in the Service. */
  #endpoints: readonly string[] = ['127.0.0.1:1']
  /**
   * A relay to each pod, by its address. grpc-js cannot abort a connection attempt, so a direct attempt to a deleted pod would keep
   * this process running for two minutes.
   */
  readonly #relays = new Map<string, TcpProxy>()
  #polling: Promise<void> = Promise.resolve()
  #stopped = false

  private constructor(plane: ControlPlane) {
    this.plane = plane
  }

  static async up(): Promise<LoadedSet> {
    const set = new LoadedSet(await ControlPlane.up())
    await set.apply()
    return set
  }

  apply(): Promise<string> {
    return this.plane.kubectl('apply', '-f', manifests)
  }

  /** The pods, sorted by ordinal. */
  async members(): Promise<Pod[]> {
    const pods = await this.plane.pods('keelson')
    return pods.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }))
  }

  /** Returns the messages of events with these reasons, skipping the first `from` events. */
  async eventsSince(from: number, ...reasons: readonly string[]): Promise<string[]> {
    const events = (await this.plane.events()).slice(from)
    return events.filter(({ reason }) => reasons.includes(reason)).map(({ message }) => message)
  }

  /** Waits for `count` such events, because they are posted in the background. Returns the ordinals that they name. */
  waitForOrdinals(count: number, from: number, ...reasons: readonly string[]): Promise<number[]> {
    return eventually(`${count} events are posted`, async () => {
      const messages = await this.eventsSince(from, ...reasons)
      assert.ok(messages.length >= count, `only these: ${messages.join('; ')}`)
      return messages.map(parseEventOrdinal)
    })
  }

  async countEvents(): Promise<number> {
    return (await this.plane.events()).length
  }

  /** Starts the clients and waits for the first acknowledged writes. */
  async startLoad(): Promise<void> {
    this.#polling = this.#pollEndpoints()
    await eventually('endpoints are known', () => (this.#endpoints.length === 3 ? true : undefined))
    this.journal = new Journal()
    this.#registers = new Registers({ prefix: 'r/', entropy: new SeededEntropy(seed), journal: this.journal })
    this.#load = new Load({
      endpoints: () => this.#endpoints,
      clients: 4,
      // Unthrottled clients take all the CPU time that other test files leave.
      beatMs: full ? 0 : 100,
      entropy: new SeededEntropy(seed + 1),
      workloads: [this.#registers],
    })
    this.#load.start()
    await this.journal.waitForWrites(50)
  }

  /**
   * Stops the load and returns a summary.
   * @throws AssertionError if the history is not linearizable
   */
  async checkHistories(): Promise<string> {
    await this.#load?.stop()
    assert.equal(this.#registers?.problem(), undefined)
    const gap = `longest time without a write ${Math.round(this.journal.longestGapMs)} ms`
    return `${this.#load?.calls} calls, ${this.#load?.failures} without a known outcome; ${gap}`
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped = true
    await this.#polling
    await this.#load?.stop()
    for (const relay of this.#relays.values()) await relay.close()
    await this.plane[Symbol.asyncDispose]()
  }

  async #endpointOf({ ip }: Pod): Promise<string> {
    const relay = this.#relays.get(ip) ?? (await TcpProxy.start({ host: ip, port: 2379 }))
    this.#relays.set(ip, relay)
    return `127.0.0.1:${relay.port}`
  }

  /** This promise must be awaited, so that a control plane failure fails the test. */
  async #pollEndpoints(): Promise<void> {
    await eventually(
      'the end of this test',
      async () => {
        const ready = (await this.plane.pods('keelson')).filter((pod) => pod.ready && !pod.terminating)
        if (ready.length > 0) this.#endpoints = await Promise.all(ready.map((pod) => this.#endpointOf(pod)))
        await pause(apiPollMs)
        return this.#stopped ? true : undefined
      },
      Number.POSITIVE_INFINITY,
    )
  }
}
