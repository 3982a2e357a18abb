/** Sends one sequence to a fresh Keelson and a fresh etcd, and finds the first response that differs. */

import { isDeepStrictEqual } from 'node:util'
import { EtcdProcess, etcdUrls } from '../../support/etcd-process.ts'
import { eventually } from '../../support/eventually.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'
import { breaksEtcdRestart, level, normalizeGatewayError } from './allowed-differences.ts'
import { ComparedServer, type Server, type StepResult } from './compared-server.ts'
import { limits } from './draw/basics.ts'
import { dropKeysOnlyLeases, lowerPermission, mayEndAccess, repeatClaim, runOnBoth } from './etcd-bugs.ts'
import type { Step } from './step.ts'

const args = [
  `--max-request-bytes=${limits.requestBytes}`,
  `--max-txn-ops=${limits.txnOps}`,
  '--bcrypt-cost=4',
  '--unsafe-no-fsync',
]

export interface Difference {
  /** Number of steps until the difference appeared. */
  readonly steps: number
  /** The method whose responses differed, or `watches`. */
  readonly about: string
  readonly etcd: unknown
  readonly keelson: unknown
}

/** How long one server's watch responses may lag behind the other's. */
const watchMs = 5_000

/** A fresh Keelson and a fresh etcd. */
export class ServerPair implements AsyncDisposable {
  readonly etcd: ComparedServer
  readonly keelson: ComparedServer
  readonly #directory: AsyncDisposable

  private constructor(etcd: ComparedServer, keelson: ComparedServer, directory: AsyncDisposable) {
    this.etcd = etcd
    this.keelson = keelson
    this.#directory = directory
  }

  static async start(): Promise<ServerPair> {
    const directory = await temporaryDirectory()
    const sides = [etcdIn(directory.path), keelsonIn(directory.path)] as const
    const [etcd, keelson] = await Promise.all([ComparedServer.start(sides[0]), ComparedServer.start(sides[1])])
    return new ServerPair(etcd, keelson, directory)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.etcd.end(), this.keelson.end()])
    await this.#directory[Symbol.asyncDispose]()
  }
}

/** Returns undefined if all responses match. */
export async function firstDifference(
  { etcd, keelson }: ServerPair,
  steps: readonly Step[],
): Promise<Difference | undefined> {
  let restarts = true
  for (const [i, step] of steps.entries()) {
    if (step.does === 'restart' && !restarts) continue
    // Compare watches first: canceling a watch or stopping the server drops the responses in flight.
    const watched = step.does === 'call' && !mayEndAccess(step) ? undefined : await watchesDiffer(etcd, keelson)
    if (watched !== undefined) return { ...watched, steps: i }
    if (mayEndAccess(step)) for (const server of [etcd, keelson]) server.closeWatches()
    const answers = await runOnBoth(etcd, keelson, step)
    if (breaksEtcdRestart(step, answers[0])) restarts = false
    await lowerPermission(etcd, step, answers[0])
    await repeatClaim(etcd, keelson, step)
    const [ours, theirs] = answers.map((answer) => dropKeysOnlyLeases(step, normalizeResult(step, answer))).reverse()
    if (isDeepStrictEqual(ours, theirs)) continue
    const about = step.does === 'call' ? step.method.path : step.does
    return { steps: i + 1, about, etcd: theirs, keelson: ours }
  }
  const watched = await watchesDiffer(etcd, keelson)
  return watched === undefined ? undefined : { ...watched, steps: steps.length }
}

function normalizeResult(step: Step, answer: StepResult | undefined): unknown {
  if (answer === undefined || 'code' in answer) return answer
  return 'error' in answer
    ? { ...answer, error: normalizeGatewayError(answer.error) }
    : { ...answer, messages: level(step, answer.messages) }
}

async function watchesDiffer(
  etcd: ComparedServer,
  keelson: ComparedServer,
): Promise<Omit<Difference, 'steps'> | undefined> {
  const same = (): true | undefined => isDeepStrictEqual(etcd.watched, keelson.watched) || undefined
  try {
    await eventually('both servers have sent the same watch responses', same, watchMs)
    return undefined
  } catch {
    return { about: 'watches', etcd: etcd.watched, keelson: keelson.watched }
  }
}

function etcdIn(directory: string): Server {
  let running: EtcdProcess | undefined
  return {
    start: async () => {
      // Members report this URL to clients, so it must be the same on both servers.
      const advertised = '--advertise-client-urls=http://127.0.0.1:0'
      running = await EtcdProcess.start(directory, [...(await etcdUrls()), advertised, ...args])
      return running.endpoint
    },
    end: async (signal) => {
      if (signal === 'SIGTERM') await running?.stop()
      else await running?.[Symbol.asyncDispose]()
    },
  }
}

function keelsonIn(directory: string): Server {
  let running: KeelsonProcess | undefined
  return {
    start: async () => {
      // etcd never clears an alarm automatically.
      const own = [...args, '--auto-disarm-nospace=false']
      running = await KeelsonProcess.start({ dataDir: `${directory}/keelson`, args: own })
      return running.endpoint
    },
    end: async (signal) => {
      await (signal === 'SIGTERM' ? running?.stop() : running?.kill())
    },
  }
}
