/**
 * Runs test files in parallel, each in its own process with this process's options. Prints a line for each file
 * when it finishes, and all output of a file that fails. The failed tests and the totals follow, in Node.js's format.
 *
 * Arguments: the concurrency, how long a file may go without progress, and the files, heaviest first. Files are taken from both ends of
 * the list, so that the heavy ones neither all run at once nor are left until the end. `--verbose` prints the
 * output of every file. `--record=RUN` keeps the outcomes, where RUN is the JSON of `describeRun` in `history.ts`.
 *
 * With `CI=true`, a skip that `skips.ts` does not allow counts as a failure.
 */
import type { ChildProcess } from 'node:child_process'
import { subscribe } from 'node:diagnostics_channel'
import { once } from 'node:events'
import { resolve } from 'node:path'
import { type EventData, run } from 'node:test'
import { spec as Spec } from 'node:test/reporters'
import { inspect, parseArgs } from 'node:util'
import { mapPositions, sourcePath } from '../support/compiled.ts'
import { describeSkips, recordResult } from '../support/results.ts'
import { type Outcome, recordOutcome } from './history.ts'
import { isAllowedSkip, type Skip, skipReason } from './skips.ts'
import { stageOf } from './stages.ts'

const longestShown = 10
/** How much of each error `.ci/run` repeats before its summary. */
const failureChars = 4000
const lineChars = 300
/** Matches the summary lines that Node.js prints after a run. */
const summary = /^(tests|suites|pass|fail|cancelled|skipped|todo|duration_ms) ([\d.]+)$/

const { values: options, positionals } = parseArgs({
  options: { verbose: { type: 'boolean' }, record: { type: 'string' } },
  allowPositionals: true,
})
const [atOnce, timeoutMs, ...files] = positionals
const isStrict = process.env['CI'] === 'true'
const startMs = performance.now()
const sums = new Map<string, number>()
const took: { readonly file: string; readonly seconds: number }[] = []
const failures: string[] = []
const skips: Skip[] = []
const report = new Spec()
report.on('data', (text) => process.stdout.write(mapPositions(String(text))))

const children = new Set<ChildProcess>()
subscribe('child_process', (message) => {
  const { process: child } = message as { process: ChildProcess }
  children.add(child)
  child.once('close', () => children.delete(child))
})

/** Node.js applies the timeout to each test, so it ends neither a file that leaves a handle open nor an endless loop. */
function killHungFile(path: string): void {
  for (const child of children) {
    if (!child.spawnargs.some((word) => resolve(word) === resolve(path))) continue
    const message = `${sourcePath(path)}: killed, because no test has passed in ${timeoutMs} ms. It hangs, or has left a handle open`
    console.log(`✖ ${message}`)
    failures.push(message)
    child.kill('SIGKILL')
    // The file's own children may hold its pipes open.
    child.once('exit', () => {
      for (const pipe of [child.stdout, child.stderr]) pipe?.destroy()
    })
  }
}

function recordFailure(file: string, { name, details: { error } }: EventData.TestFail): void {
  process.exitCode = 1
  if (Reflect.get(error, 'failureType') === 'subtestsFailed') return
  // A member's first log line lists all its flags, and would leave no room for the lines that explain the failure.
  const lines = mapPositions(inspect(error.cause ?? error)).split('\n')
  const text = lines.map((line) => line.slice(0, lineChars)).join('\n')
  const half = failureChars / 2
  failures.push(
    `${file}: ${name}\n${text.length > failureChars ? `${text.slice(0, half)}\n...\n${text.slice(-half)}` : text}`,
  )
}

async function runFile(path: string): Promise<void> {
  const file = sourcePath(path)
  const beginMs = performance.now()
  const events = []
  const counts: Record<string, number> = { tests: 0, pass: 0 }
  let hasFailed = false
  // The margin lets a test that hangs fail first, by its own name.
  const watchdog = setTimeout(killHungFile, 1.05 * Number(timeoutMs), path)
  for await (const event of run({ files: [path], concurrency: 1, timeout: Number(timeoutMs) })) {
    const { type, data } = event
    const [, what, count] = (type === 'test:diagnostic' && data.nesting === 0 && summary.exec(data.message)) || []
    if (what === undefined) events.push(event)
    else counts[what] = Number(count)
    if (type !== 'test:pass' && type !== 'test:fail') continue
    if (type === 'test:pass') watchdog.refresh()
    const reason = skipReason(path, data)
    if (type === 'test:fail' && !data.todo) {
      hasFailed = true
      recordFailure(file, data)
    } else if (reason !== undefined) skips.push({ file, name: data.name, reason })
  }
  clearTimeout(watchdog)
  const seconds = (performance.now() - beginMs) / 1000
  took.push({ file, seconds })
  for (const [what, count] of Object.entries(counts)) sums.set(what, (sums.get(what) ?? 0) + count)

  const ownSkips = skips.filter((skip) => skip.file === file)
  const outcome = outcomeOf(hasFailed, ownSkips)
  if (options.record !== undefined) recordOutcome(JSON.parse(options.record), file, outcome, seconds)
  const tally = `${counts['pass']} passed${ownSkips.length > 0 ? `, ${ownSkips.length} skipped` : ''}`
  const message = `${outcome === 'failed' ? '✖' : '✔'} ${file} (${tally}, ${seconds.toFixed(1)} s)\n`
  report.write({ type: 'test:stdout', data: { message } })
  if (options.verbose || outcome === 'failed') for (const event of events) report.write(event)
}

function outcomeOf(hasFailed: boolean, ownSkips: readonly Skip[]): Outcome {
  if (hasFailed) return 'failed'
  if (ownSkips.every(isAllowedSkip)) return 'passed'
  return isStrict ? 'failed' : 'partial'
}

/** Half of the lanes take files from the front of the list, the others from the back. */
async function runLane(_: unknown, lane: number): Promise<void> {
  const take = () => (lane % 2 === 0 ? waiting.shift() : waiting.pop())
  for (let file = take(); file !== undefined; file = take()) await runFile(file)
}
const waiting = [...files]
await Promise.all(Array.from({ length: Number(atOnce) }, runLane))

const ended = once(report, 'end')
report.end()
await ended

const longest = took.toSorted((a, b) => b.seconds - a.seconds).slice(0, longestShown)
if (files.length > longestShown) {
  console.log(`\n\nlongest: ${longest.map(({ file, seconds }) => `${file} ${seconds.toFixed(0)} s`).join(', ')}`)
}

const describeSkip = ({ file, name, reason }: Skip): string => `${file}: ${name} (${reason})`
const rejected = isStrict ? skips.filter((skip) => !isAllowedSkip(skip)) : []
for (const skip of rejected) {
  const message = `skipped, but not listed in test/run/skips.ts: ${describeSkip(skip)}`
  console.log(`✖ ${message}`)
  failures.push(message)
  process.exitCode = 1
}
const skipped = skips.filter((skip) => !rejected.includes(skip)).map(({ reason }) => reason)
for (const line of describeSkips(skipped)) console.log(line)
const fileSeconds: Record<string, number> = {}
for (const { file, seconds } of took) fileSeconds[stageOf(file)] = (fileSeconds[stageOf(file)] ?? 0) + seconds
recordResult({ passed: sums.get('pass') ?? 0, failures, skipped, fileSeconds })

sums.set('fail', (sums.get('fail') ?? 0) + rejected.length)
// Node.js does not count skipped suites.
sums.set('skipped', skipped.length)
sums.set('duration_ms', performance.now() - startMs)
console.log(['\n', ...[...sums].map(([what, count]) => `ℹ ${what} ${count}`)].join('\n'))
