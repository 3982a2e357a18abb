/** Saves and restores a snapshot with and without encryption, in alternating order. Needs five times the size in TMPDIR. */
import { randomBytes } from 'node:crypto'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { Client } from '../../src/client/index.ts'
import { KeelsonProcess } from '../support/keelson-process.ts'
import { runCommand } from '../support/run-command.ts'
import { keelsonctlProgram } from '../support/run-keelsonctl.ts'
import { SeaweedFs } from '../support/seaweedfs.ts'
import { temporaryDirectory } from '../support/temporary-directory.ts'
import { formatDecimal, formatInteger, median, ratioCells, ratioTitles, Table } from './figures.ts'

const { values } = parseArgs({
  options: {
    megabytes: { type: 'string', default: '1000' },
    'value-bytes': { type: 'string', default: '10000' },
    pairs: { type: 'string', default: '3' },
    s3: { type: 'boolean', default: false },
  },
})

function readCount(name: 'megabytes' | 'value-bytes' | 'pairs'): number {
  if (!/^[1-9]\d*$/.test(values[name])) throw new Error(`--${name} must be a positive integer, is ${values[name]}`)
  return Number(values[name])
}

const megabytes = readCount('megabytes')
const valueBytes = readCount('value-bytes')
const pairs = readCount('pairs')
const printUsage = `data:text/javascript,process.on('exit', () => console.error(JSON.stringify(process.resourceUsage())))`

await using directory = await temporaryDirectory()
await using s3 = values.s3 ? await SeaweedFs.start({ directory: join(directory.path, 's3') }) : undefined
await s3?.createBucket('bench')
const args = [`--quota-backend-bytes=${2e9 + 4e6 * megabytes}`]
await using member = await KeelsonProcess.start({ dataDir: join(directory.path, 'data'), args })
await using client = new Client({ endpoints: member.endpoint, requestTimeoutMs: 120_000 })
const keys = Math.ceil((megabytes * 1e6) / valueBytes)
let written = 0
async function fill(): Promise<void> {
  while (written < keys) await client.put(`/bench/${written++}`, randomBytes(valueBytes))
}
await Promise.all(Array.from({ length: Math.min(32, Math.ceil(2e6 / valueBytes)) }, fill))
const identity = await generateX25519Identity()
const identityFile = join(directory.path, 'key')
await writeFile(identityFile, identity)
const recipient = await identityToRecipient(identity)
const work = join(directory.path, 'work')

async function measure(...words: string[]) {
  const env = { ...process.env, ...s3?.environment, KEELSONCTL_ENDPOINTS: member.endpoint }
  const startMs = performance.now()
  const { status, stderr } = await runCommand(
    process.execPath,
    ['--import', printUsage, keelsonctlProgram, 'snapshot', ...words],
    { cwd: work, env, limitMs: 3_600_000 },
  )
  const seconds = (performance.now() - startMs) / 1000
  if (status !== 0) throw new Error(stderr)
  const usage: NodeJS.ResourceUsage = JSON.parse(stderr.slice(stderr.lastIndexOf('{')))
  return { seconds, cpuSeconds: (usage.userCPUTime + usage.systemCPUTime) / 1e6, peakMiB: usage.maxRSS / 1024 }
}

/** With `--keep`, a snapshot is also read back, as in a scheduled backup. */
async function runRound(pair: number, isEncrypted: boolean) {
  await mkdir(work)
  const prefix = s3 === undefined ? '' : `s3://bench/${pair}-${isEncrypted}/`
  const flags = isEncrypted ? [`--recipient=${recipient}`] : []
  const first = `${prefix}once.db`
  const round = {
    save: await measure('save', first, ...flags),
    restore: await measure('restore', first, `--identity=${identityFile}`),
    'save --keep': await measure('save', `${prefix}{time}.db`, '--keep=1', ...flags),
  }
  await rm(work, { recursive: true })
  return round
}

type Round = Awaited<ReturnType<typeof runRound>>
const rounds = { plain: [] as Round[], encrypted: [] as Round[] }
for (let pair = 0; pair < pairs; pair++) {
  for (const isEncrypted of [pair % 2 === 1, pair % 2 === 0])
    rounds[isEncrypted ? 'encrypted' : 'plain'].push(await runRound(pair, isEncrypted))
}

const table = new Table(
  `Medians of ${pairs} pairs, for ${formatInteger(keys)} values of ${formatInteger(valueBytes)} bytes`,
  [
    { title: '', width: 40, align: 'left' },
    ...['encrypted', 'plain', ...ratioTitles].map((title) => ({ title, width: 9 })),
  ],
)
const figures = [
  ['seconds', 'duration, s', 2],
  ['cpuSeconds', 'CPU time, s', 2],
  ['peakMiB', 'peak resident memory, MiB', 0],
] as const
for (const step of ['save', 'save --keep', 'restore'] as const) {
  for (const [figure, title, digits] of figures) {
    const encrypted = rounds.encrypted.map((round) => round[step][figure])
    const plain = rounds.plain.map((round) => round[step][figure])
    const medians = [encrypted, plain].map((runs) => formatDecimal(median(runs), digits))
    table.row([`${step}: ${title}`, ...medians, ...ratioCells(encrypted, plain)])
  }
}
