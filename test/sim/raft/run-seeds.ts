/** Runs many seeds on all processors. Uses processes, because worker threads cannot load TypeScript here. */
import { fork } from 'node:child_process'
import { availableParallelism } from 'node:os'
import { fileURLToPath } from 'node:url'
import type { BrokenRule } from '../../support/raft/broken-rules.ts'
import type { Failure } from './run-seed.ts'
import type { Report, Share } from './seed-worker.ts'

export interface SeedsOptions {
  readonly first: number
  /** Inclusive. If absent, the workers run until `signal` is aborted. */
  readonly last?: number
  readonly steps: number
  readonly broken?: BrokenRule
  /** Stops all runs. */
  readonly signal?: AbortSignal
  /** The path of `seed-worker.ts`. A test passes the compiled copy, which needs no loader and is the one that a mutant patches. */
  readonly program?: string
}

export interface SeedsResult {
  readonly runs: number
  /** The first failure found, which stops all runs. */
  readonly failure: Failure | undefined
}

const workerPath = fileURLToPath(new URL('./seed-worker.ts', import.meta.url))

/** Runs seeds until all are done, one fails or `signal` is aborted. */
export async function runSeeds({ signal, program = workerPath, ...seeds }: SeedsOptions): Promise<SeedsResult> {
  const found = new AbortController()
  const either = signal === undefined ? found.signal : AbortSignal.any([signal, found.signal])
  let runs = 0
  let failure: Failure | undefined
  const onReport = (report: Report): void => {
    runs += report.runs
    if (report.failure === undefined) return
    failure ??= report.failure
    found.abort()
  }
  const stride = availableParallelism()
  const shares = Array.from({ length: stride }, (_, i): Share => ({ ...seeds, first: seeds.first + i, stride }))
  await Promise.all(shares.map((share) => runShare(program, share, either, onReport)))
  return { runs, failure }
}

function runShare(
  program: string,
  share: Share,
  signal: AbortSignal,
  onReport: (report: Report) => void,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const worker = fork(program, [JSON.stringify(share)])
    // The worker exits on its own after the disconnect.
    const hangUp = (): void => {
      if (worker.connected) worker.disconnect()
    }
    signal.addEventListener('abort', hangUp, { once: true })
    if (signal.aborted) hangUp()
    worker.on('message', (message) => onReport(message as Report))
    worker.once('error', reject)
    worker.once('exit', (code) => {
      signal.removeEventListener('abort', hangUp)
      if (code === 0) resolve()
      else reject(new Error(`a worker from seed ${share.first} on ended with code ${code}`))
    })
  })
}
