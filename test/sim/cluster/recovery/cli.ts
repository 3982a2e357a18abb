/** `npm run sim -- recovery`. */
import { constants } from 'node:os'
import { parseArgs } from 'node:util'
import { optionsOrExit, wholeNumber } from '../../../support/command-line.ts'
import { Totals } from '../runner/report.ts'
import { checkSeed, formatHeadline, formatVerdict, openRecoverySimulator } from './check-seed.ts'

const usage = `npm run sim -- recovery [--from SEED] [--seeds 100]   list every failing seed
npm run sim -- recovery --seed SEED [--trace]         the events of one seed, with repair off and on`

function parseOptions(args: string[]) {
  const text = { type: 'string' } as const
  const { values } = parseArgs({ args, options: { seed: text, from: text, seeds: text, trace: { type: 'boolean' } } })
  const { seed, from, seeds, trace } = values
  if (seed === undefined && trace) throw new RangeError('--trace is about one run: name it with --seed')
  if (seed !== undefined && (from ?? seeds) !== undefined) throw new RangeError('--seed excludes --from and --seeds')
  return {
    isReplay: seed !== undefined,
    from: seed === undefined ? wholeNumber('--from', from ?? String(Date.now())) : wholeNumber('--seed', seed),
    seeds: seed === undefined ? wholeNumber('--seeds', seeds ?? '100') : 1,
    verbose: trace,
  }
}

async function main({ isReplay, from, seeds, verbose }: ReturnType<typeof parseOptions>): Promise<number> {
  using simulator = await openRecoverySimulator()
  const totals = new Totals()
  let failures = 0
  for (let seed = from; seed < from + seeds; seed++) {
    const verdict = await checkSeed(simulator, { seed, verbose })
    totals.add(verdict.on)
    if (verdict.violation !== undefined) failures++
    if (isReplay) process.stdout.write(`${formatVerdict(verdict)}\n`)
    else if (verdict.violation !== undefined) process.stdout.write(`${formatHeadline(verdict)}\n`)
  }
  process.stdout.write(`${failures} failed, from seed ${from} on. With repair on: ${totals}\n`)
  return failures === 0 ? 0 : 1
}

// Exit explicitly, so that the simulator removes its directory.
for (const signal of ['SIGINT', 'SIGTERM'] as const)
  process.on(signal, () => process.exit(128 + constants.signals[signal]))
process.exitCode = await main(optionsOrExit(usage, parseOptions))
