/** Failover times, measured by `test/chaos/failover.ts` with default and with short timeouts. */

import { fileURLToPath } from 'node:url'
import { defaultLimitMs } from '../support/deadline.ts'
import { commandOutput } from '../support/run-command.ts'
import { Table } from './figures.ts'

const program = fileURLToPath(new URL('../chaos/failover.ts', import.meta.url))

const timings = [
  { name: 'heartbeat 100 ms, election 1 s', wanted: '< 2000', args: [] },
  {
    name: 'heartbeat 50 ms, election 0.5 s',
    wanted: '< 800',
    args: ['--heartbeat-interval', '50', '--election-timeout', '500'],
  },
]

export async function failover(rounds: number): Promise<void> {
  const table = new Table(`Milliseconds from kill -9 of the leader of three to the next write, in ${rounds} rounds`, [
    { title: '', width: 34, align: 'left' },
    { title: 'median', width: 8 },
    { title: 'min', width: 8 },
    { title: 'max', width: 8 },
    { title: 'target', width: 8 },
  ])
  for (const { name, wanted, args } of timings) {
    const words = [...process.execArgv, program, '--rounds', String(rounds), ...args]
    const printed = await commandOutput(process.execPath, words, { limitMs: (rounds + 1) * defaultLimitMs })
    const [, middle, min, max] = /median (\d+) ms, min (\d+), max (\d+)/.exec(printed) ?? []
    if (middle === undefined) throw new Error(`no failover times in what it printed: ${printed}`)
    table.row([name, middle, min ?? '', max ?? '', wanted])
  }
}
