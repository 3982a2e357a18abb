/** `npm run sim:regions -- --seeds 10000`; `--from N --seeds 1 --trace` repeats one run and shows what its members log. */
import { inspect, parseArgs } from 'node:util'
import { runSeed } from './run-seed.ts'

const { values } = parseArgs({
  options: {
    from: { type: 'string', default: '0' },
    seeds: { type: 'string', default: '1000' },
    trace: { type: 'boolean' },
  },
})
const [from, seeds] = [Number(values.from), Number(values.seeds)]
if (!(Number.isSafeInteger(from) && Number.isSafeInteger(seeds) && from >= 0 && seeds > 0)) {
  throw new Error(`--from and --seeds take whole numbers, not ${values.from} and ${values.seeds}`)
}
const print = (value: unknown): void => void process.stdout.write(`${inspect(value, { breakLength: 200 })}\n`)
const total = { seeds, findings: 0, entries: 0, reads: 0, states: 0, fastVotes: 0 }
for (let seed = from; seed < from + seeds; seed++) {
  if (seed > from && (seed - from) % 500 === 0) print({ done: seed - from, findings: total.findings })
  try {
    const { truth, counts } = runSeed(seed, values.trace ? (...parts) => print(parts) : undefined)
    total.entries += truth.applied
    for (const name of ['reads', 'states', 'fastVotes'] as const) total[name] += counts[name]
  } catch (error) {
    total.findings++
    print({ seed, finding: seeds === 1 ? error : String(error) })
  }
}
print(total)
process.exitCode = total.findings === 0 ? 0 : 1
