/** The CPU time of importing keys, and of reverting their deletion, for the member and `keelsonctl` together. Needs Linux. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { Client } from '../../src/client/index.ts'
import { KeelsonProcess } from '../support/keelson-process.ts'
import { runKeelsonctl } from '../support/run-keelsonctl.ts'
import { temporaryDirectory } from '../support/temporary-directory.ts'
import { formatDecimal, formatInteger, median, ratioCells, ratioTitles, Table } from './figures.ts'
import { cpuSeconds, endedChildrenCpuSeconds } from './subjects.ts'

const [keys = 100_000, valueBytes = 100, rounds = 3] = process.argv.slice(2).map(Number)
/** The member writes rows to its engine in the background. */
const settleMs = 2000

async function measureRound(): Promise<{ importSeconds: number; revertSeconds: number }> {
  await using directory = await temporaryDirectory()
  await using member = await KeelsonProcess.start({ dataDir: join(directory.path, 'data') })
  await using client = new Client({ endpoints: member.endpoint, requestTimeoutMs: 60_000 })
  const measure = async (...args: string[]): Promise<number> => {
    await delay(settleMs)
    const memberBefore = cpuSeconds([member.pid])
    const toolBefore = endedChildrenCpuSeconds()
    const env = { XDG_STATE_HOME: directory.path }
    const { status, stdout, stderr } = await runKeelsonctl([...args, `--endpoints=${member.endpoint}`], { env })
    assert.ok(status === 0 && stdout.includes(`\n${keys} changed`), stderr)
    await delay(settleMs)
    const own = cpuSeconds([member.pid]) - memberBefore
    const tool = endedChildrenCpuSeconds() - toolBefore
    console.log(
      `${args[0]}: ${formatDecimal(own + tool)} s (member ${formatDecimal(own)}, keelsonctl ${formatDecimal(tool)})`,
    )
    return own + tool
  }
  const file = join(directory.path, 'keys.json')
  const pairs = Array.from({ length: keys }, (_, i) => ({ key: `/app/${i}`, value: String(i).padEnd(valueBytes, 'v') }))
  writeFileSync(file, JSON.stringify(pairs))
  const importSeconds = await measure('import', file)
  const { header } = await client.kv.delete('/app/', { prefix: true })
  return { importSeconds, revertSeconds: await measure('revert', '/app/', `--to-revision=${header.revision - 1}`) }
}

const reverts: number[] = []
const imports: number[] = []
for (let round = 0; round < rounds; round++) {
  const { importSeconds, revertSeconds } = await measureRound()
  reverts.push(revertSeconds)
  imports.push(importSeconds)
}
const table = new Table(
  `Medians of ${rounds} rounds, for ${formatInteger(keys)} keys with values of ${formatInteger(valueBytes)} bytes`,
  [
    { title: '', width: 42, align: 'left' },
    ...['revert', 'import', ...ratioTitles].map((title) => ({ title, width: 8 })),
  ],
)
table.row([
  'CPU time of the member and keelsonctl, s',
  ...[reverts, imports].map((seconds) => formatDecimal(median(seconds))),
  ...ratioCells(reverts, imports),
])
