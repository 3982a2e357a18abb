/** Prints the tables and findings of the comparison. */
import { formatDecimal, Table } from '../../figures.ts'
import { type Experience, type Fate, findExperience, lossesOf, type Outcome, recoveryMs } from './outcome.ts'
import { describeSituation, type Situation } from './situations.ts'
import type { Finding } from './verdict.ts'

const shownErrorChars = 170
const marks: Partial<Record<Fate['state'], string>> = { blocking: '!', unrequested: '?' }
const serverTitles: Readonly<Record<string, string>> = { build: 'keelson', release: 'the last release' }
const inSeconds = (ms: number): string => formatDecimal(ms / 1000, 1)
const nameRun = ({ server, isRepeat }: Outcome): string => (isRepeat ? `${server}, repeated` : server)
const nameClient = ({ client, connection }: Experience | Finding): string => `${client}, ${connection}`
const shorten = (text: string): string => text.replaceAll(/\s+/g, ' ').slice(0, shownErrorChars)

function describe(experience: Experience | undefined): string {
  if (experience === undefined) return 'not run'
  const { length } = experience.failures
  const failures = length === 0 ? [] : [`${length} until ${inSeconds(recoveryMs(experience))} s`]
  const losses = lossesOf(experience).map(([name, { state }]) => `${name}${marks[state] ?? ''}`)
  return [...failures, ...losses].join(', ') || 'ok'
}

export function printSituation(situation: Situation, runs: readonly Outcome[]): void {
  const clients = new Map(runs.flatMap(({ experiences }) => experiences).map((client) => [nameClient(client), client]))
  const titles = ['', ...runs.map(nameRun)]
  const rows = [
    ['fault over, observed, s', ...runs.map((run) => [run.healedMs, run.observedMs].map(inSeconds).join(', '))],
    ['longest relay pause, s', ...runs.map(({ relayPauseMs }) => inSeconds(relayPauseMs))],
    ['dropped by the Service, s', ...runs.map(({ dropsMs }) => dropsMs.map(inSeconds).join(', ') || 'never')],
    ...[...clients].map(([name, client]) => [name, ...runs.map((run) => describe(findExperience(run, client)))]),
  ]
  const widthOf = (column: number): number => 2 + Math.max(...[titles, ...rows].map((row) => row[column]?.length ?? 0))
  const table = new Table(
    `${describeSituation(situation)}: failed calls, and what was lost. "!" marks a failed waiter whose key blocks the queue, and "?" an unrequested response.`,
    titles.map((title, column) => ({ title, width: widthOf(column), align: 'left' })),
    { isInterim: true },
  )
  for (const row of rows) table.row(row)
}

export function printErrors(run: Outcome): void {
  console.log(`\nErrors on ${nameRun(run)}:`)
  for (const experience of run.experiences) {
    const print = (text: string): void => console.log(`  ${nameClient(experience)}: ${text}`)
    // Texts that differ only in durations or addresses are the same error.
    const texts = experience.failures.map(({ kind, error }) =>
      shorten(`${kind}: ${error.replaceAll(/\d[\d.:]{3,}/g, 'N')}`),
    )
    for (const text of new Set(texts)) print(`${texts.filter((other) => other === text).length} x ${text}`)
    for (const [name, { reason }] of lossesOf(experience)) print(shorten(`${name}: ${reason}`))
  }
}

export function printFindings(heading: string, findings: readonly Finding[]): void {
  if (findings.length > 0) console.log(`\n${heading}:`)
  for (const found of findings) console.log(`  ${nameClient(found)}: ${found.topic}: ${shorten(found.detail)}`)
}

/** Each situation has a run for each server, and counts for the clients that all of them had. */
export function printSummary(servers: readonly string[], situations: readonly (readonly Outcome[])[]): void {
  const entries = situations.flatMap((runs) =>
    runs.flatMap(({ server, experiences }) =>
      experiences.filter((seen) => runs.every((run) => findExperience(run, seen))).map((seen) => ({ server, ...seen })),
    ),
  )
  const losses = (pattern: RegExp) => (seen: Experience) =>
    Object.keys(seen.fates).some((name) => pattern.test(name))
      ? lossesOf(seen).filter(([name]) => pattern.test(name)).length
      : undefined
  const columns: Readonly<Record<string, (seen: Experience) => number | undefined>> = {
    'Failed calls': ({ calls, failures }) => (calls > 0 ? failures.length : undefined),
    'Lost watches': losses(/watch/),
    'Lost leases': losses(/lease/),
    'Lost waiters': losses(/lock|election/),
    Demotions: losses(/primary/),
  }
  const table = new Table(`Totals of the first runs of ${situations.length} situations`, [
    ...['client', 'server'].map((title) => ({ title, width: 18, align: 'left' }) as const),
    ...Object.keys(columns).map((title) => ({ title, width: 13 })),
  ])
  for (const client of new Set(entries.map((entry) => entry.client))) {
    for (const server of servers) {
      const own = entries.filter((entry) => entry.client === client && entry.server === server)
      const totals = Object.values(columns).map((count) => {
        const counts = own.flatMap((entry) => count(entry) ?? [])
        return counts.length === 0 ? '' : String(counts.reduce((sum, each) => sum + each))
      })
      table.row([client, serverTitles[server] ?? server, ...totals])
    }
  }
}
