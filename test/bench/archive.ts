/** Archives a member that takes 5,000 puts of 1 KiB a second, and restores a tenth of that history and all of it. */
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { Client } from '../../src/client/index.ts'
import { KeelsonProcess } from '../support/keelson-process.ts'
import { LoggedProcess } from '../support/logged-process.ts'
import { keelsonctlProgram, runKeelsonctl } from '../support/run-keelsonctl.ts'
import { temporaryDirectory } from '../support/temporary-directory.ts'
import { formatDecimal, formatInteger, Table } from './figures.ts'

const seconds = Number(process.argv[2] ?? 60)
const putsPerSecond = 5000
const burst = 50

await using directory = await temporaryDirectory()
await using member = await KeelsonProcess.start({ dataDir: join(directory.path, 'data') })
await using client = new Client({ endpoints: member.endpoint })
const archive = join(directory.path, 'archive')
const args = ['archive', 'run', `--endpoints=${member.endpoint}`, `--to=${archive}`]
await using archiver = new LoggedProcess([process.execPath, keelsonctlProgram, ...args], { env: process.env })
await archiver.waitForLine(() => true)

const startMs = performance.now()
const inFlight: Promise<unknown>[] = []
for (let sent = 0; sent < seconds * putsPerSecond; sent += burst) {
  await delay(Math.max(0, startMs + (1000 * sent) / putsPerSecond - performance.now()))
  const put = (_: unknown, i: number) =>
    client.kv.put(`/bench/${(sent + i) % 50_000}`, randomBytes(512).toString('hex'))
  inFlight.push(Promise.all(Array.from({ length: burst }, put)))
  if (inFlight.length > 20) await inFlight.shift()
}
await Promise.all(inFlight)
const endMs = Date.now()
const revision = seconds * putsPerSecond + 1
const table = new Table('One run', [
  { title: '', width: 52, align: 'left' },
  { title: 'result', width: 8 },
])
table.row(['puts/s', formatInteger((1000 * revision) / (performance.now() - startMs))])
await delay(2000)
const peakKiB = Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${archiver.pid}/status`, 'utf8'))?.[1])
table.row(['peak resident memory of the archiver, MiB', formatInteger(peakKiB / 1024)])
await archiver.stop()

for (const target of [Math.round(revision / 10), revision]) {
  const beganMs = performance.now()
  const file = join(directory.path, `${target}.snap`)
  const { status, stdout, stderr } = await runKeelsonctl([
    'archive',
    'restore',
    archive,
    file,
    `--to-revision=${target}`,
    '-w',
    'json',
  ])
  if (status !== 0) throw new Error(stderr)
  const took = (performance.now() - beganMs) / 1000
  table.row([`restore of ${formatInteger(target)} revisions, s`, formatDecimal(took)])
  if (target === revision)
    table.row([
      'lag of the archiver at the last revision, ms',
      formatInteger(Date.parse(JSON.parse(stdout).time) - endMs),
    ])
}
