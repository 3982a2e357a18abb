/**
 * Runs the same commands in the same order through keelsonctl and a real etcdctl, each against its own member. Output
 * and exit code must match in every output format.
 *
 * keelsonctl runs in this process, because starting Node hundreds of times would dominate the test.
 * `keelsonctl.test.ts` runs the real program.
 */

import assert from 'node:assert/strict'
import { Readable, Writable } from 'node:stream'
import { test } from 'node:test'
import { program } from '../../../src/tools/keelsonctl/program.ts'
import { runProgram } from '../../../src/tools/keelsonctl/shared/program.ts'
import { type CommandResult, etcdctl, etcdctlMissing, etcdctlVersion } from '../../support/etcdctl.ts'
import { freePorts } from '../../support/free-port.ts'
import { isFullForm } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { maskIds } from '../../support/mask-ids.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

interface Step {
  /** `{name}` is replaced by the value that an earlier step captured under that name. */
  readonly args: readonly string[]
  readonly stdin?: string
  /** Captures the first group of a match in the output. */
  readonly keep?: { readonly name: string; readonly from: RegExp }
  /** An intentional difference (docs/guides/keelsonctl.md): what is not compared, and why. */
  readonly apart?: { readonly of: 'error' | 'output' | 'all'; readonly why: string }
}

const forms = ['simple', 'fields', 'json', 'protobuf', 'table'] as const

/** One command in every output format. */
function inAllForms(...args: readonly string[]): Step[] {
  return forms.map((form) => ({ args: [...args, '-w', form] }))
}

const takesNames = { of: 'error', why: 'a word that is not hex may be the name of a member' } as const

const drawnOrder = {
  of: 'output',
  why: 'members stand in the order of their ids, which have the time in them',
} as const
const leaseKept = { name: 'lease', from: /lease ([0-9a-f]{16})/ }
const memberKept = { name: 'member', from: /^([0-9a-f]+),/ }

const keys: readonly Step[] = [
  { args: ['put', 'a/1', 'one'] },
  { args: ['put', 'a/2'], stdin: 'two\n' },
  { args: ['put', 'a/3', 'three', '--prev-kv', '-w', 'json'] },
  ...forms.filter((form) => form !== 'table').map((form) => ({ args: ['put', 'a/1', form, '--prev-kv', '-w', form] })),
  { args: ['put', 'x', 'y'] },
  { args: ['put', 'a/2', '--ignore-value'] },
  { args: ['put', 'a/2', 'v', '--ignore-value'] },
  { args: ['put', 'nope', '--ignore-value'] },
  { args: ['put', 'a/2', 'v', '--ignore-lease'] },
  { args: ['put', 'a/2', 'v', '--lease=zz'] },
  { args: ['put', 'a/2', 'v', '--lease=7b'] },
  { args: ['put', '--', '-dash', '-value'] },
  { args: ['put'] },
  { args: ['put', '', 'x'] },
  { args: ['put', 'bytes \u00e9\u65e5\t"q"', 'v<&>\u2028'] },
  ...inAllForms('get', 'a/1'),
  ...inAllForms('get', '', '--prefix'),
  ...inAllForms('get', 'absent'),
  { args: ['get', '', '--from-key', '--hex'] },
  { args: ['get', 'a/', 'a/3'] },
  { args: ['get', 'a/', '--prefix', '--limit=2', '-w', 'json'] },
  { args: ['get', 'a/', '--prefix', '--keys-only'] },
  { args: ['get', 'a/', '--prefix', '--keys-only', '-w', 'json'] },
  { args: ['get', 'a/', '--prefix', '--count-only', '-w', 'fields'] },
  { args: ['get', 'a/', '--prefix', '--count-only'] },
  { args: ['get', 'a/', '--prefix', '--count-only', '--keys-only'] },
  { args: ['get', 'a/', '--prefix', '--print-value-only'] },
  { args: ['get', 'a/', '--prefix', '--print-value-only', '-w', 'json'] },
  { args: ['get', 'a/1', '--rev=2'] },
  { args: ['get', 'a/1', '--rev=2000'] },
  { args: ['get', 'a/1', '--consistency=s'] },
  { args: ['get', 'a/1', '--consistency=q'] },
  ...['CREATE', 'KEY', 'modify', 'VALUE', 'VERSION'].map((by) => ({
    args: ['get', '', '--prefix', `--sort-by=${by}`, '--order=DESCEND', '--keys-only'],
  })),
  { args: ['get', '', '--prefix', '--sort-by=COLOUR'] },
  { args: ['get', '', '--prefix', '--order=UP'] },
  { args: ['get', '', '--prefix', '--min-mod-rev=4', '--keys-only'] },
  { args: ['get', '', '--prefix', '--max-mod-rev=4', '--keys-only'] },
  { args: ['get', '', '--prefix', '--min-create-rev=3', '--max-create-rev=5', '--keys-only'] },
  { args: ['get', '', '--prefix', '--min-create-rev=5', '--max-create-rev=3'] },
  { args: ['get', '', '--prefix', '--min-mod-rev=5', '--max-mod-rev=3'] },
  { args: ['get', 'a', 'b', '--prefix'] },
  { args: ['get', 'a', '--from-key', '--prefix'] },
  { args: ['get', 'a/', '--prefix', '--stream'] },
  { args: ['get', 'a/', '--prefix', '--stream', '-w', 'json'] },
  { args: ['get'] },
  { args: ['get', 'a/1', '-w', 'yaml'] },
  { args: ['get', 'a/1', '--limit=x'] },
  { args: ['get', 'a/1', '--no-such-flag'], apart: { of: 'error', why: 'the nearest flag is named' } },
  ...forms
    .filter((form) => form !== 'table')
    .flatMap((form): Step[] => [{ args: ['put', 'gone', form] }, { args: ['del', 'gone', '--prev-kv', '-w', form] }]),
  { args: ['del', 'x'] },
  { args: ['del', 'a/2', 'a/3', '--range'] },
  { args: ['del', '-dash', '--prefix'], apart: { of: 'error', why: 'the usage that follows differs' } },
  { args: ['del', '--prefix', '--', '-dash'] },
  { args: ['del', 'a', 'b', '--prefix'] },
  { args: ['del'] },
]

const transaction =
  'mod("a/1") > "0"\nvalue("a/3") = "three"\n\nput t 1\nget a/1 --keys-only\ndel t2 --prev-kv\n\nput t 2\n\n'
const transactions: readonly Step[] = [
  ...forms.filter((form) => form !== 'table').map((form) => ({ args: ['txn', '-w', form], stdin: transaction })),
  { args: ['txn', '-i'], stdin: transaction },
  { args: ['txn'], stdin: 'create("a/1") = "0"\nver("a/1") < "100"\n\n\nget a/1\nput u \'1 2\'\n\n' },
  { args: ['txn'], stdin: 'c("none") != "1"\nval("a/1") != "x"\n\nput u "\\x41\\n"\nget u\n\n\n' },
  { args: ['txn'], stdin: '\n\n\n' },
  { args: ['txn'], stdin: '\nput d 1\nput d 2\n\n\n' },
  { args: ['txn'], stdin: 'mod("a"\n', apart: { of: 'error', why: 'what follows the comparison is left out' } },
  { args: ['txn'], stdin: 'mod("a") > "0"\n' },
  { args: ['txn'], stdin: 'mod("a") > "many"\n\n\n\n', apart: { of: 'error', why: 'the cause is named' } },
  { args: ['txn'], stdin: '\nfly away\n\n\n' },
  { args: ['compaction', '4'] },
  { args: ['compact', '4'] },
  { args: ['compaction', '5', '--physical'] },
  { args: ['compaction', '99999'] },
  { args: ['compaction', 'x'] },
  { args: ['compaction'] },
  { args: ['get', 'a/1', '--rev=3'] },
]

const leases: readonly Step[] = [
  ...forms.filter((form) => form !== 'table').map((form) => ({ args: ['lease', 'grant', '1000', '-w', form] })),
  { args: ['lease', 'grant', '500'], keep: leaseKept },
  { args: ['lease', 'grant', 'x'] },
  { args: ['lease', 'grant'] },
  { args: ['put', 'held', 'v', '--lease={lease}'] },
  ...inAllForms('get', 'held').slice(0, 3),
  ...forms
    .filter((form) => form !== 'table')
    .flatMap((form) => [
      { args: ['lease', 'timetolive', '{lease}', '-w', form] },
      { args: ['lease', 'timetolive', '{lease}', '--keys', '-w', form] },
      { args: ['lease', 'timetolive', '77', '--keys', '-w', form] },
      { args: ['lease', 'list', '-w', form] },
      { args: ['lease', 'keep-alive', '--once', '{lease}', '-w', form] },
    ]),
  { args: ['lease', 'keep-alive', '--once', '77'] },
  { args: ['lease', 'keep-alive', '77'] },
  { args: ['lease', 'keep-alive'] },
  { args: ['lease', 'timetolive', 'zz'] },
  { args: ['lease', 'timetolive'] },
  { args: ['lease', 'revoke', '77'] },
  { args: ['lease', 'revoke', 'zz'] },
  { args: ['lease', 'revoke', '{lease}', '-w', 'json'] },
  { args: ['get', 'held'] },
]

const cluster: readonly Step[] = [
  { args: ['member', 'list'], keep: memberKept },
  ...inAllForms('member', 'list'),
  ...inAllForms('member', 'list', '--hex'),
  { args: ['member', 'list', '--consistency=s'] },
  ...inAllForms('endpoint', 'status'),
  ...inAllForms('endpoint', 'health'),
  ...inAllForms('endpoint', 'hashkv'),
  ...inAllForms('endpoint', 'hashkv', '--rev=7'),
  { args: ['endpoint', 'status', '--cluster'] },
  { args: ['endpoint', 'health', '--cluster'] },
  { args: ['endpoint', 'hashkv', '--cluster'] },
  { args: ['endpoint', 'hashkv', '--rev=3000'] },
  ...forms.map((form) => ({ args: ['alarm', 'list', '-w', form] })),
  ...forms.slice(0, 4).map((form) => ({ args: ['alarm', 'disarm', '-w', form] })),
  { args: ['alarm', 'list', 'x'] },
  { args: ['move-leader', 'zz'], apart: takesNames },
  { args: ['move-leader', '{member}'] },
  { args: ['move-leader', '{member}', '-w', 'json'] },
  { args: ['move-leader', '77'] },
  { args: ['move-leader'] },
  { args: ['defrag'] },
  { args: ['defrag', '--cluster'] },
  ...['simple', 'json'].flatMap((form) => [
    { args: ['downgrade', 'validate', '3.6', '-w', form] },
    { args: ['downgrade', 'validate', '3.3', '-w', form] },
    { args: ['downgrade', 'cancel', '-w', form] },
  ]),
  { args: ['downgrade', 'enable'] },
  {
    args: ['member', 'add', 'm2', '--peer-urls=http://127.0.0.1:4', '--learner'],
    keep: { name: 'new', from: /^Member +([0-9a-f]+)/ },
    apart: drawnOrder,
  },
  { args: ['member', 'list', '-w', 'table'], apart: drawnOrder },
  { args: ['member', 'promote', '{new}'] },
  { args: ['member', 'update', '{new}', '--peer-urls=http://127.0.0.1:5', '-w', 'json'], apart: drawnOrder },
  { args: ['member', 'update', '{new}', '--peer-urls=http://127.0.0.1:6'] },
  { args: ['member', 'remove', '{new}'] },
  { args: ['member', 'remove', '77'] },
  { args: ['member', 'remove', 'zz'], apart: takesNames },
  {
    args: ['member', 'add', 'm2', '--peer-urls=ftp://127.0.0.1:4'],
    apart: { of: 'error', why: 'the URL is named otherwise' },
  },
  { args: ['member', 'add', 'm2'] },
  { args: ['member', 'add'] },
  { args: ['member', 'promote'] },
  { args: ['snapshot', 'save'] },
]

const users: readonly Step[] = [
  ...inAllForms('auth', 'status'),
  { args: ['user', 'add', 'root:pw'] },
  { args: ['user', 'add', 'ann', '--interactive=false'], stdin: 'secret\n' },
  { args: ['user', 'add', 'bob', '--no-password'] },
  { args: ['user', 'add', 'cat', '--new-user-password=x', '-w', 'json'] },
  { args: ['user', 'add', ':x'] },
  { args: ['user', 'add'] },
  ...inAllForms('user', 'list'),
  { args: ['role', 'add', 'reader'] },
  { args: ['role', 'add', 'reader'] },
  { args: ['role', 'grant-permission', 'reader', 'read', 'a/', '--prefix'] },
  { args: ['role', 'grant-permission', 'reader', 'write', 'w', 'z'] },
  { args: ['role', 'grant-permission', 'reader', 'readwrite', 'q', '--from-key', '-w', 'json'] },
  { args: ['role', 'grant-permission', 'reader', 'fly', 'q'] },
  ...inAllForms('role', 'get', 'reader'),
  ...inAllForms('role', 'list'),
  { args: ['role', 'revoke-permission', 'reader', 'w', 'z'] },
  { args: ['role', 'revoke-permission', 'reader', 'nothing'] },
  { args: ['user', 'grant-role', 'ann', 'reader'] },
  { args: ['user', 'grant-role', 'ann', 'nobody'] },
  ...inAllForms('user', 'get', 'ann'),
  { args: ['user', 'get', 'ann', '--detail'] },
  { args: ['user', 'passwd', 'ann', '--interactive=false'], stdin: 'other\n' },
  { args: ['user', 'revoke-role', 'ann', 'reader', '-w', 'json'] },
  { args: ['auth', 'enable'] },
  { args: ['get', 'a/1'] },
  { args: ['get', 'a/1', '--user=root:pw'] },
  { args: ['get', 'a/1', '--user=root', '--password=pw'] },
  { args: ['get', 'a/1', '--user=root:wrong'] },
  { args: ['get', 'a/1', '--user=ann:other'] },
  { args: ['auth', 'disable', '--user=root:pw'] },
  { args: ['user', 'delete', 'ann'] },
  { args: ['role', 'delete', 'reader'] },
  { args: ['role', 'delete', 'reader'] },
  ...forms.flatMap((form): Step[] => [
    { args: ['role', 'add', form, '-w', form] },
    { args: ['user', 'add', `${form}:x`, '-w', form] },
    { args: ['user', 'grant-role', form, form, '-w', form] },
    { args: ['user', 'delete', form, '-w', form] },
    { args: ['role', 'delete', form, '-w', form] },
  ]),
]

const hexes: readonly Step[] = [
  ...['fields', 'json'].flatMap((form) => [
    { args: ['get', 'a/1', '--hex', '-w', form] },
    { args: ['endpoint', 'status', '--hex', '-w', form] },
    { args: ['lease', 'list', '--hex', '-w', form] },
  ]),
]

const others: readonly Step[] = [
  { args: ['lock', 'l', '--', 'sh', '-c', 'exit 3'] },
  { args: ['lock'] },
  { args: ['elect', 'e'] },
  { args: ['elect', 'e', 'me', '-l'] },
  { args: ['elect'] },
  { args: ['make-mirror'] },
  { args: ['make-mirror', '127.0.0.1:1', '--dest-prefix=a', '--no-dest-prefix'] },
  { args: ['check', 'perf', '--load=xs'] },
  { args: ['check', 'perf', '--prefix=a/'], apart: { of: 'error', why: 'it names the program to delete them with' } },
  { args: ['check', 'datascale', '--load=xs'] },
  { args: ['completion'], apart: { of: 'output', why: 'the usage is shown on stderr' } },
  { args: ['watch', 'a/1', '--rev=2'] },
  { args: ['watch', 'a/1', '--rev=8', '--', 'false'] },
  { args: ['watch', 'a/1', '--rev=8', '-w', 'json', '--', 'false'] },
  { args: ['watch'] },
  { args: ['watch', 'a', 'b', '--prefix'] },
  { args: ['get', 'a/1', '--cert='] },
  { args: ['get', 'a/1', '--cacert=/no/such/file'], apart: { of: 'error', why: 'the system words it otherwise' } },
  { args: ['get', 'a/1', '--command-timeout=x'] },
  { args: ['get', 'a/1', '--command-timeout=10ns'] },
  { args: ['bogus'] },
]

const isSimple = ({ args }: Step): boolean => !args.includes('-w') || args.includes('simple')

/** The short form compares all output formats for the commands on keys, and only the simple format for the others. */
const commandSessions: Readonly<Record<string, readonly Step[]>> = isFullForm
  ? { keys, transactions, leases, cluster, users, hexes, others }
  : {
      keys,
      transactions: transactions.filter(isSimple),
      leases: leases.filter(isSimple),
      cluster: cluster.filter(isSimple),
      users: users.filter(isSimple),
      others: others.filter(isSimple),
    }

/** Replaces values that differ between members and between runs. */
function normalise(text: string): string {
  // Some IDs are valid as decimal and as hexadecimal numbers, so both get the same placeholder.
  return maskIds(text)
    .replaceAll(/"(ID|id|lease|hash|dbSize\w*|raft\w+|leader)":\d+/g, '"$1":<id>')
    .replaceAll(/"(ID|Lease|Hash|DBSize\w*|Raft\w+)" : \d+/g, '"$1" : <id>')
    .replaceAll(/127\.0\.0\.1:\d{4,5}/g, '<endpoint>')
    .replaceAll(/(took( =)?|Took" :|"took":|true │) *"?[\d.]+(µs|ms|s)/g, '$1 <time>')
    .replaceAll(/ ?[\d.]+ [kMG]?B\b/g, '<size>')
    .replaceAll(/<endpoint>, \d+, /g, '<endpoint>, <hash>, ')
    .replaceAll(/<endpoint> │ +\d+ │/g, '<endpoint> │ <hash> │')
    .replaceAll(/\d+%/g, '<percent>')
    .replaceAll(/true, false, \d+, \d+, \d+,/g, 'true, false, <raft>,')
    .replaceAll(/remaining\(\d+s\)/g, 'remaining(<s>)')
    .replaceAll(/"ttl":\d+/g, '"ttl":0')
    .replaceAll(/"TTL" : \d+/g, '"TTL" : 0')
    .replaceAll('etcdctl', 'keelsonctl')
}

/** Collapses table padding, which depends on the length of the addresses. */
function withoutWidths(text: string): string {
  return text.includes('│') ? text.replaceAll(/[ ─]+/g, ' ') : text
}

/** Normalizes output for comparison. Protobuf messages with member-specific fields become a placeholder. */
function shown(step: Step, text: string): string {
  const isMessage = step.args.includes('protobuf')
  return isMessage && /lease|alarm|status/.test(step.args.join(' ')) ? 'a message' : withoutWidths(normalise(text))
}

/** Returns the error line, if any. */
function errorOf({ stderr }: CommandResult): string {
  const line = stderr.split('\n').find((each) => each.startsWith('Error: ')) ?? ''
  return normalise(line)
}

async function keelsonctl(endpoint: string, args: readonly string[], stdin = ''): Promise<CommandResult> {
  const stdout = new Collected()
  const stderr = new Collected()
  const streams = { stdin: Readable.from([Buffer.from(stdin)]), stdout, stderr }
  const environment = { PATH: process.env['PATH'] }
  const status = await runProgram(program, ['--endpoints', endpoint, ...args], environment, streams)
  return { status, stdout: stdout.text, stderr: stderr.text }
}

class Collected extends Writable {
  readonly #chunks: Buffer[] = []

  get text(): string {
    return Buffer.concat(this.#chunks).toString()
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: () => void): void {
    this.#chunks.push(chunk)
    done()
  }
}

type Run = (endpoint: string, args: readonly string[], stdin?: string) => Promise<CommandResult>

/** Long timeouts, so that a busy machine causes no difference. A step's own flags come later and take precedence. */
const longTimeoutFlags = ['--dial-timeout=60s', '--command-timeout=60s']

/** Runs all steps in order against one member. */
async function runSession(run: Run, endpoint: string, steps: readonly Step[]): Promise<CommandResult[]> {
  const kept = new Map<string, string>()
  const answers: CommandResult[] = []
  for (const { args, stdin, keep } of steps) {
    const words = args.map((word) => word.replaceAll(/\{(\w+)\}/g, (_, name: string) => kept.get(name) ?? ''))
    const ran = await run(endpoint, [...longTimeoutFlags, ...words], stdin)
    if (keep !== undefined) kept.set(keep.name, keep.from.exec(ran.stdout)?.[1] ?? '')
    answers.push(ran)
  }
  return answers
}

function differences(step: Step, ours: CommandResult, theirs: CommandResult): string[] {
  const of = step.apart?.of
  const compared = [
    { what: 'exit code', same: of === 'all' || ours.status === theirs.status, a: ours.status, b: theirs.status },
    {
      what: 'output',
      same: of === 'all' || of === 'output' || shown(step, ours.stdout) === shown(step, theirs.stdout),
      a: shown(step, ours.stdout),
      b: shown(step, theirs.stdout),
    },
    {
      what: 'error',
      same: of !== undefined || errorOf(ours) === errorOf(theirs),
      a: errorOf(ours),
      b: errorOf(theirs),
    },
  ]
  return compared
    .filter(({ same }) => !same)
    .map(
      ({ what, a, b }) =>
        `${step.args.join(' ')}: ${what}\n  keelsonctl ${JSON.stringify(a)}\n  etcdctl    ${JSON.stringify(b)}`,
    )
}

test('keelsonctl and etcdctl have the same output and exit code for each command', async (t) => {
  const missing = etcdctlMissing()
  if (missing !== undefined) return t.skip(missing)
  const version = etcdctlVersion()
  if (!version.startsWith('3.7.')) return t.skip(`the etcdctl at hand is ${version}, the reference is 3.7`)
  await using first = await temporaryDirectory()
  await using second = await temporaryDirectory()
  // Choose the ports up front, so that the advertised URLs are reachable too.
  const [port = 0, otherPort = 0] = await freePorts(2)
  const args = ['--bcrypt-cost=4']
  await using ours = await KeelsonProcess.start({ dataDir: first.path, port, args })
  await using theirs = await KeelsonProcess.start({ dataDir: second.path, port: otherPort, args })
  for (const [name, steps] of Object.entries(commandSessions)) {
    await t.test(name, async () => {
      const [a, b] = await Promise.all([
        runSession(keelsonctl, ours.endpoint, steps),
        runSession(etcdctl, theirs.endpoint, steps),
      ])
      const found = steps.flatMap((step, i) => differences(step, a[i] ?? nothing, b[i] ?? nothing))
      assert.equal(found.join('\n'), '')
    })
  }
})

const nothing: CommandResult = { status: -1, stdout: '', stderr: '' }
