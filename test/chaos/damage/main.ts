/** `npm run chaos -- damage`: the damage sweep. */
import { randomInt } from 'node:crypto'
import { parseArgs } from 'node:util'
import { optionsOrExit, wholeNumber } from '../../support/command-line.ts'
import { etcdMissing } from '../../support/etcd-process.ts'
import { describeSchedule, drawSchedule } from '../../support/fault-schedule.ts'
import { recordRow } from '../../support/recorded-tables.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'
import { checkCombination } from './combination.ts'
import { etcd, prepareKeelson } from './servers.ts'
import { describeFailure, type SweepResult, summarize, sweep } from './sweep.ts'
import { type Outcome, outcomes } from './trial.ts'

const usage = `npm run chaos -- damage [flags]

Each trial damages one file of one member of three, under reads and writes.

  --trials N   number of trials (300)
  --seed N     the first trial's seed (random)
  --jobs N     clusters that run at once (4)
  --keys N     keys of 1 KB (200); from 10000 on, snapshots consist of files instead of rows
  --absent     damage the log while it is kept for a stopped member, which then returns
  --combined   draw up to three faults at once, on one cluster of three or five members at a time
  --etcd       count etcd's outcomes instead, none of which fails the run`

const { isEtcd, isCombined, ...options } = optionsOrExit(usage, (args) => {
  const { values } = parseArgs({
    args,
    options: {
      trials: { type: 'string', default: '300' },
      seed: { type: 'string', default: String(randomInt(1, 1e9)) },
      jobs: { type: 'string', default: '4' },
      keys: { type: 'string', default: '200' },
      absent: { type: 'boolean', default: false },
      combined: { type: 'boolean', default: false },
      etcd: { type: 'boolean', default: false },
    },
  })
  if (values.etcd && values.combined) throw new Error('--combined compares repair on and off, which etcd lacks')
  if (values.absent && (values.etcd || values.combined)) throw new Error('--absent excludes --etcd and --combined')
  const missing = values.etcd ? etcdMissing() : undefined
  if (missing !== undefined) throw new Error(missing)
  return {
    trials: wholeNumber('--trials', values.trials),
    seed: wholeNumber('--seed', values.seed),
    jobs: wholeNumber('--jobs', values.jobs),
    keys: wholeNumber('--keys', values.keys),
    hasAbsentMember: values.absent,
    isCombined: values.combined,
    isEtcd: values.etcd,
  }
})

function print(text: string): void {
  process.stdout.write(`${text}\n`)
}

async function sweepSingleFaults(): Promise<void> {
  const seen: Outcome[] = []
  const onResult = (result: SweepResult): void => {
    seen.push(result.outcome)
    const failure = isEtcd ? undefined : describeFailure(result)
    if (failure !== undefined) process.exitCode = 1
    print(failure ?? [summarize(result), ...result.findings].join('\n  '))
  }
  await using build = await temporaryDirectory()
  await sweep({ ...options, server: isEtcd ? etcd : await prepareKeelson(build.path), limitMs: 60_000, onResult })
  const heading = `${seen.length} trials on ${isEtcd ? 'etcd' : 'Keelson'} from seed ${options.seed}`
  print(`\n${heading}`)
  for (const [outcome, title] of Object.entries(outcomes)) {
    const count = String(seen.filter((each) => each === outcome).length)
    print(`${count.padStart(5)}  ${title}`)
    recordRow({ heading, titles: ['outcome', 'trials'], cells: [title, count] })
  }
}

async function sweepCombinations(): Promise<void> {
  await using build = await temporaryDirectory()
  const server = await prepareKeelson(build.path)
  const { keys } = options
  for (let seed = options.seed; seed < options.seed + options.trials; seed++) {
    const drawn = drawSchedule(seed)
    // Only the simulation runs these schedules with C-Raft.
    const { regions: _, ...profile } = drawn.profile
    const schedule = { ...drawn, profile }
    print(`trial ${seed}: ${describeSchedule(schedule)}`)
    const failure = await checkCombination(schedule, { server, keys, limitMs: 60_000 })
    if (failure === undefined) continue
    process.exitCode = 1
    print(
      `FAILED: ${failure}\nTo reproduce: npm run chaos -- damage --combined --seed ${seed} --trials 1 --keys ${keys}`,
    )
  }
}

await (isCombined ? sweepCombinations() : sweepSingleFaults())
