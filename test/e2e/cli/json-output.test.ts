/** Every command of `keelsonctl` has a row here, so a new command cannot ignore `-w json` unnoticed. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { PassThrough, Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { after, test } from 'node:test'
import { dataNames } from '../../../src/server/member/data-files.ts'
import { program } from '../../../src/tools/keelsonctl/program.ts'
import { loadCommands } from '../../../src/tools/keelsonctl/shared/lazy-program.ts'
import { findCommand, runProgram } from '../../../src/tools/keelsonctl/shared/program.ts'
import { startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { minimalEnv } from '../../support/minimal-env.ts'
import { keelsonctlProgram, longTimeoutEnv } from '../../support/run-keelsonctl.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const clusterOptions = { members: 1, args: ['--bcrypt-cost=4'] }
const [cluster, directory] = await Promise.all([startCluster(clusterOptions), temporaryDirectory()])
after(async () => {
  await cluster[Symbol.asyncDispose]()
  await directory[Symbol.asyncDispose]()
})
const member = cluster.member(0)
const environment = { ...minimalEnv, ...longTimeoutEnv, KEELSONCTL_ENDPOINTS: member.endpoint }

interface Row {
  /** `{dir}` is a scratch directory, and `{id}` is the first `ID` in the JSON of an earlier row, in hex. */
  readonly line: string
  readonly stdin?: string
  readonly has?: RegExp
  /** The command runs until it is stopped, so only its first line is read. */
  readonly keepsRunning?: boolean
  /** The exit code reports a finding. */
  readonly mayFail?: boolean
  readonly isSlow?: boolean
}

const asRoot = '--user=root:secret'
const keptName = `${dataNames.keptMemberPrefix}a.1`

/** The rows run in order, on one member. */
const rows: readonly Row[] = [
  { line: 'version', has: /"api_version":"3\.\d+"/ },
  { line: 'put /a/k two' },
  { line: 'snapshot save {dir}/s.db', has: /"revision":3,"sha256":"[0-9a-f]{64}"/ },
  { line: 'snapshot save {dir}/s-{time}.db --keep=1', has: /"revision":3,.*"deleted":\[\],"kept":\[\]/ },
  { line: 'snapshot status {dir}/s.db' },
  { line: 'snapshot hashkv {dir}/s.db' },
  { line: 'snapshot restore {dir}/s.db --data-dir={dir}/restored', has: /"skipped_revisions":1000000000/ },
  { line: 'kept list --data-dir={dir}/kept' },
  { line: `kept remove --data-dir={dir}/kept ${keptName}` },
  { line: 'get /a/k' },
  { line: 'watch /a/k --rev=2', keepsRunning: true },
  { line: 'history /a/k' },
  { line: 'history --prefix /a/' },
  { line: 'search two' },
  { line: 'weigh /' },
  { line: 'export /a/' },
  { line: 'import -', stdin: '{"/a/other": "v"}' },
  { line: 'revert /a/ --to-revision=3' },
  { line: 'revert /a/ --from-snapshot={dir}/s.db' },
  { line: 'txn --interactive', stdin: '\nput /a/t v\n\n\n' },
  { line: 'del /a/t' },
  { line: 'archive log {dir}/archive' },
  { line: 'archive list {dir}/archive' },
  { line: 'archive verify {dir}/archive' },
  { line: 'archive diff {dir}/archive --from=2' },
  { line: 'archive revert {dir}/archive /a/ --to-revision=2' },
  { line: 'archive restore {dir}/archive {dir}/point.db' },
  { line: 'archive base {dir}/archive' },
  { line: 'archive prune {dir}/archive --keep=1' },
  { line: 'compaction 2', has: /"compact_revision":2/ },
  { line: 'defrag', has: /^\[{"endpoint":"[^"]+","took":"[^"]+"}\]\n$/ },
  { line: 'defrag --rolling', has: /^\[{"endpoint":/ },
  { line: 'lease grant 600' },
  { line: 'lease list' },
  { line: 'lease timetolive {id}' },
  { line: 'lease keep-alive --once {id}' },
  { line: 'lease revoke {id}' },
  { line: 'lock mutex', keepsRunning: true },
  { line: 'elect election me', keepsRunning: true },
  { line: 'console', keepsRunning: true },
  { line: 'alarm list' },
  { line: 'alarm disarm' },
  { line: 'endpoint health' },
  { line: 'endpoint status' },
  { line: 'endpoint hashkv' },
  { line: 'doctor', mayFail: true },
  { line: 'top --once --interval=200ms' },
  { line: 'clients' },
  { line: 'replica status' },
  { line: 'quota set /q/ --keys=5' },
  { line: 'quota list' },
  { line: 'quota remove /q/' },
  { line: 'check perf --duration=200ms', mayFail: true, has: /^{"passed":\w+,"writes_per_second":\d+/ },
  { line: 'check datascale', isSlow: true, has: /^{"passed":true,"keys":10000/ },
  { line: `move-leader ${member.name}`, has: /^{}\n$/ },
  { line: 'member list' },
  { line: 'member add new --learner --peer-urls=http://127.0.0.1:1' },
  { line: 'member update {id} --peer-urls=http://127.0.0.1:2' },
  { line: 'member remove {id}' },
  { line: 'role add reader' },
  { line: 'role grant-permission reader read /a/k' },
  { line: 'role get reader' },
  { line: 'role list' },
  { line: 'user add ann:secret' },
  { line: 'user passwd ann --interactive=false', stdin: 'other\n' },
  { line: 'user grant-role ann reader' },
  { line: 'user get ann --detail', has: /"permissions":\[{"role":"reader","perm":\[{"key":/ },
  { line: 'user list' },
  { line: 'access export' },
  { line: 'user revoke-role ann reader' },
  { line: 'role revoke-permission reader /a/k' },
  { line: 'user delete ann' },
  { line: 'role delete reader' },
  { line: 'access diff {dir}/access.yaml', mayFail: true },
  { line: 'access apply {dir}/access.yaml' },
  { line: 'user add root:secret' },
  { line: 'auth enable' },
  { line: `auth status ${asRoot}` },
  { line: `auth disable ${asRoot}` },
]

const printNoResult = ['archive run', 'completion', 'help', 'k8s agent', 'options']

/** These need more than one fresh member, and print through `Session.print` or `printResult` like the others. */
const needOtherSetUp = {
  'a second member': ['member promote'],
  'a second cluster': ['make-mirror', 'replica demote', 'replica feed', 'replica forget', 'replica promote'],
  'a cluster version that can be lowered': ['downgrade cancel', 'downgrade enable', 'downgrade validate'],
  regions: ['region add', 'region list', 'region promote', 'region remove'],
  Kubernetes: ['backup', 'backups', 'cleanup', 'k8s status', 'restore', 'set-aside'],
}

test('every command has a row, or a reason to have none', async () => {
  const loaded = await loadCommands(program)
  const lines = [...rows.map(({ line }) => line), ...printNoResult, ...Object.values(needOtherSetUp).flat()]
  const listed = new Set(
    lines.map((line) => findCommand(loaded, line.split(' '))).map((each) => each.kind === 'command' && each.command),
  )
  const missing = loaded.sections
    .flatMap(({ entries }) => entries)
    .flatMap((entry) => ('run' in entry ? [entry] : entry.commands))
    .filter((command) => !listed.has(command))
  assert.deepEqual(
    missing.map(({ usage }) => usage),
    [],
  )
})

test('with -w json, a command prints a result, and nothing but JSON on stdout', async (t) => {
  await mkdir(join(directory.path, 'kept', 'member'), { recursive: true })
  await mkdir(join(directory.path, 'kept', keptName), { recursive: true })
  await writeFile(join(directory.path, 'access.yaml'), 'quotas: { /b/: { keys: 10 } }')
  const archive = join(directory.path, 'archive')
  await mkdir(archive)
  const archiver = spawn(process.execPath, [keelsonctlProgram, 'archive', 'run', `--to=${archive}`, '--every=100ms'], {
    env: environment,
    stdio: 'ignore',
  })
  t.after(() => void archiver.kill('SIGKILL'))
  await eventually(
    'the archive has a base',
    async () => (await run(['archive', 'verify', archive])).status === 0 || undefined,
  )
  await run(['put', '/a/k', 'one'])
  await eventually('the archive has the put', async () => (await run(['archive', 'log', archive])).stdout || undefined)
  let id = ''
  for (const { line, stdin, has, keepsRunning, mayFail, isSlow } of rows) {
    if (isSlow && fullFormOnly) continue
    await t.test(line, async () => {
      const words = [
        '-w',
        'json',
        ...line.split(' ').map((word) => word.replace('{dir}', directory.path).replace('{id}', id)),
      ]
      const { status, stdout, stderr } = await (keepsRunning ? readFirstLine(words) : run(words, stdin))
      assert.ok(status === 0 || (mayFail && !stderr.includes('Error: ')), stderr)
      // A document may span lines. Every other command prints one value per line.
      for (const value of line.includes('export') ? [stdout] : stdout.trimEnd().split('\n'))
        assert.equal(typeof JSON.parse(value), 'object', stdout)
      if (has !== undefined) assert.match(stdout, has)
      const [, decimal] = /"ID":(\d+)/.exec(stdout) ?? []
      if (decimal !== undefined && / (add|grant) /.test(line)) id = BigInt(decimal).toString(16)
    })
  }
})

test('the --format of export wins over a -w json that an alias or the environment adds', async () => {
  const words = ['export', '/a/', '--format=yaml']
  assert.deepEqual(await run([...words, '-w', 'json']), await run(words))
  assert.equal((await run(words, '', { KEELSONCTL_WRITE_OUT: 'json' })).stdout, (await run(words)).stdout)
})

test('user get --detail lists the root role of a user although nobody has added that role', async () => {
  await using own = await startCluster(clusterOptions)
  const env = { KEELSONCTL_ENDPOINTS: own.member(0).endpoint }
  await run(['user', 'add', 'root:secret'], '', env)
  await run(['user', 'grant-role', 'root', 'root'], '', env)
  const { stdout, stderr } = await run(['user', 'get', 'root', '--detail', '-w', 'json'], '', env)
  assert.match(stdout, /"permissions":\[{"role":"root","perm":\[\]}\]/, stderr)
})

test('ETCDCTL_WRITE_OUT=json keeps the text of a command for which etcdctl prints no JSON', async () => {
  const variables = { ETCDCTL_WRITE_OUT: 'json' }
  assert.deepEqual(await run(['version'], '', variables), await run(['version']))
  assert.match((await run(['defrag'], '', variables)).stdout, /^Finished defragmenting/)
  assert.match((await run(['version', '-w', 'json'], '', variables)).stdout, /^{/)
  assert.match((await run(['get', 'k'], '', variables)).stdout, /^{/)
})

test('history suggests --prefix on stderr if no key has exactly that name', async () => {
  await run(['put', '/app/color', 'blue'])
  const { status, stdout, stderr } = await run(['history', '/app/'])
  assert.deepEqual([status, stdout], [0, ''])
  assert.match(stderr, /add --prefix/)
  assert.doesNotMatch((await run(['history', '/app/color'])).stderr, /--prefix/)
})

async function run(words: readonly string[], input = '', variables: NodeJS.ProcessEnv = {}) {
  const streams = { stdin: Readable.from([Buffer.from(input)]), stdout: new PassThrough(), stderr: new PassThrough() }
  const output = Promise.all([text(streams.stdout), text(streams.stderr)])
  const status = await runProgram(program, words, { ...environment, ...variables }, streams)
  streams.stdout.end()
  streams.stderr.end()
  const [stdout, stderr] = await output
  return { status, stdout, stderr }
}

async function readFirstLine(words: readonly string[]) {
  const child = spawn(process.execPath, [keelsonctlProgram, ...words], { env: environment })
  const closed = once(child, 'close')
  const stderr = text(child.stderr)
  const { value } = await createInterface({ input: child.stdout })[Symbol.asyncIterator]().next()
  child.kill('SIGINT')
  await closed
  return { status: value === undefined ? 1 : 0, stdout: String(value), stderr: await stderr }
}
