/** A cluster of real members in this process, whose conditions a test can inspect and whose file operations it can hold. */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { defined } from '../../src/base/assert.ts'
import type { Files } from '../../src/platform/io/files.ts'
import { realFiles } from '../../src/platform/io/real-files.ts'
import { createLoggerTo } from '../../src/platform/telemetry/log.ts'
import type { Condition } from '../../src/server/member/condition/permits.ts'
import type { Host } from '../../src/server/member/host.ts'
import { damageError } from '../../src/storage/engine/damage.ts'
import { withDeadline } from './deadline.ts'
import { eventually, pollUntil } from './eventually.ts'
import { freePorts } from './free-port.ts'
import { openHost } from './host.ts'
import { put, type Start } from './starts/member-on-disk.ts'
import { temporaryDirectory } from './temporary-directory.ts'

export const damage = damageError('/state', '000009.sst fails its checksum')

export const until = (what: string, isDone: () => boolean | Promise<boolean>) =>
  pollUntil(what, isDone, { intervalMs: 10 })

/** The rename that ends a transfer, and the one in the middle of a swap. */
const renameTargets = { transfer: 'state.next', swap: 'state.old' }

export class TestHost {
  log = ''
  failure: unknown
  readonly #config: Parameters<typeof openHost>[0]['config']
  #host: Host | undefined
  #opening: Promise<Host> | undefined
  #stop = new AbortController()
  readonly #holds = new Map<string, () => Promise<void>>()

  constructor(config: Parameters<typeof openHost>[0]['config']) {
    this.#config = config
  }

  get host(): Host {
    return defined(this.#host, 'the member runs')
  }

  path(...names: string[]): string {
    return join(this.#config.dataDir, 'member', ...names)
  }

  /** Resolves once the member runs, which needs no quorum unless its state is lost. */
  async spawn({ config, files = realFiles, ...options }: Start = {}): Promise<void> {
    this.log = ''
    this.failure = undefined
    this.#stop = new AbortController()
    // The tests' faults match files by their paths, which a pin would replace.
    const { pin: _, ...unpinned } = files
    const rename: Files['rename'] = async (from, to) => {
      await this.#holds.get(to)?.()
      await files.rename(from, to)
    }
    const write = (line: string): void => {
      this.log += line
    }
    this.#opening = openHost({
      ...options,
      config: { ...this.#config, ...config },
      files: { ...unpinned, rename },
      logger: createLoggerTo({ write, close: () => undefined }, { level: 'info', format: 'json' }),
      signal: this.#stop.signal,
      onFatal: (error) => {
        this.failure ??= error
      },
    })
    this.#host = await withDeadline(`${this.#config.name} opens`, this.#opening)
    await this.host.start()
  }

  async start(start?: Start): Promise<void> {
    await this.spawn(start)
    await withDeadline(`${this.#config.name} serves`, this.host.published)
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await Promise.allSettled([this.#opening])
    await this.#host?.stop()
    this.#host = undefined
  }

  /** Holds the member at the given step of its next replacement. */
  hold(step: keyof typeof renameTargets) {
    const path = this.path(renameTargets[step])
    let isReached = false
    let release: (error?: Error) => void = () => undefined
    const released = new Promise<Error | undefined>((resolve) => {
      release = resolve
    })
    this.#holds.set(path, async () => {
      this.#holds.delete(path)
      isReached = true
      const error = await released
      if (error !== undefined) throw error
    })
    this.#stop.signal.addEventListener('abort', () => release())
    return { reached: () => this.#until(`reaches its ${step}`, () => isReached), release }
  }

  findDamage(): void {
    this.host.member.machine.engine.damage.report(damage)
  }

  halt(cause: Error = damage): void {
    this.host.member.consensus.onDiskFailure(cause)
  }

  async loseState(): Promise<void> {
    await this.stop()
    await rm(this.path('state'), { recursive: true })
  }

  /** Retries, because the leader may be changing. */
  async put(key: string, value = 'v'): Promise<void> {
    await eventually(`${key} is written`, () => put(this.host, key, value).then(() => true))
  }

  becomes(condition: Condition): Promise<void> {
    return this.#until(`is ${condition}`, () => this.#host?.running?.condition.current === condition)
  }

  logs(text: string): Promise<void> {
    return this.#until(`logs "${text}"`, () => this.log.includes(text))
  }

  #until(what: string, isDone: () => boolean): Promise<void> {
    return until(`${this.#config.name} ${what}`, () => {
      if (this.failure !== undefined) throw this.failure
      return isDone()
    })
  }

  async lead(): Promise<void> {
    await until(`${this.#config.name} leads`, () => {
      const { consensus, isLeader, memberId } = this.host.member
      if (!isLeader) consensus.transferLeader(memberId)
      return isLeader
    })
  }
}

/** Starts healthy members that hold the key `k`. The first one leads. */
export async function startHosts<Name extends string>(names: readonly [Name, ...Name[]], config: Start['config'] = {}) {
  const directory = await temporaryDirectory()
  const ports = await freePorts(names.length)
  const initialCluster = names.map((name, i) => ({ name, peerUrls: [`http://127.0.0.1:${ports[i]}`] }))
  const shared = { initialCluster, unsafeNoFsync: true, storageEngine: 'memory', ...config } as const
  const entries = names.map(
    (name) => [name, new TestHost({ ...shared, name, dataDir: join(directory.path, name) })] as const,
  )
  const hosts = Object.fromEntries(entries) as Record<Name, TestHost>
  await Promise.all(entries.map(([, host]) => host.start()))
  await hosts[names[0]].lead()
  await hosts[names[0]].put('k')
  for (const [, member] of entries) {
    await member.becomes('healthy')
    await until('the key has arrived', () => member.host.revision > 1)
  }
  return {
    ...hosts,
    [Symbol.asyncDispose]: async () => {
      await Promise.all(entries.map(([, host]) => host.stop()))
      await directory[Symbol.asyncDispose]()
    },
  }
}
