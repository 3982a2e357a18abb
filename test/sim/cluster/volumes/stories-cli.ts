/** `node test/sim/cluster/volumes/stories-cli.ts BEGINNING LENGTH [SEED]` plays all those stories, or prints the log of one. */
import type { Outcome } from '../run.ts'
import { formatRunLog, Totals } from '../runner/report.ts'
import { Simulator } from '../runner/simulator.ts'
import { release06Patches } from './release-06.ts'
import type { StoryRequest } from './run.ts'
import { beginnings, describeStory, enumerateStories } from './stories.ts'

const [name, length = '', only] = process.argv.slice(2)
const beginning = beginnings.find((known) => known === name)
if (beginning === undefined || !/^\d$/.test(length)) {
  console.error(`usage: stories-cli.ts BEGINNING LENGTH [SEED], where BEGINNING is one of: ${beginnings.join(', ')}`)
  process.exit(2)
}

using simulator = await Simulator.openWorker<StoryRequest, Outcome>(
  new URL('worker.ts', import.meta.url),
  release06Patches,
)
const stories = [...enumerateStories(beginning, Number(length)).entries()].filter(
  ([seed]) => seed === Number(only ?? seed),
)
const totals = new Totals()
let failures = 0
for (const [seed, story] of stories) {
  const outcome = await simulator.run({ story, seed, verbose: only !== undefined })
  totals.add(outcome)
  if (only !== undefined) console.log(formatRunLog(outcome))
  if (outcome.violation === undefined) continue
  failures++
  console.log(`seed ${seed}, ${describeStory(story)}: broke the rule "${outcome.violation.rule}"`)
}
console.log(`${totals}\n${failures} of ${stories.length} stories failed`)
process.exitCode = Number(failures > 0)
