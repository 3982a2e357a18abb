/**
 * Patroni nodes, each with its own PostgreSQL, on loopback.
 */

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { chmod, chown, cp, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { createCondaEnvironment } from './conda.ts'
import { ConsumerProcess } from './consumer-process.ts'
import { installations } from './external-programs.ts'
import { freePorts } from './free-port.ts'
import { temporaryDirectory } from './temporary-directory.ts'

const run = promisify(execFile)
/** Where pip installs Patroni, for the Python version in `test/consumers/packages/patroni.conda.txt`. */
const sitePackages = 'lib/python3.15/site-packages'

/** PostgreSQL does not run as root, so root runs Patroni as `nobody`. */
const account = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined

/**
 * The directory with Patroni and PostgreSQL. `nobody` cannot read root's home directory, so root gets a temporary second environment.
 * A plain copy would not work: conda writes the path of the environment into PostgreSQL's binaries.
 */
export async function patroniPrograms(): Promise<AsyncDisposable & { readonly path: string }> {
  const { directory, condaPackages = '' } = installations.patroni
  if (account === undefined) return { path: directory, [Symbol.asyncDispose]: () => Promise.resolve() }
  const parent = await temporaryDirectory()
  const path = join(parent.path, 'environment')
  try {
    await chmod(parent.path, 0o755)
    // The packages are in conda's cache, unless that was cleaned after the installation.
    const created = [true, false].some((offline) => createCondaEnvironment(path, condaPackages, { offline }))
    assert.ok(created, `cannot install PostgreSQL in ${path}: run the test with micromamba on the PATH, or not as root`)
    const notFromConda = (_: string, target: string) => target.endsWith(sitePackages) || !existsSync(target)
    // Python ignores compiled modules whose sources have other timestamps.
    await cp(join(directory, sitePackages), join(path, sitePackages), {
      recursive: true,
      preserveTimestamps: true,
      filter: notFromConda,
    })
    // `nobody` cannot store compiled modules, and would compile the standard library at each start.
    await run(join(path, 'bin', 'python'), ['-c', 'import patroni.api, patroni.dcs.etcd3, patroni.ha'], { env: {} })
  } catch (error) {
    await parent[Symbol.asyncDispose]()
    throw error
  }
  return { ...parent, path }
}

/** An empty database that nodes can copy, which is faster than an `initdb` for each. */
export async function emptyDatabase(programs: string): Promise<AsyncDisposable & { readonly path: string }> {
  const directory = await temporaryDirectory()
  try {
    if (account !== undefined) await chown(directory.path, account.uid, account.gid)
    const args = ['--no-sync', '--auth=trust', '--username=postgres', '--wal-segsize=1', directory.path]
    await run(join(programs, 'bin', 'initdb'), args, { cwd: directory.path, env: {}, ...account })
  } catch (error) {
    await directory[Symbol.asyncDispose]()
    throw error
  }
  return directory
}

export interface PatroniOptions {
  readonly name: string
  /** From `patroniPrograms`. */
  readonly programs: string
  /** `host:port` of each member. */
  readonly endpoints: readonly string[]
  /** Replaces whole sections of the configuration. */
  readonly config?: object
  /** From `emptyDatabase`. */
  readonly database?: string
  /** The `patroni` package of another release. */
  readonly patroniPackage?: string
}

export class PatroniNode implements AsyncDisposable {
  readonly name: string
  process: ConsumerProcess
  readonly #bin: string
  readonly #home: AsyncDisposable & { readonly path: string }
  readonly #ports: { readonly api: number; readonly postgres: number }
  #workMemKb = 5_000

  private constructor(
    { name, programs }: PatroniOptions,
    home: AsyncDisposable & { readonly path: string },
    ports: { readonly api: number; readonly postgres: number },
  ) {
    this.name = name
    this.#bin = join(programs, 'bin')
    this.#home = home
    this.#ports = ports
    this.process = this.#spawn()
  }

  /** Starts Patroni without waiting for it. The first node creates the database; later nodes become its replicas. */
  static async spawn(options: PatroniOptions): Promise<PatroniNode> {
    const home = await temporaryDirectory()
    const [api = 0, postgres = 0] = await freePorts(2)
    const config = {
      scope: 'test',
      name: options.name,
      restapi: { listen: `127.0.0.1:${api}`, connect_address: `127.0.0.1:${api}` },
      etcd3: { hosts: options.endpoints },
      watchdog: { mode: 'off' },
      bootstrap: {
        // The timeouts are long enough that a loaded machine does not cause a demotion.
        dcs: { ttl: 130, retry_timeout: 60, loop_wait: 1 },
        initdb: ['no-sync', { auth: 'trust' }],
      },
      postgresql: {
        listen: `127.0.0.1:${postgres}`,
        connect_address: `127.0.0.1:${postgres}`,
        bin_dir: join(options.programs, 'bin'),
        data_dir: join(home.path, 'data'),
        authentication: { superuser: { username: 'postgres' }, replication: { username: 'replicator' } },
        basebackup: ['no-sync', { checkpoint: 'fast' }],
        parameters: { fsync: 'off', shared_buffers: '16MB', unix_socket_directories: home.path },
      },
      ...options.config,
    }
    // JSON is valid YAML.
    await writeFile(join(home.path, 'patroni.yml'), JSON.stringify(config))
    if (account !== undefined) await chown(home.path, account.uid, account.gid)
    if (options.database !== undefined) {
      await run('cp', ['-a', options.database, join(home.path, 'data')])
      // Patroni adopts a running primary at once, but would start a stopped one as a replica.
      const settings = `--options=-F -B 16MB -h 127.0.0.1 -p ${postgres} -k ${home.path}`
      const args = ['start', '--pgdata=data', '--log=postgres.log', settings]
      await run(join(options.programs, 'bin', 'pg_ctl'), args, { cwd: home.path, env: {}, ...account })
    }
    // `python -m` searches the working directory first.
    if (options.patroniPackage !== undefined) await run('cp', ['-a', options.patroniPackage, home.path])
    return new PatroniNode(options, home, { api, postgres })
  }

  /** Runs SQL and returns the rows as text. */
  async sql(statement: string): Promise<string> {
    const target = `postgresql://postgres@127.0.0.1:${this.#ports.postgres}/postgres`
    const args = ['--no-psqlrc', '--quiet', '--tuples-only', '--no-align', '--command', statement, target]
    return (await run(join(this.#bin, 'psql'), args, { env: {} })).stdout.trim()
  }

  /** Waits until the health check that load balancers use reports the role. */
  async hasRole(role: 'primary' | 'replica'): Promise<void> {
    await this.process.until(`${this.name} is a ${role}`, async () => (await this.#request('GET', role)).ok)
  }

  /**
   * Changes a setting in the dynamic configuration and waits until PostgreSQL has it on each of `nodes`. The change travels through the
   * store, so this proves that Patroni can write to the store and read from it.
   */
  async reconfigure(nodes: readonly PatroniNode[] = [this]): Promise<void> {
    const value = `${++this.#workMemKb}kB`
    await this.#patchConfig({ postgresql: { parameters: { work_mem: value } } })
    for (const node of nodes) {
      await node.process.until(
        `${node.name} applies the setting`,
        async () => (await node.sql('SHOW work_mem')) === value,
      )
    }
  }

  /**
   * Runs `outage` between the equivalents of `patronictl pause` and `patronictl resume`, on the primary. If all endpoints fail in the
   * middle of its loop, a Patroni that is not paused demotes PostgreSQL without waiting for `retry_timeout`.
   */
  async whilePaused<T>(outage: () => Promise<T>): Promise<T> {
    await this.#setPaused(true)
    const result = await outage()
    await this.#setPaused(false)
    return result
  }

  /** Makes Patroni run its loop now, and then at this interval. */
  async restartLoop(intervalSeconds: number): Promise<void> {
    const patch = { loop_wait: intervalSeconds }
    await this.process.until(
      'Patroni accepts the interval',
      async () => (await this.#request('PATCH', 'config', patch)).ok,
    )
  }

  async switchOverTo(candidate: PatroniNode): Promise<void> {
    const { text } = await this.#request('POST', 'switchover', { leader: this.name, candidate: candidate.name })
    // Patroni stops waiting for the result after 20 s, while the switchover continues.
    assert.match(text, /Successfully switched over|status unknown/)
    await candidate.hasRole('primary')
  }

  /** Kills Patroni and starts it again. PostgreSQL keeps running. */
  restartPatroni(): void {
    this.process.signal('SIGKILL')
    this.process = this.#spawn()
  }

  /** Restarts Patroni with other endpoints, because a reload does not apply them. PostgreSQL keeps running. */
  async moveTo(endpoints: readonly string[]): Promise<void> {
    const path = join(this.#home.path, 'patroni.yml')
    const config: object = JSON.parse(await readFile(path, 'utf8'))
    await writeFile(path, JSON.stringify({ ...config, etcd3: { hosts: endpoints } }))
    this.restartPatroni()
    await this.#seesStore()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.process.signal('SIGKILL')
    // PostgreSQL outlives Patroni. A failure of pg_ctl means that it was not running.
    const args = ['stop', '--mode=immediate', '--pgdata=data']
    await new ConsumerProcess(join(this.#bin, 'pg_ctl'), args, { cwd: this.#home.path, ...account }).closed
    await this.process.closed
    await this.#home[Symbol.asyncDispose]()
  }

  async #setPaused(pause: boolean): Promise<void> {
    await this.#patchConfig({ pause })
    const seen = this.process.output.length
    const line = `INFO: ${pause ? 'PAUSE: ' : ''}no action. I am (${this.name}), the leader with the lock`
    await this.process.until(`Patroni logs "${line}"`, () => this.process.output.includes(line, seen))
  }

  async #patchConfig(patch: object): Promise<void> {
    await this.#seesStore()
    await this.process.until(
      'Patroni stores the setting',
      async () => (await this.#request('PATCH', 'config', patch)).ok,
    )
  }

  /**
   * Waits until Patroni has read from the store again. An API request that arrives while Patroni is reconnecting blocks for the whole
   * `retry_timeout`, because Patroni wakes only one of the threads that wait for its cache.
   */
  async #seesStore(): Promise<void> {
    const nowSeconds = Date.now() / 1000
    await this.process.until('Patroni reads from the store', async () => {
      const status: { dcs_last_seen: number } = JSON.parse((await this.#request('GET', 'patroni')).text)
      return status.dcs_last_seen > nowSeconds
    })
  }

  #spawn(): ConsumerProcess {
    // The temporary environment has Patroni's modules, but not its launcher script.
    const args = ['-m', 'patroni', 'patroni.yml']
    return new ConsumerProcess(join(this.#bin, 'python'), args, { cwd: this.#home.path, ...account })
  }

  async #request(method: string, path: string, body?: object): Promise<{ ok: boolean; text: string }> {
    const url = `http://127.0.0.1:${this.#ports.api}/${path}`
    const response = await fetch(url, { method, body: body === undefined ? null : JSON.stringify(body) })
    return { ok: response.ok, text: await response.text() }
  }
}
