/**
 * Measures requests per second of member CPU time. On a shared machine, or with fewer cores than members, this shows
 * the cost of a request, whereas wall-clock throughput only shows how busy the machine was.
 */
import { join } from 'node:path'
import { requestsPerSecond, writeBody } from './h2load.ts'
import { cpuSeconds, type Subject } from './subjects.ts'

export interface Requests {
  readonly path: string
  readonly message: Buffer
  /** Directory for h2load's input and output files. */
  readonly directory: string
  readonly seconds: number
  /** Extra `name: value` headers, in addition to gRPC's. */
  readonly headers?: readonly string[]
}

export interface CpuCost {
  readonly perSecond: number
  readonly perCpuSecond: number
}

const load = { connections: 10, streams: 10 }

/** @param endpoints all are loaded concurrently */
export async function measureCpuCost(
  subject: Subject,
  endpoints: readonly string[],
  requests: Requests,
): Promise<CpuCost> {
  const { path, message, directory, seconds, headers = [] } = requests
  const run = async (endpoint: string, i: number, forSeconds: number) => {
    const bodyFile = join(directory, `cpu-time-${i}`)
    await writeBody(bodyFile, message)
    // No warm-up here: its CPU time would be counted, but its requests would not.
    return requestsPerSecond({ endpoint, path, bodyFile, load, headers, seconds: forSeconds, warmUpSeconds: 0 })
  }
  await Promise.all(endpoints.map((endpoint, i) => run(endpoint, i, 1)))
  const { pids } = subject
  const [fromCpu, fromMs] = [cpuSeconds(pids), performance.now()]
  const ran = await Promise.all(endpoints.map((endpoint, i) => run(endpoint, i, seconds)))
  const cpu = cpuSeconds(pids) - fromCpu
  const tookSeconds = Math.min((performance.now() - fromMs) / 1000, seconds)
  const count = ran.reduce((sum, rate) => sum + rate * seconds, 0)
  return { perSecond: count / tookSeconds, perCpuSecond: count / cpu }
}
