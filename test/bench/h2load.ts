/** Runs `h2load` (Debian: nghttp2-client), the load generator for both servers. It repeats one identical request. */
import { readFile, rm, writeFile } from 'node:fs/promises'
import { defaultLimitMs } from '../support/deadline.ts'
import { runCommand } from '../support/run-command.ts'
import { percentile } from './figures.ts'
import { cpuSeconds } from './subjects.ts'

export interface Load {
  readonly connections: number
  /** Requests in flight per connection. */
  readonly streams: number
  /** Fixed request rate per connection, regardless of latency. If undefined, the rate is unlimited. */
  readonly perSecond?: number
}

export interface LoadResult {
  /** Requests per second. */
  readonly rate: number
  readonly p50Ms: number
  readonly p99Ms: number
  /** Server CPU time per request. */
  readonly cpuUs: number
}

export interface RunOptions {
  readonly endpoint: string
  readonly path: string
  /** Created by `writeBody`. Latencies are logged to a file next to it. */
  readonly bodyFile: string
  readonly load: Load
  readonly seconds: number
  readonly warmUpSeconds?: number
}

/** Writes the body of a unary gRPC call. */
export async function writeBody(file: string, message: Buffer): Promise<void> {
  const prefix = Buffer.alloc(5)
  prefix.writeUInt32BE(message.length, 1)
  await writeFile(file, Buffer.concat([prefix, message]))
}

/**
 * Runs twice, for throughput and then for latency, because logging a line per request makes h2load the bottleneck for
 * reads.
 * @param pids the server processes
 * @throws Error if a request failed
 */
export async function h2load(options: RunOptions, pids: readonly number[]): Promise<LoadResult> {
  const warmUpSeconds = 1
  const cpuBefore = cpuSeconds(pids)
  const rate = await requestsPerSecond({ ...options, warmUpSeconds })
  const cpuUs = ((cpuSeconds(pids) - cpuBefore) * 1e6) / (rate * (options.seconds + warmUpSeconds))
  return { ...(await timedRun({ ...options, seconds: Math.ceil(options.seconds / 2) })), rate, cpuUs }
}

/** One run without warm-up that logs the latency of each request. */
export async function timedRun(options: RunOptions): Promise<Omit<LoadResult, 'cpuUs'>> {
  const logFile = `${options.bodyFile}.log`
  await rm(logFile, { force: true })
  const rate = await requestsPerSecond({ ...options, warmUpSeconds: 0 }, [`--log-file=${logFile}`])
  const latencies = await latenciesMs(logFile)
  return { rate, p50Ms: percentile(latencies, 0.5), p99Ms: percentile(latencies, 0.99) }
}

/** Enough requests to JIT-compile the request path, however little CPU the server gets. */
const warmUpRequests = 30_000

/** Call before the first measurement: a JIT-compiled server is several times slower on its first requests. */
export async function warmUp(options: Pick<RunOptions, 'endpoint' | 'path' | 'bodyFile'>): Promise<void> {
  await run({ ...options, load: { connections: 10, streams: 10 } }, ['-n', String(warmUpRequests)])
}

/** Measures the throughput of one run. */
export function requestsPerSecond(
  { seconds, warmUpSeconds = 1, ...options }: RunOptions,
  more: readonly string[] = [],
): Promise<number> {
  return run(options, ['-D', String(seconds), `--warm-up-time=${warmUpSeconds}`, ...more], seconds + warmUpSeconds)
}

/** Avoids `spawnSync`: this process must keep reading the servers' log output, or they block on a full pipe. */
async function run(
  { endpoint, path, bodyFile, load }: Omit<RunOptions, 'seconds' | 'warmUpSeconds'>,
  more: readonly string[],
  seconds = 0,
): Promise<number> {
  const args = [
    ...['-t', '1', ...more],
    ...['-c', String(load.connections), '-m', String(load.streams)],
    ...(load.perSecond === undefined ? [] : [`--rps=${load.perSecond}`]),
    ...['-d', bodyFile],
    ...['-H', 'content-type: application/grpc', '-H', 'te: trailers'],
    `http://${endpoint}${path}`,
  ]
  const limitMs = 1000 * seconds + defaultLimitMs
  const { status, stdout, stderr } = await runCommand('h2load', args, { limitMs }).catch((cause) => {
    throw cause.code === 'ENOENT' ? new Error('h2load cannot be run (Debian: nghttp2-client)', { cause }) : cause
  })
  const rate = /finished in [^,]+, ([\d.]+) req\/s/.exec(stdout)?.[1]
  const failed = /(\d+) failed, (\d+) errored/.exec(stdout)
  if (status !== 0 || rate === undefined) throw new Error(`h2load failed:\n${stdout}\n${stderr}`)
  if (failed !== null && Number(failed[1]) + Number(failed[2]) > 0) throw new Error(`requests failed:\n${stdout}`)
  return Number(rate)
}

/** The log has one line per request: start time, HTTP status, duration in microseconds. */
async function latenciesMs(logFile: string): Promise<number[]> {
  const lines = (await readFile(logFile, 'utf8')).split('\n')
  return lines.filter((line) => line !== '').map((line) => Number(line.split('\t')[2]) / 1000)
}
