/** Builds and runs the load generators in `test/bench/go`. The result types mirror the JSON that they print. */
import { spawn } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { longLimitMs, withDeadline } from './deadline.ts'
import { cacheDirectory, goBuild, hasGo, installOnce, isInstalled } from './install.ts'

export interface Throughput {
  readonly count: number
  readonly seconds: number
  readonly perSecond: number
}

export interface Latency {
  readonly p50Ms: number
  readonly p99Ms: number
  readonly maxMs: number
}

interface Failures {
  readonly failed: number
}

export interface KubeloadResult {
  readonly fill?: Throughput & Failures
  readonly renewals: Throughput & Latency & Failures
}

interface LargeResults {
  readonly fill: Throughput & Latency
  readonly 'bulk-fill': Throughput & Failures
  readonly list: Throughput & Latency
  readonly get: Throughput & Latency
  readonly update: Throughput & Latency
  /** Counts bytes. */
  readonly snapshot: Throughput
}

/** A generator's flags, without the leading dash. */
export type Flags = Readonly<Record<string, string | number | boolean>>

const goModule = fileURLToPath(new URL('../bench/go', import.meta.url))
const sources = readdirSync(goModule, { recursive: true, encoding: 'utf8' })
  .filter((name) => /\.(go|mod|sum)$/.test(name))
  .sort()
const binaries = cacheDirectory('bench', ...sources.map((name) => join(goModule, name)))

/** The path of a program of `test/bench/go`, once `buildGenerators` has run. */
export function goProgram(name: string): string {
  return join(binaries, name)
}

/** Builds the generators into the cache, unless these sources have been built before. */
export function buildGenerators(): void {
  if (isInstalled(binaries)) return
  if (!installOnce(binaries, () => goBuild(goModule, `${binaries}/`, './...'))) {
    throw new Error(
      `cannot build the load generators in ${goModule}: ${hasGo() ? 'see the output of go build above' : 'they need Go on the PATH'}`,
    )
  }
}

/** Added to a generator's deadline for each object, so that the largest stores have time to fill. */
const limitMsPerObject = 2

/** A running generator. Its stderr goes to this process's stderr, and `signal` kills it. */
export class Generator {
  readonly #child
  readonly #limitMs: number
  readonly #lines: AsyncIterator<string>
  /** Resolves to undefined after a clean exit. */
  readonly #failure: Promise<Error | undefined>

  constructor(program: string, flags: Flags, command: readonly string[], signal: AbortSignal, niceness = 0) {
    const args = [...Object.entries(flags).map(([name, value]) => `-${name}=${value}`), ...command]
    // `nice` applies to all threads of the generator, which a later change of its priority would not.
    const words = ['-n', String(niceness), goProgram(program), ...args]
    const child = spawn('nice', words, { signal, stdio: ['pipe', 'pipe', 'inherit'] })
    this.#child = child
    const { seconds = 0, objects = 0 } = flags
    this.#limitMs = longLimitMs + 1000 * Number(seconds) + limitMsPerObject * Number(objects)
    this.#lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
    this.#failure = new Promise((resolve) => {
      child.on('error', resolve)
      child.stdin.on('error', resolve)
      child.on('close', (code, exitSignal) => {
        resolve(code === 0 ? undefined : new Error(`${program} ${args.join(' ')} exited with ${code ?? exitSignal}`))
      })
    })
  }

  signal(name: NodeJS.Signals): void {
    this.#child.kill(name)
  }

  writeLine(text = ''): void {
    this.#child.stdin.write(`${text}\n`)
  }

  async nextResult<Result>(): Promise<Result> {
    const line = await this.#waitUntil('prints a result', this.#lines.next())
    if (line.done === true)
      throw (await this.#waitUntil('exits', this.#failure)) ?? new Error('a load generator exited without a result')
    return JSON.parse(line.value)
  }

  /** Closes stdin and waits for the exit. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.stdin.end()
    await this.#waitUntil('exits', this.#failure)
  }

  /** Kills the generator at the deadline. */
  async #waitUntil<T>(what: string, work: Promise<T>): Promise<T> {
    try {
      return await withDeadline(`${this.#child.spawnargs.join(' ')} ${what}`, work, { limitMs: this.#limitMs })
    } catch (error) {
      this.signal('SIGKILL')
      throw error
    }
  }
}

export async function kubeload(flags: Flags, signal: AbortSignal): Promise<KubeloadResult> {
  await using generator = new Generator('kubeload', flags, [], signal)
  return await generator.nextResult()
}

export async function everydayLoad(
  command: 'fill' | 'run',
  flags: Flags,
  signal: AbortSignal,
): Promise<Record<'write' | 'get' | 'list', Latency> & Failures> {
  await using generator = new Generator('everyday', flags, [command], signal)
  return await generator.nextResult()
}

/** Short against the drift of a machine's speed, and long against a request. */
const turnMs = 100

/** Runs one `kubeload` for each set of flags. They take turns, because all but one are suspended at any time. */
export async function kubeloadsInTurns(flagSets: readonly Flags[], signal: AbortSignal): Promise<KubeloadResult[]> {
  const generators = flagSets.map((flags) => new Generator('kubeload', flags, [], signal))
  const results = Promise.all(generators.map((generator) => generator.nextResult<KubeloadResult>()))
  try {
    for (let turn = 0; ; turn++) {
      for (const [i, generator] of generators.entries())
        generator.signal(i === turn % generators.length ? 'SIGCONT' : 'SIGSTOP')
      const finished = await Promise.race([results, pause(turnMs, undefined)])
      if (finished !== undefined) return finished
    }
  } finally {
    for (const generator of generators) generator.signal('SIGKILL')
    await Promise.all(generators.map((generator) => generator[Symbol.asyncDispose]()))
  }
}

export async function large<Command extends keyof LargeResults>(
  command: Command,
  flags: Flags,
  signal: AbortSignal,
): Promise<LargeResults[Command]> {
  await using generator = new Generator('large', flags, [command], signal)
  return await generator.nextResult()
}

export type Overload = 'lists' | 'replay' | 'fanout' | 'flood' | 'stalled' | 'compact'

type NeighborResults = Record<Overload | 'fill', Throughput & Failures> & {
  readonly quiet: Record<'put' | 'get' | 'event', Latency> & Failures
}

/** An overloading client has a low priority, because on a real network it would not take the other programs' CPU. */
const overloadNiceness = 15

export async function neighbor<Command extends keyof NeighborResults>(
  command: Command,
  flags: Flags,
  signal: AbortSignal,
): Promise<NeighborResults[Command]> {
  const niceness = command === 'quiet' || command === 'fill' ? 0 : overloadNiceness
  await using generator = new Generator('neighbor', flags, [command], signal, niceness)
  return await generator.nextResult()
}

/** Writes at a fixed rate until it is disposed. */
export interface SteadyLoad extends AsyncDisposable {
  /** Describes the requests that were sent since the previous call, or since the load started. */
  endInterval(): Promise<Latency & Failures>
}

export async function startSteadyLoad(
  command: 'steady-put' | 'steady-update',
  flags: Flags,
  signal: AbortSignal,
): Promise<SteadyLoad> {
  const generator = new Generator('large', flags, [command], signal)
  const load: SteadyLoad = {
    endInterval: () => {
      generator.writeLine()
      return generator.nextResult()
    },
    [Symbol.asyncDispose]: () => generator[Symbol.asyncDispose](),
  }
  // The first result shows that the generator has connected.
  await load.endInterval()
  return load
}
