/** Compares the Raft core with that of the previous release on many seeds. */
import { parseArgs } from 'node:util'
import { optionsOrExit } from '../../support/command-line.ts'
import { emptyRunStats, type RunStats } from '../raft/run-stats.ts'
import { compareGroup, compareRegions } from './compare.ts'
import { runMixedGroup } from './mixed.ts'
import { loadPreviousRelease, noPreviousRelease } from './previous-release.ts'

const usage = `npm run sim -- differential [--from 1] [--seeds 1000] [--steps 2000]   Raft groups
npm run sim -- differential --mixed [--from 1] [--seeds 1000]         groups with members of both releases
npm run sim -- differential --regions [--from 1] [--seeds 1000]       clusters of regions`

function parseOptions(args: string[]) {
  const text = (fallback: string) => ({ type: 'string', default: fallback }) as const
  const flag = { type: 'boolean', default: false } as const
  const options = { from: text('1'), seeds: text('1000'), steps: text('2000'), regions: flag, mixed: flag }
  const { values } = parseArgs({ args, options })
  const count = (name: 'from' | 'seeds' | 'steps'): number => {
    const value = Number(values[name])
    if (Number.isSafeInteger(value) && value > 0) return value
    throw new Error(`--${name} takes a whole number above 0, not ${values[name]}`)
  }
  if (noPreviousRelease) throw new Error(noPreviousRelease)
  return {
    from: count('from'),
    seeds: count('seeds'),
    steps: count('steps'),
    regions: values.regions,
    mixed: values.mixed,
  }
}

const { from, seeds, steps, regions, mixed } = optionsOrExit(usage, parseOptions)
const release = await loadPreviousRelease()
const events = emptyRunStats()
let outputs = 0
for (let seed = from; seed < from + seeds; seed++) {
  try {
    if (regions) outputs += compareRegions(release, seed)
    else {
      const stats = (mixed ? runMixedGroup : compareGroup)(release, seed, steps)
      for (const name of Object.keys(events) as (keyof RunStats)[]) events[name] += stats[name]
    }
  } catch (cause) {
    throw new Error(`seed ${seed} failed`, { cause })
  }
}
process.stdout.write(`${seeds} seeds ${mixed ? 'pass' : 'agree'}: ${JSON.stringify(regions ? { outputs } : events)}\n`)
