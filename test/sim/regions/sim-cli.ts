/** Simulates multi-region clusters. */
import { inspect, parseArgs } from 'node:util'
import { optionsOrExit } from '../../support/command-line.ts'
import { runSeed } from './run-seed.ts'

const usage = `npm run sim -- regions [--from 0] [--seeds 1000]       lists every seed that fails
npm run sim -- regions --from SEED --seeds 1 --trace   one run, with what its members log`

function parseOptions(args: string[]): { from: number; seeds: number; trace: boolean } {
  const { values } = parseArgs({
    args,
    options: {
      from: { type: 'string', default: '0' },
      seeds: { type: 'string', default: '1000' },
      trace: { type: 'boolean' },
    },
  })
  const from = Number(values.from)
  const seeds = Number(values.seeds)
  if (!(Number.isSafeInteger(from) && Number.isSafeInteger(seeds) && from >= 0 && seeds > 0)) {
    throw new Error(`--from and --seeds take whole numbers, not ${values.from} and ${values.seeds}`)
  }
  return { from, seeds, trace: values.trace === true }
}

const { from, seeds, trace } = optionsOrExit(usage, parseOptions)
const print = (value: unknown): void => void process.stdout.write(`${inspect(value, { breakLength: 200 })}\n`)
const total = { seeds, findings: 0, entries: 0, reads: 0, snapshots: 0, fastVotes: 0, progressChecks: 0 }
for (let seed = from; seed < from + seeds; seed++) {
  if (seed > from && (seed - from) % 500 === 0) print({ done: seed - from, findings: total.findings })
  try {
    const { model, counts } = runSeed(seed, trace ? (...parts) => print(parts) : undefined)
    total.entries += model.applied
    for (const name of ['reads', 'snapshots', 'fastVotes', 'progressChecks'] as const) total[name] += counts[name]
  } catch (error) {
    total.findings++
    print({ seed, finding: seeds === 1 ? error : String(error) })
  }
}
print(total)
process.exitCode = total.findings === 0 ? 0 : 1
