/** A PostgreSQL primary under Patroni, with Patroni's default timeouts. */
import { join } from 'node:path'
import type { TestClient } from '../../../support/client.ts'
import { emptyDatabase, PatroniNode, patroniPrograms } from '../../../support/patroni.ts'
import type { Experience, Fate } from './outcome.ts'
import type { Connection } from './protocol.ts'
import { patroniDirectory } from './tools.ts'

const defaultTimeouts = { ttl: 30, loop_wait: 10, retry_timeout: 10 }
const renewedLine = 'the leader with the lock'

export interface PatroniRelease {
  readonly name: string
  readonly programs: string
  readonly database: string
  readonly patroniPackage: string
}

export const patroniName = (version: string): string => `patroni-${version}`

/** Creates the files that all runs share. */
export async function preparePatroni(
  versions: readonly string[],
  owner: AsyncDisposableStack,
): Promise<PatroniRelease[]> {
  if (versions.length === 0) return []
  const programs = owner.use(await patroniPrograms()).path
  const database = owner.use(await emptyDatabase(programs)).path
  return versions.map((version) => ({
    name: patroniName(version),
    programs,
    database,
    patroniPackage: join(patroniDirectory(version), 'patroni'),
  }))
}

export class Primary implements AsyncDisposable {
  readonly node: PatroniNode
  readonly #client: string
  readonly #connection: Connection
  /** Positions in Patroni's output. */
  #alignedAt = 0
  #healedAt = 0

  private constructor(node: PatroniNode, client: string, connection: Connection) {
    this.node = node
    this.#client = client
    this.#connection = connection
  }

  static async spawn(release: PatroniRelease, connection: Connection, endpoints: readonly string[]): Promise<Primary> {
    const name = `${release.name}-${connection}`
    // With `host`, Patroni begins on that member and discovers the others. With `hosts` alone, it would begin on a random one.
    const etcd3 = connection === 'all' ? { host: endpoints[0] } : { hosts: endpoints, use_proxies: true }
    const config = { scope: name, etcd3, bootstrap: { dcs: defaultTimeouts } }
    return new Primary(await PatroniNode.spawn({ ...release, name, endpoints, config }), release.name, connection)
  }

  async connect(store: TestClient): Promise<void> {
    const { process, name } = this.node
    // `alignLoop` needs this key, which Patroni would write only in its second loop.
    await store.put(`/service/${name}/config`, JSON.stringify(defaultTimeouts))
    await process.until(`${name} is the leader`, () => /acquired session lock|the leader with/.test(process.output))
    await this.node.hasRole('primary')
  }

  /** Starts Patroni's loop of ten seconds now, which fixes its phase relative to the fault. */
  async alignLoop(): Promise<void> {
    this.#alignedAt = this.node.process.output.length
    await this.node.restartLoop(defaultTimeouts.loop_wait)
  }

  onHealed(): void {
    this.#healedAt = this.node.process.output.length
  }

  get isSettled(): boolean {
    return this.#fate() !== undefined
  }

  experience(): Experience {
    const primary = this.#fate() ?? { state: 'lost', reason: 'the leader lock was not renewed after the fault' }
    return { client: this.#client, connection: this.#connection, calls: 0, failures: [], fates: { primary } }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.node[Symbol.asyncDispose]()
  }

  /** Reads the log, because polling could miss a brief demotion. */
  #fate(): Fate | undefined {
    const { output } = this.node.process
    const reason = /demot(ing|ed) self.*/i.exec(output.slice(this.#alignedAt))?.[0]
    if (reason !== undefined) return { state: 'lost', reason }
    return output.includes(renewedLine, this.#healedAt) ? { state: 'kept' } : undefined
  }
}
