import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { after, before, type TestContext, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { Client, type WatchBatch } from '../../../src/client/index.ts'
import { etcdctlProgram } from '../../support/etcd-programs.ts'
import { type CommandResult, etcdctlMissing, etcdctlVersion } from '../../support/etcdctl.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { maskIds } from '../../support/mask-ids.ts'
import { minimalEnv } from '../../support/minimal-env.ts'
import { writeStdin } from '../../support/run-command.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'
import { runInProcess } from './in-process.ts'

const keelsonctlProgram = fileURLToPath(new URL('../../../dist/cli/keelsonctl.js', import.meta.url))

interface RunOptions {
  readonly stdin?: string
  readonly env?: Readonly<Record<string, string>>
}

/** On a busy machine, even connecting may exceed the default timeouts. */
const longTimeoutEnv = { KEELSONCTL_DIAL_TIMEOUT: '60s', KEELSONCTL_COMMAND_TIMEOUT: '60s' }
/** For tests that set the timeouts with flags. */
const noTimeoutEnv = { KEELSONCTL_DIAL_TIMEOUT: '', KEELSONCTL_COMMAND_TIMEOUT: '' }

function start(args: readonly string[], { env }: RunOptions = {}, program?: string) {
  const [command, words] = program === undefined ? [process.execPath, [keelsonctlProgram, ...args]] : [program, args]
  return spawn(command, words, { env: { ...minimalEnv, ...longTimeoutEnv, ...env } })
}

/** Runs one command to completion. `program` overrides the program under test. */
async function keelsonctl(args: readonly string[], options: RunOptions = {}, program?: string): Promise<CommandResult> {
  const child = start(args, options, program)
  // A program that rejects its arguments exits without reading stdin.
  child.stdin.on('error', (error: NodeJS.ErrnoException) => assert.equal(error.code, 'EPIPE'))
  writeStdin(child.stdin, options.stdin ?? '')
  const collect = async (stream: AsyncIterable<Buffer>) => {
    const chunks: Buffer[] = []
    for await (const chunk of stream) chunks.push(chunk)
    return Buffer.concat(chunks).toString()
  }
  const status = new Promise<number>((resolve) => child.on('close', (code) => resolve(code ?? -1)))
  const [stdout, stderr] = await Promise.all([collect(child.stdout), collect(child.stderr)])
  // Drop the lines of etcdctl's own logger.
  const spoken = stderr.split('\n').filter((line) => !line.startsWith('{"level"'))
  return { status: await status, stdout, stderr: spoken.join('\n') }
}

/** Runs a command whose result does not depend on the process around it. */
function runAnywhere(args: readonly string[], options: RunOptions = {}): Promise<CommandResult> {
  return isFullForm ? keelsonctl(args, options) : runInProcess(args, options)
}

/** Returns the first `count` lines of a long-running command, then stops it. Fails if the command exits earlier. */
async function firstLines(
  args: readonly string[],
  count: number,
  onStarted: () => Promise<unknown> = async () => undefined,
): Promise<string[]> {
  const child = start(args)
  const lines: string[] = []
  const complaints: string[] = []
  child.stderr.on('data', (chunk) => complaints.push(String(chunk)))
  const closed = new Promise<void>((resolve) => child.on('close', () => resolve()))
  const enough = new Promise<void>((resolve) => {
    createInterface({ input: child.stdout }).on('line', (line) => {
      if (lines.length < count) lines.push(line)
      if (lines.length === count) resolve()
    })
  })
  await onStarted()
  await Promise.race([enough, closed])
  child.kill('SIGKILL')
  await closed
  assert.equal(lines.length, count, `${args.join(' ')} ended early\n${lines.join('\n')}\n${complaints.join('')}`)
  return lines
}

interface Step {
  readonly args: readonly string[]
  readonly stdin?: string
  readonly status?: number
  readonly stdout?: string
  readonly stderr?: RegExp
  /** A line that keelsonctl adds to etcdctl's error. */
  readonly remedy?: RegExp
  /** The short form also runs the built program. */
  readonly usesProcess?: boolean
}

const header = (revision: number) => `"header":{"cluster_id":0,"member_id":0,"revision":${revision},"raft_term":0}`
const headerFields = (revision: number) =>
  `"ClusterID" : 0\n"MemberID" : 0\n${revision > 0 ? `"Revision" : ${revision}\n` : ''}"RaftTerm" : 0\n`
const innerHeader = (revision: number) => `"ClusterID" : 0\n"MemberID" : 0\n"Revision" : ${revision}\n"RaftTerm" : 0\n`
const border = (left: string, middle: string, right: string, widths: readonly number[]) =>
  `${left}${widths.map((columns) => '─'.repeat(columns + 2)).join(middle)}${right}\n`

/**
 * One session on a fresh server. Values that vary between servers appear as zero or `<...>`: see `normalise`. A real
 * etcdctl 3.7 must pass too, if available.
 */
const steps: readonly Step[] = [
  { args: ['put', 'fruit/apple', 'red'], stdout: 'OK\n' },
  { args: ['put', 'fruit/banana'], stdin: 'yellow', stdout: 'OK\n', usesProcess: true },
  { args: ['put', 'fruit/apple', 'green', '--prev-kv'], stdout: 'OK\nfruit/apple\nred\n' },
  { args: ['put', 'é', '-w', 'json', '--', '-日本'], stdout: `{${header(5)}}\n`, usesProcess: true },
  { args: ['put', 'no/such', '--ignore-value'], status: 1, stderr: /^Error: etcdserver: key not found$/m },
  { args: ['get', '--prefix', 'fruit/'], stdout: 'fruit/apple\ngreen\nfruit/banana\nyellow\n' },
  { args: ['get', 'fruit/apple', '--rev=2', '--print-value-only'], stdout: 'red\n' },
  { args: ['get', 'é', '--hex'], stdout: '\\xc3\\xa9\n\\x2d\\xe6\\x97\\xa5\\xe6\\x9c\\xac\n' },
  { args: ['get', '', '--prefix', '--order=DESCEND', '--keys-only'], stdout: 'é\n\nfruit/banana\n\nfruit/apple\n\n' },
  {
    args: ['get', 'fruit/', '--prefix', '--limit=1', '-w', 'json'],
    stdout: `{${header(5)},"kvs":[{"key":"ZnJ1aXQvYXBwbGU=","create_revision":2,"mod_revision":4,"version":2,"value":"Z3JlZW4="}],"more":true,"count":2}\n`,
  },
  {
    args: ['get', 'é', '-w', 'fields'],
    stdout: `${headerFields(5)}"Key" : "é"\n"CreateRevision" : 5\n"ModRevision" : 5\n"Version" : 1\n"Value" : "-日本"\n"Lease" : 0\n"More" : false\n"Count" : 1\n`,
  },
  {
    args: ['get', '--count-only', 'fruit/', '--prefix', '-w', 'fields'],
    stdout: `${headerFields(5)}"More" : false\n"Count" : 2\n`,
  },
  { args: ['get', 'k', '-w', 'table'], status: 4, stderr: /^Error: table not supported as output format$/m },
  {
    args: ['get', 'k', '--order=UP'],
    status: 4,
    stderr: /^Error: bad sort order UP$/m,
    remedy: /^Use one of: ASCEND, DESCEND.$/m,
  },
  { args: ['get'], status: 128, stderr: /^Error: get command needs one argument/m },
  {
    args: ['txn'],
    stdin:
      'value("fruit/apple") = "green"\nmod("é") > "1"\n\nput "won \\x41" yes\nget fruit/banana\ndel é --prev-kv\n\nput won no\n\n',
    stdout: 'SUCCESS\n\nOK\n\nfruit/banana\nyellow\n\n1\né\n-日本\n',
  },
  {
    args: ['txn', '-w', 'json'],
    stdin: 'ver("won A") = "0"\n\n\nput lost 1\n\n',
    stdout: `{${header(7)},"responses":[{"Response":{"response_put":{"header":{"revision":7}}}}]}\n`,
  },
  {
    args: ['txn', '-w', 'fields', '-i'],
    stdin: '\nput t 1 --prev-kv\nget t\n\n\n',
    stdout: `compares:\nsuccess requests (get, put, del):\nfailure requests (get, put, del):\n${headerFields(8)}"Succeeded" : true\n${innerHeader(8)}${innerHeader(8)}"Key" : "t"\n"CreateRevision" : 8\n"ModRevision" : 8\n"Version" : 1\n"Value" : "1"\n"Lease" : 0\n"More" : false\n"Count" : 1\n`,
  },
  { args: ['txn'], stdin: 'mod("a") > "0"\nput', status: 3, stderr: /^Error: / },
  {
    args: ['del', 't', '--prev-kv', '-w', 'json'],
    stdout: `{${header(9)},"deleted":1,"prev_kvs":[{"key":"dA==","create_revision":8,"mod_revision":8,"version":1,"value":"MQ=="}]}\n`,
  },
  { args: ['del', 'lost', 'lost0', '--range'], stdout: '1\n' },
  { args: ['lease', 'grant', '100'], stdout: 'lease <id> granted with TTL(100s)\n' },
  {
    args: ['lease', 'timetolive', '77', '-w', 'json'],
    stdout:
      '{"cluster_id":0,"member_id":0,"revision":10,"raft_term":0,"id":119,"ttl":-1,"granted-ttl":0,"keys":null}\n',
  },
  { args: ['lease', 'keep-alive', '--once', '77'], status: 2, stderr: /requested lease not found/ },
  { args: ['lease', 'keep-alive', '77'], stdout: 'lease <id> expired or revoked.\n' },
  { args: ['lease', 'revoke', 'zz'], status: 128, stderr: /parsing "zz": invalid syntax\), expecting ID in Hex/ },
  { args: ['member', 'list'], stdout: '<id>, started, default, http://localhost:2380, http://<endpoint>, false\n' },
  {
    args: ['member', 'list', '-w', 'json'],
    stdout:
      '{"header":{"cluster_id":0,"member_id":0,"raft_term":0},"members":[{"ID":0,"name":"default","peerURLs":["http://localhost:2380"],"clientURLs":["http://<endpoint>"]}]}\n',
  },
  { args: ['endpoint', 'health'], stdout: '<endpoint> is healthy: successfully committed proposal: took = <time>\n' },
  {
    args: ['endpoint', 'status'],
    stdout: '<endpoint>, <id>, 3.7.1, 3.7.0, <size>, <size>, <percent>, 2.1 GB, true, false, <raft>, , , false\n',
  },
  { args: ['endpoint', 'hashkv', '--rev=3000'], status: 1, stderr: /is a future revision\)\nError: etcdserver: mvcc/ },
  { args: ['alarm', 'list', '-w', 'json'], stdout: `{${header(10)}}\n` },
  { args: ['compaction', '4'], stdout: 'compacted revision 4\n' },
  { args: ['get', 'fruit/apple', '--rev=2'], status: 1, stderr: /^Error: .*required revision has been compacted$/m },
  {
    args: ['watch', 'fruit/apple', '--rev=2'],
    status: 5,
    stderr: /^watch was canceled .*compacted\)\nError: watch is/m,
  },
  { args: ['defrag'], stdout: 'Finished defragmenting etcd member[<endpoint>]. took <time>\n' },
  { args: ['bogus'], status: 1, stderr: /^Error: unknown command "bogus"/m },
]

/** Replaces values that differ between runs and between servers. */
function normalise(text: string): string {
  return maskIds(text)
    .replaceAll(/127\.0\.0\.1:\d+/g, '<endpoint>')
    .replaceAll(/"(cluster_id|member_id|raft_term|ID)":\d+/g, '"$1":0')
    .replaceAll(/"(ClusterID|MemberID|RaftTerm)" : \d+/g, '"$1" : 0')
    .replaceAll(/took( =)? [\d.]+(µs|ms|s)/g, 'took$1 <time>')
    .replaceAll(/, [\d.]+ [kMG]?B, [\d.]+ [kMG]?B, \d+%,/g, ', <size>, <size>, <percent>,')
    .replaceAll(/true, false, \d+, \d+, \d+,/g, 'true, false, <raft>,')
}

async function runSteps(endpoint: string, program?: string): Promise<void> {
  for (const { args, stdin = '', status = 0, stdout, stderr, remedy, usesProcess } of steps) {
    const words = ['--endpoints', endpoint, ...args]
    const isProcess = usesProcess === true || program !== undefined
    const ran = await (isProcess ? keelsonctl(words, { stdin }, program) : runAnywhere(words, { stdin }))
    const about = `${args.join(' ')}\n${ran.stdout}${ran.stderr}`
    assert.equal(ran.status, status, about)
    if (stdout !== undefined) assert.equal(normalise(ran.stdout), stdout, about)
    if (stderr !== undefined) assert.match(ran.stderr, stderr, about)
    if (remedy !== undefined && program === undefined) assert.match(ran.stderr, remedy, about)
  }
}

async function freshServer() {
  const data = await temporaryDirectory()
  const server = await KeelsonProcess.start({ dataDir: data.path, args: ['--bcrypt-cost=4'] })
  return {
    endpoint: server.endpoint,
    path: data.path,
    async [Symbol.asyncDispose]() {
      await server[Symbol.asyncDispose]()
      await data[Symbol.asyncDispose]()
    },
  }
}

/** Shared by the tests whose leftovers do not affect other tests. */
let shared: Awaited<ReturnType<typeof freshServer>>
before(async () => {
  shared = await freshServer()
})
after(() => shared[Symbol.asyncDispose]())

const onShared = (args: readonly string[], options: RunOptions = {}) =>
  runAnywhere(['--endpoints', shared.endpoint, ...args], options)
const asProcessOnShared = (args: readonly string[], options: RunOptions = {}) =>
  keelsonctl(['--endpoints', shared.endpoint, ...args], options)

test('the index of errors has what a large or unencoded value gets', { skip: fullFormOnly }, async () => {
  const index = await readFile(new URL('../../../docs/reference/errors.md', import.meta.url), 'utf8')
  const texts = [...index.matchAll(/^\| (`.*?`) \|/gm)].flatMap(([, cell = '']) => cell.slice(1, -1).split('` or `'))
  const put = async (megabytes: number, flags: readonly string[] = []) =>
    (await onShared([...flags, 'put', 'large'], { stdin: 'x'.repeat(megabytes * 1e6) })).stderr
  const post = async (value: string) => {
    const body = JSON.stringify({ key: 'YQ==', value })
    return (await fetch(`http://${shared.endpoint}/v3/kv/put`, { method: 'POST', body })).text()
  }
  const errors = [
    await put(2),
    await put(3),
    await put(3, ['--max-request-bytes=4000000']),
    await post('eHh4'.repeat(1e6)),
    await post('eHh4'.repeat(2e6)),
    await post('hello'),
  ]
  assert.deepEqual(
    errors.filter((error) => !texts.some((text) => error.includes(text))),
    [],
  )
})

test('keelsonctl: a session of commands in all output formats', async () => {
  await using server = await freshServer()
  await runSteps(server.endpoint)
})

test('keelsonctl: a real etcdctl of the same release prints the same output', {
  skip: fullFormOnly,
}, async (t: TestContext) => {
  const missing = etcdctlMissing()
  if (missing !== undefined) return t.skip(missing)
  if (!etcdctlVersion().startsWith('3.7.')) return t.skip(`the etcdctl at hand is ${etcdctlVersion()}, not 3.7`)
  await using server = await freshServer()
  await runSteps(server.endpoint, etcdctlProgram())
})

test('keelsonctl watch: prints live events with previous values, and runs a command for each', async () => {
  await onShared(['put', 'w/1', 'one'])
  const rev = /"revision":(\d+)/.exec((await onShared(['get', 'w/1', '-w', 'json'])).stdout)?.[1] ?? ''
  const args = ['--endpoints', shared.endpoint, 'watch', '--prefix', 'w/', `--rev=${rev}`]
  const lines = await firstLines([...args, '--prev-kv'], 13, async () => {
    await onShared(['put', 'w/1', 'two'])
    await onShared(['del', 'w/1'])
  })
  assert.deepEqual(lines, ['PUT', 'w/1', 'one', 'PUT', 'w/1', 'one', 'w/1', 'two', 'DELETE', 'w/1', 'two', 'w/1', ''])
  const told = 'echo $ETCD_WATCH_EVENT_TYPE $ETCD_WATCH_KEY $ETCD_WATCH_VALUE'
  const ran = await firstLines([...args, '-w', 'json', '--', 'sh', '-c', told], 4)
  assert.equal(JSON.parse(ran[0] ?? '').Events.length, 3)
  assert.deepEqual(ran.slice(1), ['"PUT" "w/1" "one"', '"PUT" "w/1" "two"', '"DELETE" "w/1" ""'])
})

test('keelsonctl watch -i: input lines create watches and request progress', async () => {
  const child = start(['--endpoints', shared.endpoint, 'watch', '-i'])
  const complaints: string[] = []
  child.stderr.on('data', (chunk) => complaints.push(String(chunk)))
  const status = new Promise<number | null>((resolve) => child.on('close', resolve))
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  await onShared(['put', 'i/1', 'v'])
  const rev = /"revision":(\d+)/.exec((await onShared(['get', 'i/1', '-w', 'json'])).stdout)?.[1] ?? ''
  child.stdin.write(`nonsense\nwatch i/ --prefix --rev=${rev}\n`)
  const seen: string[] = []
  while (seen.length < 3) seen.push((await lines.next()).value ?? '')
  assert.deepEqual(seen, ['PUT', 'i/1', 'v'])
  child.stdin.write('progress\n')
  assert.match((await lines.next()).value ?? '', /^progress notify: \d+$/)
  child.stdin.end()
  assert.equal(await status, 3)
  assert.match(complaints.join(''), /Invalid command nonsense \(only support watch\)/)
})

test('keelsonctl lease: grant, attach, renew, list, revoke', async () => {
  const id = /lease ([0-9a-f]{16}) granted/.exec((await onShared(['lease', 'grant', '60'])).stdout)?.[1] ?? ''
  await onShared(['put', 'held/a', 'x', `--lease=${id}`])
  assert.match(
    (await onShared(['lease', 'timetolive', id, '--keys'])).stdout,
    new RegExp(`^lease ${id} granted with TTL\\(60s\\), remaining\\(\\d+s\\), attached keys\\(\\[held/a\\]\\)\n$`),
  )
  assert.deepEqual(await firstLines(['--endpoints', shared.endpoint, 'lease', 'keep-alive', id], 1), [
    `lease ${id} keepalived with TTL(60)`,
  ])
  assert.ok((await onShared(['lease', 'list'])).stdout.split('\n').includes(id))
  assert.equal((await onShared(['lease', 'revoke', id])).stdout, `lease ${id} revoked\n`)
  assert.equal((await onShared(['get', 'held/a'])).stdout, '')
})

test('keelsonctl snapshot: saves a complete file, and status reports its contents', async () => {
  for (const key of ['s/1', 's/2']) await onShared(['put', key, 'x'.repeat(1000)])
  const file = join(shared.path, 'state.snap')
  const saved = await onShared(['snapshot', 'save', file])
  assert.equal(saved.stdout, `Snapshot saved at ${file}\nServer version 3.7.0\n`, saved.stderr)
  const bytes = await readFile(file)
  assert.equal(bytes.length % 512, 32)
  const { stdout } = await runAnywhere(['snapshot', 'status', file, '-w', 'json'])
  const status = JSON.parse(stdout)
  const revision = JSON.parse((await onShared(['get', 's/1', '-w', 'json'])).stdout).header.revision
  assert.deepEqual([status.revision, status.totalSize, status.version], [revision, bytes.length - 32, '3.7.0'])
  assert.ok(status.totalKey >= 2)
  const table = await runAnywhere(['snapshot', 'status', file, '-w', 'table'])
  const hash = status.hash.toString(16).padStart('HASH'.length)
  assert.ok(table.stdout.includes(`│ ${hash} │`), table.stdout)
  assert.ok(table.stdout.startsWith(border('┌', '┬', '┐', [hash.length, 8, 10, 10, 7])), table.stdout)
})

test('keelsonctl snapshot status: rejects a file with a flipped bit, and a file that is not a snapshot', async () => {
  const file = join(shared.path, 'whole.snap')
  assert.equal((await onShared(['snapshot', 'save', file])).status, 0)
  const bytes = await readFile(file)
  const damaged = join(shared.path, 'damaged.snap')
  const at = bytes.length - 40
  bytes[at] = (bytes[at] ?? 0) ^ 1
  await writeFile(damaged, bytes)
  const ran = await runAnywhere(['snapshot', 'status', damaged])
  assert.equal(ran.status, 1)
  assert.match(ran.stderr, /Error: cannot read .*damaged\.snap: /)
  await writeFile(damaged, 'something else, long enough to have a checksum at its end')
  assert.match(
    (await runAnywhere(['snapshot', 'status', damaged])).stderr,
    /57 bytes is not the size of a complete 'snapshot save' file/,
  )
})

test('client: a watch and a lease keep-alive survive a kill -9 and restart of the server', {
  skip: fullFormOnly,
}, async () => {
  await using data = await temporaryDirectory()
  const args = ['--listen-peer-urls=http://127.0.0.1:0']
  const first = await KeelsonProcess.start({ dataDir: data.path, args })
  await using client = new Client({ endpoints: [first.endpoint], dialTimeoutMs: 30_000 })
  const { id } = await client.leases.grant(60)
  await using alive = client.leases.keepAlive(id)
  const batches = client.watch('r/', { prefix: true })[Symbol.asyncIterator]()
  const before = batches.next()
  // The watch starts somewhere among these puts, and must deliver every put from then on.
  let sent = 0
  const put = async () => client.kv.put(`r/${++sent}`, 'x', { leaseId: id })
  let begun = false
  const noticed = before.then(() => {
    begun = true
  })
  while (!begun) await put()
  await noticed
  const keysOf = ({ value }: IteratorResult<WatchBatch>): number[] =>
    (value as WatchBatch).events.map(({ kv }) => Number(kv.key.toString().slice(2)))
  const seen = keysOf(await before)
  await first.kill()
  await using second = await KeelsonProcess.start({
    dataDir: data.path,
    args,
    port: Number(first.endpoint.split(':')[1]),
  })
  assert.equal(second.endpoint, first.endpoint)
  await put()
  while (seen.at(-1) !== sent) seen.push(...keysOf(await batches.next()))
  assert.deepEqual(
    seen,
    seen.map((_, i) => (seen[0] ?? 0) + i),
  )
  await batches.return?.(undefined)
  assert.equal(alive.lost.aborted, false)
  assert.equal((await client.leases.timeToLive(id)).grantedTtlSeconds, 60)
})

test('keelsonctl: a dead endpoint is skipped if another works, and reported if it is the only one', async () => {
  const dead = '127.0.0.1:1'
  assert.equal((await keelsonctl(['--endpoints', `${dead},${shared.endpoint}`, 'put', 'k', 'v'])).stdout, 'OK\n')
  const ran = await keelsonctl(['--endpoints', dead, '--dial-timeout=1s', 'get', 'k'], { env: noTimeoutEnv })
  assert.equal(ran.status, 1)
  assert.equal(
    ran.stderr,
    `Error: context deadline exceeded\n  cannot connect to ${dead} within 1000 ms: connection refused\n` +
      'Likely cause: the member is down, or its address or the TLS flags are wrong.\n' +
      `To check the cluster once a member is reachable, run: keelsonctl doctor --endpoints=${dead}\n`,
  )
  const both = ['--endpoints', `${dead},${shared.endpoint}`, '--dial-timeout=3s']
  const health = await keelsonctl([...both, 'endpoint', 'health'], { env: noTimeoutEnv })
  assert.equal(health.status, 1)
  assert.match(health.stdout, /is healthy/)
  assert.match(health.stderr, /127\.0\.0\.1:1 is unhealthy: .*\nError: unhealthy cluster/)
})

test('keelsonctl: environment variables replace flags, but setting both is an error', async () => {
  const env = { ETCDCTL_ENDPOINTS: shared.endpoint, KEELSONCTL_WRITE_OUT: 'json' }
  assert.match((await keelsonctl(['put', 'env', '1'], { env })).stdout, /^\{"header":/)
  const both = await onShared(['get', 'env'], { env })
  assert.equal(both.status, 1)
  assert.match(both.stderr, /ETCDCTL_ENDPOINTS and --endpoints are both set/)
})

test('keelsonctl: help goes to stdout, and an unknown flag prints the usage to stderr', async () => {
  assert.match((await runAnywhere(['get', '--help'])).stdout, /^Usage:\n {2}keelsonctl get \[options\] <key>/m)
  const wrong = await keelsonctl(['get', 'a', '--perfix'])
  assert.equal(wrong.status, 1)
  assert.match(wrong.stderr, /^Error: unknown flag: --perfix\nDid you mean --prefix\?\nUsage:\n {2}keelsonctl get/)
  assert.match((await runAnywhere(['version'])).stdout, /^keelsonctl version: \d+\.\d+\.\d+\nAPI version: 3\.7\n$/)
})

test('keelsonctl lock: is held until interrupted, then the next waiter runs its command and returns its exit code', async () => {
  const holder = start(['--endpoints', shared.endpoint, 'lock', 'locks/a'])
  const ended = new Promise<number | null>((resolve) => holder.on('close', resolve))
  const lines = createInterface({ input: holder.stdout })[Symbol.asyncIterator]()
  const key = (await lines.next()).value ?? ''
  assert.match(key, /^locks\/a\/[0-9a-f]+$/)
  const next = asProcessOnShared(['lock', 'locks/a', '--', 'sh', '-c', 'echo "$ETCD_LOCK_KEY $ETCD_LOCK_REV"; exit 7'])
  await using client = new Client({ endpoints: [shared.endpoint], dialTimeoutMs: 30_000 })
  for await (const { events } of client.watch('locks/a/', { prefix: true, startRevision: 1 })) {
    if (events.some(({ kv }) => kv.key.toString() !== key)) break
  }
  holder.kill('SIGINT')
  assert.equal(await ended, 0)
  const { status, stdout, stderr } = await next
  assert.deepEqual([status, stderr], [7, 'Error: exit status 7\n'])
  assert.match(stdout, /^locks\/a\/[0-9a-f]+ \d+\n$/)
  assert.equal((await onShared(['get', '--prefix', 'locks/a/'])).stdout, '')
})

test('keelsonctl elect: leads until stopped, and a listener sees the leader', async () => {
  const listener = start(['--endpoints', shared.endpoint, 'elect', '-l', 'elections/a'])
  const leader = start(['--endpoints', shared.endpoint, 'elect', 'elections/a', 'me'])
  const seen = createInterface({ input: listener.stdout })[Symbol.asyncIterator]()
  const led = createInterface({ input: leader.stdout })[Symbol.asyncIterator]()
  const key = (await led.next()).value ?? ''
  assert.match(key, /^elections\/a\/[0-9a-f]+$/)
  assert.equal((await led.next()).value, 'me')
  assert.deepEqual([(await seen.next()).value, (await seen.next()).value], [key, 'me'])
  for (const child of [leader, listener]) {
    const ended = new Promise<number | null>((resolve) => child.on('close', resolve))
    child.kill('SIGTERM')
    assert.equal(await ended, 0)
  }
  assert.equal((await onShared(['get', key])).stdout, '')
})

test('keelsonctl check perf: measures, prints a verdict and cleans up', async () => {
  // Force garbage collections: finishing must not depend on an object that can be collected.
  const collect = `import v8 from 'node:v8'; import vm from 'node:vm'
    v8.setFlagsFromString('--expose-gc'); setInterval(vm.runInNewContext('gc'), 300).unref()`
  const env = { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(collect)}` }
  const { stdout, status } = await asProcessOnShared(['check', 'perf', '--duration=1s', '--prefix=perf/'], { env })
  const [throughput, slowest, deviation, verdict] = stdout.split('\n')
  assert.match(throughput ?? '', /^(PASS: Throughput is|FAIL: Throughput too low:) \d+ writes\/s$/)
  assert.match(slowest ?? '', /^(PASS: Slowest request took|Slowest request took too long:) \d+\.\d{6}s$/)
  assert.match(deviation ?? '', /^(PASS: Stddev is|Stddev too high:) \d+\.\d{6}s$/)
  // The verdict depends on the speed of this machine.
  assert.equal(verdict, status === 0 ? 'PASS' : 'FAIL')
  assert.equal((await onShared(['get', '--prefix', 'perf/'])).stdout, '')
})

test("keelsonctl make-mirror: an error names the destination's flag", async () => {
  const { stderr } = await asProcessOnShared(['make-mirror', '--dest-cacert=/dev/null', shared.endpoint])
  assert.match(stderr, /--dest-cacert \/dev\/null is empty/)
})

test('keelsonctl user passwd: fails for a user that was created without a password', {
  skip: fullFormOnly,
}, async () => {
  await using server = await freshServer()
  const run = (line: string) => runAnywhere(['--endpoints', server.endpoint, ...line.split(' ')], { stdin: 'new\n' })
  for (const line of ['user add root:old', 'user grant-role root root', 'user add bot --no-password']) {
    assert.equal((await run(line)).status, 0, line)
  }
  for (const [login, next] of [
    ['', 'auth enable'],
    ['--user root:old ', 'auth status'],
  ]) {
    const { status, stdout, stderr } = await run(`${login}user passwd bot --interactive=false`)
    assert.deepEqual({ status, stdout }, { status: 1, stdout: '' })
    assert.match(stderr, /created without a password, and cannot get one: delete the user/)
    assert.equal((await run(`${login}${next}`)).status, 0)
  }
  assert.deepEqual(await run('--user root:old user passwd root --interactive=false'), {
    status: 0,
    stdout: 'Password updated\n',
    stderr: '',
  })
})

test('keelsonctl make-mirror: copies from one server to another until interrupted', async () => {
  await using other = await freshServer()
  await onShared(['put', 'mirrored/1', 'one'])
  const child = start([
    '--endpoints',
    shared.endpoint,
    'make-mirror',
    '--prefix=mirrored/',
    '--dest-prefix=m/',
    other.endpoint,
  ])
  const ended = new Promise<number | null>((resolve) => child.on('close', resolve))
  await using client = new Client({ endpoints: [other.endpoint], dialTimeoutMs: 30_000 })
  const seen: string[] = []
  for await (const { events } of client.watch('m/', { prefix: true, startRevision: 1 })) {
    seen.push(...events.map(({ kind, kv }) => `${kind} ${kv.key} ${kv.value}`))
    if (seen.length === 1) await onShared(['put', 'mirrored/2', 'two'])
    if (seen.length === 2) await onShared(['del', 'mirrored/1'])
    if (seen.length === 3) break
  }
  assert.deepEqual(seen, ['put m/1 one', 'put m/2 two', 'delete m/1 '])
  child.kill('SIGINT')
  assert.equal(await ended, 130)
})
