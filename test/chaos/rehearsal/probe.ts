/** The well-behaved client. It sends puts and gets at a fixed rate, whether or not earlier calls have returned. */
import type { Site } from './site.ts'

export const probeCallsPerSecond = 10
const keys = 10
const value = Buffer.alloc(500, 'v')

export interface ProbeResult {
  /** Of all calls, including the failed ones. */
  readonly latenciesMs: readonly number[]
  readonly failures: number
}

export class Probe {
  #calls: Promise<{ readonly ms: number; readonly isFailed: boolean }>[] = []

  constructor({ scope, credentials, urls }: Site, load: number) {
    const client = scope.use(credentials.connect('quiet', { endpoints: urls }))
    let sent = 0
    scope.repeat(1000 / (probeCallsPerSecond * load), () => {
      const key = `quiet/${(sent >> 1) % keys}`
      const startMs = performance.now()
      const call = sent++ % 2 === 0 ? client.kv.put(key, value) : client.kv.get(key)
      const outcome = (isFailed: boolean) => () => ({ ms: performance.now() - startMs, isFailed })
      this.#calls.push(call.then(outcome(false), outcome(true)))
    })
  }

  /** Describes the calls that are sent while `work` runs. */
  async measure(work: () => Promise<void>): Promise<ProbeResult> {
    this.#calls = []
    await work()
    const calls = await Promise.all([...this.#calls])
    return { latenciesMs: calls.map(({ ms }) => ms), failures: calls.filter(({ isFailed }) => isFailed).length }
  }
}
