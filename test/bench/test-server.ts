/** Measures how long a test waits for the built `keelson/testing`. */
import { formatDecimal, median, percentile, Table } from './figures.ts'

const repetitions = 30
const times = new Map<string, number[]>()

async function timed<T>(name: string, run: () => Promise<T>): Promise<T> {
  const startMs = performance.now()
  const result = await run()
  times.set(name, [...(times.get(name) ?? []), performance.now() - startMs])
  return result
}

const entry = new URL('../../dist/testing/index.js', import.meta.url).href
const { TestServer }: typeof import('../../src/testing/index.ts') = await timed('import', () => import(entry))
await (await timed('first start', () => TestServer.start())).stop()
await (await timed('second start', () => TestServer.start())).stop()
for (const members of [1, 3]) {
  for (let i = 0; i < repetitions; i++) {
    const server = await timed(`${members}: start`, () => TestServer.start({ members }))
    await timed(`${members}: first put`, () => server.client().kv.put('key', 'value'))
    await timed(`${members}: reset`, () => server.reset())
    await timed(`${members}: stop`, () => server.stop())
  }
}

const table = new Table(`Milliseconds, by cluster size, of ${repetitions} servers`, [
  { title: '', width: 16, align: 'left' },
  { title: 'median', width: 9 },
  { title: 'p90', width: 9 },
])
for (const [name, values] of times) {
  table.row([name, formatDecimal(median(values), 1), formatDecimal(percentile(values, 0.9), 1)])
}
