/**
 * Compares this client with `etcd3` on one server. The clients take turns in one process, and the order alternates
 * between rounds. The CPU time is that of this process, so it excludes the server.
 */
import { parseArgs } from 'node:util'
import { Etcd3 } from 'etcd3'
import { errorMessage } from '../../src/base/error-message.ts'
import { temporaryDirectory } from '../support/temporary-directory.ts'
import { formatDecimal, formatInteger, median, ratio, Table } from './figures.ts'
import { startEtcd, startKeelson } from './subjects.ts'

// Measure the built client, because that is the code that users run.
const built = new URL('../../dist/client/index.js', import.meta.url)
const { Client }: typeof import('../../src/client/index.ts') = await import(built.href)

const usage = 'usage: npm run bench -- client [--requests 10000] [--rounds 5] [--in-flight 1,100,10000] [--etcd]'

type Request = (key: string) => PromiseLike<unknown>

interface Sample {
  readonly perSecond: number
  readonly cpuMicros: number
}

const value = 'v'.repeat(256)
const keys = Array.from({ length: 1000 }, (_, i) => `bench/${i}`)

function parseCount(flag: string, text: string): number {
  if (/^[1-9]\d*$/.test(text)) return Number(text)
  console.error(`--${flag} must be a positive integer, got "${text}"\n${usage}`)
  process.exit(2)
}

async function measure(request: Request, count: number, inFlight: number): Promise<Sample> {
  let sent = 0
  const sendAll = async (): Promise<void> => {
    while (sent < count) await request(keys[sent++ % keys.length] ?? '')
  }
  const startCpu = process.cpuUsage()
  const startMs = performance.now()
  const senders = Array.from({ length: inFlight }, sendAll)
  await Promise.allSettled(senders)
  await Promise.all(senders)
  const { user, system } = process.cpuUsage(startCpu)
  return { perSecond: (count * 1000) / (performance.now() - startMs), cpuMicros: (user + system) / count }
}

/** Returns the table cells for one figure: both medians and their ratio. */
function formatCells(ours: readonly Sample[], theirs: readonly Sample[], figure: keyof Sample): string[] {
  const [a = [], b = []] = [ours, theirs].map((samples) => samples.map((sample) => sample[figure]))
  if (b.length === 0) return [formatInteger(median(a)), 'failed', '']
  const paired = a.length === b.length ? ratio(a, b) : median(a) / median(b)
  return [formatInteger(median(a)), formatInteger(median(b)), formatDecimal(paired)]
}

const { values: flags } = parseArgs({
  options: {
    requests: { type: 'string', default: '10000' },
    rounds: { type: 'string', default: '5' },
    'in-flight': { type: 'string', default: '1,100,10000' },
    etcd: { type: 'boolean' },
    help: { type: 'boolean' },
  },
})
if (flags.help) {
  console.log(usage)
  process.exit(0)
}
const requests = parseCount('requests', flags.requests)
const rounds = parseCount('rounds', flags.rounds)
const levels = flags['in-flight'].split(',').map((level) => parseCount('in-flight', level))

await using directory = await temporaryDirectory()
const server = await (flags.etcd ? startEtcd : startKeelson)(1, directory.path)
const client = new Client({ endpoints: server.endpoint })
let etcd3 = new Etcd3({ hosts: server.endpoint })
const workloads: Record<string, readonly [ours: Request, theirs: Request]> = {
  put: [(key) => client.put(key, value), (key) => etcd3.put(key).value(value).exec()],
  get: [(key) => client.get(key), (key) => etcd3.get(key).string()],
}
try {
  const titles = ['request', 'in flight', 'requests/s', 'with etcd3', 'ratio', 'CPU, µs', 'with etcd3', 'ratio']
  const table = new Table(
    `Keelson's client compared with etcd3, in medians of ${rounds} rounds`,
    titles.map((title) => ({ title, width: 10 })),
  )
  for (const [name, pair] of Object.entries(workloads)) {
    // The warm-up connects both clients, compiles their code, and writes the keys.
    for (const request of pair) await measure(request, Math.max(requests, 5 * keys.length), 100)
    for (const inFlight of levels) {
      const samples: [Sample[], Sample[]] = [[], []]
      for (let round = 0; round < rounds; round++) {
        for (const side of round % 2 === 0 ? ([0, 1] as const) : ([1, 0] as const)) {
          // One request at a time is about ten times slower.
          const count = inFlight === 1 ? Math.ceil(requests / 5) : Math.max(requests, inFlight)
          try {
            samples[side].push(await measure(pair[side], count, inFlight))
          } catch (error) {
            // With thousands of requests in flight, Node's HTTP/2 session can fail under etcd3, also against etcd.
            if (side === 0) throw error
            console.log(`etcd3 failed a round of ${name} with ${inFlight} in flight: ${errorMessage(error)}`)
            etcd3.close()
            etcd3 = new Etcd3({ hosts: server.endpoint })
          }
        }
      }
      table.row([
        name,
        formatInteger(inFlight),
        ...formatCells(...samples, 'perSecond'),
        ...formatCells(...samples, 'cpuMicros'),
      ])
    }
  }
} finally {
  client.close()
  etcd3.close()
  await server.stop()
}
