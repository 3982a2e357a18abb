/** The printed figures of each kind of fault. */
import { formatDecimal, Table } from '../figures.ts'
import type { Fault, Role } from './faults.ts'
import { applications, failuresOf, type Outcome, putMedianMs, type Request } from './outcome.ts'

type Cells = Readonly<Record<string, (outcome: Outcome, role: Role) => string>>

const reactions: Cells = {
  'another member leads after, s': (outcome, role) =>
    role === 'leader' ? secondsUntil(outcome, outcome.replacedMs) : '',
  'Service drops it after, s': (outcome) => secondsUntil(outcome, outcome.dropsMs[0]),
}

const tables: Readonly<Record<Fault['kind'], { readonly heading: string; readonly cells: Cells }>> = {
  outage: {
    heading: 'One run of each fault, with two figures for all endpoints and behind the Service',
    cells: {
      ...reactions,
      'requests sent': (outcome) =>
        applications
          .map((name) => outcome[name].requests.filter((sent) => sent.startMs >= outcome.startMs).length)
          .join(' / '),
      'failed early': (outcome) => applications.map((name) => failuresOf(outcome, name).early.length).join(' / '),
      'failed later': (outcome) => applications.map((name) => failuresOf(outcome, name).late.length).join(' / '),
      'lost leases': (outcome) => applications.map((name) => Number(outcome[name].lostLease)).join(' / '),
      'silent watches': (outcome) => applications.map((name) => outcome[name].silentWatches.length).join(' / '),
    },
  },
  slowdown: {
    heading: 'One run of each fault, with the median put latency in ms before the fault and at its end',
    cells: {
      ...reactions,
      'at the other members': (outcome) => latencies(outcome, outcome.others),
      'with all endpoints': (outcome) => latencies(outcome, outcome.endpoints.requests),
      'behind the Service': (outcome) => latencies(outcome, outcome.service.requests),
      'failed requests': (outcome) =>
        applications.map((name) => Object.values(failuresOf(outcome, name)).flat().length).join(' / '),
    },
  },
}

/** Prints the heading, and returns a function that prints a row. */
export function startFaultTable(
  kind: Fault['kind'],
): (fault: Fault, role: Role, server: string, outcome: Outcome) => void {
  const { heading, cells } = tables[kind]
  const table = startTable(heading, ['on', 'server', ...Object.keys(cells)])
  return ({ title }, role, server, outcome) =>
    table.row([title, role, server, ...Object.values(cells).map((cell) => cell(outcome, role))])
}

export function startTable(heading: string, titles: readonly string[]): Table {
  const columns = titles.map((title) => ({ title, width: Math.max(8, title.length + 2) }))
  return new Table(heading, [{ title: '', width: 35, align: 'left' }, ...columns])
}

function secondsUntil({ startMs }: Outcome, eventMs: number | undefined): string {
  return eventMs === undefined ? 'never' : formatDecimal((eventMs - startMs) / 1000, 1)
}

function latencies({ startMs, endMs }: Outcome, requests: readonly Request[]): string {
  return [startMs, endMs]
    .map((untilMs) => putMedianMs(requests, untilMs))
    .map((ms) => (ms === Number.POSITIVE_INFINITY ? 'failed' : formatDecimal(ms, 1)))
    .join(' -> ')
}
