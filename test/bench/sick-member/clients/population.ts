/** All clients of one run: each library and each Patroni release, with each kind of connection. */
import type { TestClient } from '../../../support/client.ts'
import { TcpProxy } from '../../../support/peer/proxy.ts'
import type { Member } from '../faulty-cluster.ts'
import { Application } from './application.ts'
import { Driver } from './driver.ts'
import { connections, type Library } from './libraries.ts'
import { callIntervalMs, type Experience } from './outcome.ts'
import { type PatroniRelease, Primary } from './primary.ts'

export interface Clients {
  readonly libraries: readonly Library[]
  readonly patroni: readonly PatroniRelease[]
}

/** Reads each log, by its name. */
export type Logs = Map<string, () => string>

export class Population implements AsyncDisposable {
  readonly #owner = new AsyncDisposableStack()
  readonly #applications: Application[] = []
  readonly #primaries: Primary[] = []
  /** Hide the healthy members from round-robin clients until `begin`. */
  readonly #gates: TcpProxy[] = []

  async spawn(clients: Clients, sick: Member, others: readonly Member[], service: string, logs: Logs): Promise<void> {
    for (const { clientPort } of others) {
      const gate = await TcpProxy.start({ host: '127.0.0.1', port: clientPort })
      this.#owner.defer(() => gate.close())
      gate.hold('both')
      this.#gates.push(gate)
    }
    const direct = { one: [sick.endpoint], all: [sick, ...others].map(({ endpoint }) => endpoint), service: [service] }
    const gated = { ...direct, all: [sick.endpoint, ...this.#gates.map(({ port }) => `127.0.0.1:${port}`)] }
    for (const library of clients.libraries) {
      const driver = this.#owner.use(new Driver(library))
      logs.set(library.name, () => driver.log)
      const endpoints = library.isRoundRobin ? gated : direct
      for (const connection of library.connections)
        this.#applications.push(new Application(driver, connection, endpoints[connection]))
    }
    for (const release of clients.patroni) {
      for (const connection of connections) {
        const primary = this.#owner.use(await Primary.spawn(release, connection, direct[connection]))
        logs.set(primary.node.name, () => primary.node.process.output)
        this.#primaries.push(primary)
      }
    }
  }

  /** Returns once every process has started. */
  async connect(store: TestClient): Promise<void> {
    await Promise.all([...this.#applications, ...this.#primaries].map((client) => client.connect(store)))
  }

  async open(store: TestClient): Promise<void> {
    await Promise.all(this.#applications.map((application) => application.open(store)))
  }

  /** Starts everything periodic: the renewals, Patroni's loop and the calls. */
  async begin(store: TestClient): Promise<void> {
    await Promise.all([
      ...this.#applications.map((application) => application.begin(store)),
      ...this.#primaries.map((primary) => primary.alignLoop()),
    ])
    for (const gate of this.#gates) gate.restore()
    // `setInterval` drifts on a busy machine, so that runs would differ in their number of calls.
    let timer: NodeJS.Timeout | undefined
    const callAll = (dueMs: number): void => {
      for (const application of this.#applications) application.call()
      const nextMs = dueMs + callIntervalMs
      timer = setTimeout(() => callAll(nextMs), Math.max(0, nextMs - performance.now()))
    }
    callAll(performance.now())
    this.#owner.defer(() => clearTimeout(timer))
  }

  /** Changes the watched keys. */
  async onHealed(store: TestClient): Promise<void> {
    for (const primary of this.#primaries) primary.onHealed()
    await Promise.all(this.#applications.map((application) => application.trigger(store)))
  }

  /** Returns true once further waiting would change no experience. */
  async inspect(store: TestClient, healedAtMs: number): Promise<boolean> {
    const settled = await Promise.all(this.#applications.map((application) => application.inspect(store, healedAtMs)))
    return !settled.includes(false) && this.#primaries.every(({ isSettled }) => isSettled)
  }

  experiences(faultAtMs: number): Experience[] {
    return [...this.#applications, ...this.#primaries].map((client) => client.experience(faultAtMs))
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#owner.disposeAsync()
  }
}
