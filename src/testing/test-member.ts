/** One member of a `TestServer`: a real server on an in-memory disk, with a `Relay` in front of each of its ports. */
import { toError } from '../base/error-message.ts'
import { parseHandshake } from '../consensus/peer/handshake.ts'
import type { Clock } from '../platform/io/clock.ts'
import { createLoggerTo, type Logger, silentLogger } from '../platform/telemetry/log.ts'
import type { RunningComponent } from '../server/app/process-context.ts'
import type { ShutdownReason } from '../server/app/shutdown-signals.ts'
import { start } from '../server/app/start.ts'
import { parseCommandLine } from '../server/config/command-line.ts'
import type { Config } from '../server/config/config.ts'
import type { Host } from '../server/member/host.ts'
import type { Member } from '../server/member/member.ts'
import { MemoryFiles } from './memory-files.ts'
import type { CheckedOptions } from './options.ts'
import { loopback, Relay } from './relay.ts'
import { TestClock } from './test-clock.ts'

export class TestMember {
  readonly name: string
  clientUrl = ''
  peerUrl = ''
  isFrozen = false
  /** True if the member's traffic with clients is dropped. */
  isUnreachable = false
  /** The side of a network partition that this member is on. Only members in the same group reach each other. */
  group = 0
  /** True from the end of a start until the member stops. */
  isServing = false
  /** The fatal error that stopped this member, if any. */
  failure: Error | undefined
  readonly #clientRelay = new Relay(() => !this.isFrozen && !this.isUnreachable)
  readonly #peerRelay = new Relay((firstBytes) => this.#admitsPeer(firstBytes))
  readonly #cluster: readonly TestMember[]
  readonly #files = new MemoryFiles()
  #clock = new TestClock()
  readonly #started: RunningComponent[] = []
  #host: Host | undefined
  #isKilled = false
  /** Resolves once `start` has added all components to `#started`, or has failed. */
  #opened: Promise<void> | undefined
  #stopped: Promise<void> | undefined

  /** @param cluster all members, including this one */
  constructor(name: string, cluster: readonly TestMember[]) {
    this.name = name
    this.#cluster = cluster
  }

  /** Undefined while the member is stopped or is installing a snapshot. */
  get running(): Member | undefined {
    return this.#stopped === undefined ? this.#host?.running : undefined
  }

  get isKilled(): boolean {
    return this.#isKilled
  }

  async reservePorts(): Promise<void> {
    this.clientUrl = await this.#clientRelay.listen()
    this.peerUrl = await this.#peerRelay.listen()
  }

  /** Resolves once the member serves clients. All members must have reserved their ports. */
  start(options: CheckedOptions, leaseClock: Clock): Promise<void> {
    const config = this.#parseConfig(options)
    const logger = this.#createLogger(options)
    return new Promise((resolve, reject) => {
      const onShutdown = (reason: ShutdownReason): void => {
        if (reason.kind === 'fatal') this.failure ??= toError(reason.error)
        reject(this.failure ?? new Error(`${this.name} stopped during its start: ${reason.kind}`))
        void this.stop()
      }
      this.#opened = new Promise((onOpened) => {
        const embedding = {
          overrides: { clock: this.#clock, leaseClock, files: this.#files },
          onPeerPort: (host: Host, port: number): void => {
            this.#host = host
            this.#peerRelay.forwardTo(port)
            onOpened()
          },
          onClientPort: (port: number): void => {
            this.#clientRelay.forwardTo(port)
            this.isServing = this.#stopped === undefined
          },
        }
        const shutdown = { add: onShutdown }
        void start({ config, logger, started: this.#started, shutdown, embedding }).then(resolve, reject).then(onOpened)
      })
    })
  }

  /**
   * Starts a killed member again, with its data and on its ports. Call it once `stop` has resolved. An error is recorded in
   * `failure`.
   */
  revive(options: CheckedOptions, leaseClock: Clock): void {
    if (!this.#isKilled) return
    this.#isKilled = false
    this.#stopped = undefined
    const clock = new TestClock()
    this.#clock = clock
    const fail = (error: unknown): void => {
      // A start also fails if the member is stopped meanwhile.
      if (this.#stopped === undefined && this.#clock === clock) this.failure ??= toError(error)
    }
    this.#opened = this.reservePorts().then(() => {
      if (this.#stopped === undefined) this.start(options, leaseClock).catch(fail)
    }, fail)
  }

  /** Applies changes of `isFrozen`, `isUnreachable` and `group` to the open connections. */
  applyFaults(): void {
    this.#clientRelay.refresh()
    this.#peerRelay.refresh()
  }

  /** Stops the member. Its last messages do not reach its peers, so a leader cannot transfer its leadership. */
  kill(): void {
    this.#isKilled = true
    void this.stop()
  }

  /** Never rejects: an error is recorded in `failure`. */
  stop(): Promise<void> {
    this.#stopped ??= this.#stop()
    return this.#stopped
  }

  async #stop(): Promise<void> {
    this.isServing = false
    const closePorts = () => Promise.all([this.#clientRelay.close(), this.#peerRelay.close()])
    // With its connections gone, the member does not wait for clients to finish.
    await Promise.all([closePorts(), this.#opened])
    // `revive` may have been binding the ports.
    await closePorts()
    for (const { stop } of this.#started.splice(0).toReversed()) {
      await stop().catch((error: unknown) => {
        this.failure ??= toError(error)
      })
    }
    this.#clock.close()
    this.#host = undefined
  }

  #admitsPeer(firstBytes: Buffer): boolean {
    if (this.isFrozen) return false
    const [, query = ''] = /^\w+ [^? ]*\?(\S*)/.exec(firstBytes.toString('latin1')) ?? []
    const callerId = parseHandshake(new URLSearchParams(query))?.memberId
    const caller = this.#cluster.find((member) => member.#host !== undefined && member.#host.memberId === callerId)
    return caller === undefined || (!caller.isFrozen && !caller.#isKilled && caller.group === this.group)
  }

  /** Ignores the environment, because `ETCD_*` variables on a developer's machine are meant for another server. */
  #parseConfig({ flags }: CheckedOptions): Config {
    const argv = [
      `--name=${this.name}`,
      '--storage-engine=memory',
      '--unsafe-no-fsync',
      '--bcrypt-cost=4',
      `--listen-client-urls=http://${loopback}:0`,
      `--listen-peer-urls=http://${loopback}:0`,
      `--advertise-client-urls=${this.clientUrl}`,
      `--initial-advertise-peer-urls=${this.peerUrl}`,
      `--initial-cluster=${this.#cluster.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',')}`,
      ...flags,
    ]
    const parsed = parseCommandLine(argv, {}, (path) => {
      throw new Error(`a TestServer reads no config file: ${path}`)
    })
    if (parsed.kind === 'run') return parsed.config
    const [firstLine] = parsed.stderr.split('\n')
    const problem = firstLine || parsed.log.at(-1)?.fields['error'] || 'these flags do not start a server'
    throw new TypeError(`invalid flags ${JSON.stringify(flags)}: ${String(problem)}`)
  }

  #createLogger({ logLevel }: CheckedOptions): Logger {
    if (logLevel === undefined) return silentLogger
    const sink = { write: (line: string) => void process.stderr.write(line), close: () => undefined }
    const logger = createLoggerTo(sink, { level: logLevel, format: 'json' })
    return logger.child('testing/test-server.ts', { fields: { 'test-member': this.name } })
  }
}
