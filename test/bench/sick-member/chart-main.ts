/** `npm run bench -- chart`: draws the README's chart from the saved results of `sick-member`. */
import { readFileSync, writeFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { optionsOrExit } from '../../support/command-line.ts'
import { drawFailures } from './chart.ts'
import type { Outcome } from './outcome.ts'

const fault = 'hung-disk'
const usage = `npm run bench -- chart RESULTS IMAGE

Draws the failed requests while the leader's disk hangs, and writes them to the SVG file IMAGE. RESULTS is the file of
"npm run bench -- sick-member --only ${fault} --save RESULTS". If it has several runs, the last one counts.`

/** A line of `sick-member --save`. */
interface SavedRun {
  readonly fault: string
  readonly role: string
  readonly server: string
  readonly outcome: Outcome
}

const { image, outcomes } = optionsOrExit(usage, (args) => {
  const [results, image, ...rest] = parseArgs({ args, allowPositionals: true }).positionals
  if (results === undefined || image === undefined || rest.length > 0) throw new Error('expected two file names')
  const lines = readFileSync(results, 'utf8').trim().split('\n')
  const runs = lines.map((line): SavedRun => JSON.parse(line))
  const outcomeOf = (server: string): Outcome => {
    const found = runs.findLast((run) => run.fault === fault && run.role === 'leader' && run.server === server)
    if (found === undefined) throw new Error(`${results} has no run of ${fault} on the leader of ${server}`)
    return found.outcome
  }
  return { image, outcomes: { Keelson: outcomeOf('keelson'), etcd: outcomeOf('etcd') } }
})

writeFileSync(image, drawFailures("Failed requests so far, while the leader's disk hangs", outcomes))
