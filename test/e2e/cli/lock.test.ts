/** How long `keelsonctl lock -- PROGRAM` holds its lock, what it does when it loses the lock, and which faults do not count as a loss. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { after, before, type TestContext, test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { TestCluster } from '../../support/cluster.ts'
import { withDeadline } from '../../support/deadline.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { minimalEnv } from '../../support/minimal-env.ts'
import { keelsonctlProgram, runKeelsonctl } from '../../support/run-keelsonctl.ts'

let single: TestCluster
let client: Client
before(async () => {
  single = await TestCluster.create({ members: 1 })
  await single.startAll()
  client = new Client({ endpoints: single.endpoints, dialTimeoutMs: 60_000 })
})
after(async () => {
  await client.close()
  await single[Symbol.asyncDispose]()
})

/** A script whose current command is a process of its own. It exits with 0 once that process, whose PID it prints, gets SIGUSR1. */
const script = `sh -c 'trap "exit 0" USR1; echo $ETCD_LOCK_KEY $$; while :; do sleep 0.1; done'; echo finished`

function runScript(t: TestContext, cluster: TestCluster, ...flags: string[]) {
  return runProgram(t, cluster, ['sh', '-c', script], flags)
}

/** The program must print the lock's key and a PID. */
async function runProgram(t: TestContext, { endpoints }: TestCluster, program: string[], flags: string[] = []) {
  const args = [`--endpoints=${endpoints}`, '--dial-timeout=60s', 'lock', ...flags, t.name, '--', ...program]
  const child = spawn(process.execPath, [keelsonctlProgram, ...args], { env: minimalEnv, detached: true })
  let isRunning = true
  t.after(() => isRunning && process.kill(-Number(child.pid), 'SIGKILL'))
  let stderr = ''
  child.stderr.on('data', (chunk) => (stderr += chunk))
  const [line] = await once(createInterface({ input: child.stdout }), 'line')
  const [, key = '', pid] = /^(.*) (\d+)$/.exec(line) ?? []
  // The output closes only when every process of the script has exited.
  const closed = Promise.all([once(child, 'close'), text(child.stdout)]).then(([[status], stdout]) => {
    isRunning = false
    return { status, stdout, stderr }
  })
  return {
    key,
    pid: Number(pid),
    child,
    stderr: () => stderr,
    terminate: () => child.kill('SIGTERM'),
    finish: () => process.kill(Number(pid), 'SIGUSR1'),
    ended: () => withDeadline('the command and its script exit', closed),
  }
}

const revoke = (key: string) => client.leases.revoke(BigInt(`0x${key.split('/').at(-1)}`))

for (const [name, lose] of Object.entries({
  'lease is revoked': revoke,
  'key is deleted': (key: string) => client.kv.delete(key),
}))
  test(`a script and its current command are stopped when the ${name}`, {
    skip: lose === revoke && fullFormOnly,
  }, async (t) => {
    // No renewal is due before the test times out.
    const run = await runScript(t, single, '--ttl=3600')
    await lose(run.key)
    const { status, stdout, stderr } = await run.ended()
    assert.deepEqual([status, stdout], [1, ''])
    assert.match(
      stderr,
      /sending it SIGTERM\nError: the lock was lost before sh had finished \(exit status 255\): the key .* was deleted/,
    )
  })

test("SIGTERM for the command also stops a script's current command, which would run on without the lock", async (t) => {
  const run = await runScript(t, single)
  run.terminate()
  const { status, stdout } = await run.ended()
  assert.deepEqual([status, stdout], [255, ''])
})

/** Survives every signal that asks it to stop, as a command that is still finishing its work does. Its argument is the lock's key. */
const stubborn = `trap "" TERM HUP INT; trap "exit 0" USR1; echo $0 $$; while :; do sleep 0.1; done`
const inShell = (prefix = ''): string[] => ['sh', '-c', `${prefix} sh -c '${stubborn}' "$ETCD_LOCK_KEY"; echo finished`]
/** Node.js closes the inherited descriptors for its children. */
const inNode = [
  process.execPath,
  '--eval',
  `child_process.spawn('sh', ['-c', '${stubborn}', process.env.ETCD_LOCK_KEY], { stdio: 'inherit' })`,
]
const waitMessage = /has exited, and the lock is held until its processes have exited too/

for (const [signal, target, name, program, skip] of [
  ['SIGTERM', 'the command', 'a script', inShell(), false],
  ['SIGHUP', 'the command', 'a script', inShell(), fullFormOnly],
  ['SIGTERM', 'the process group', 'a script that clears the environment', inShell('env -i'), false],
  ['SIGHUP', 'the process group', 'a program that closes descriptors', inNode, false],
  ['SIGINT', 'the process group', 'a program that closes descriptors', inNode, fullFormOnly],
] as const)
  test(`after ${signal} for ${target}, the lock is held until the last process of ${name} has exited`, {
    skip,
  }, async (t) => {
    const run = await runProgram(t, single, [...program])
    process.kill(target === 'the command' ? Number(run.child.pid) : -Number(run.child.pid), signal)
    await eventually('the command waits', () => waitMessage.test(run.stderr()))
    assert.match(run.stderr(), new RegExp(`\\b${run.pid}\\b`))
    assert.equal((await client.kv.get(run.key)).count, 1)
    run.finish()
    assert.equal((await run.ended()).status, 255)
    assert.equal((await client.kv.get(run.key)).count, 0)
  })

/** The shell leaves a process behind, which then has another parent, and runs `rest`. */
const leaving = (rest: string): string[] => [
  'sh',
  '-c',
  `(sh -c 'trap "exit 0" USR1; echo $ETCD_LOCK_KEY $$; while :; do sleep 0.1; done' &); ${rest}`,
]

test('a process that outlives a killed program keeps the lock, until SIGTERM for the command stops it', async (t) => {
  const run = await runProgram(t, single, leaving('kill -KILL $$'))
  await eventually('the command waits', () => waitMessage.test(run.stderr()))
  run.terminate()
  assert.equal((await run.ended()).status, 255)
})

test('a process that a program leaves behind on purpose does not keep the lock', async (t) => {
  const run = await runProgram(t, single, leaving('exit 0'))
  await eventually('the command exits', () => run.child.exitCode === 0)
  assert.equal((await client.kv.get(run.key)).count, 0)
  run.finish()
  await run.ended()
})

test('elect exits when its key is deleted, as a waiting candidate and as the leader', async (t) => {
  const campaign = () => runKeelsonctl([`--endpoints=${single.endpoints}`, 'elect', t.name, 'me'])
  const waitForKey = (position: number) =>
    eventually('the candidate is queued', async () => {
      const { kvs } = await client.kv.get(`${t.name}/`, { prefix: true, sortBy: 'createRevision', order: 'ascending' })
      return kvs[position]?.key
    })
  const leader = campaign()
  const leaderKey = await waitForKey(0)
  const candidate = campaign()
  await client.kv.delete(await waitForKey(1))
  assert.equal((await candidate).status, 1)
  await client.kv.delete(leaderKey)
  assert.equal((await leader).status, 1)
})

test('with --keep-running, the script finishes without its lock', async (t) => {
  const run = await runScript(t, single, '--keep-running')
  await revoke(run.key)
  await eventually('the loss is reported', () => run.stderr().includes('another client may now hold it'))
  run.finish()
  const { status, stdout } = await run.ended()
  assert.deepEqual([status, stdout], [0, 'finished\n'])
})

test('a script is stopped when no member renews its lease', { skip: fullFormOnly }, async (t) => {
  const run = await runScript(t, single, '--ttl=5')
  single.member(0).pause()
  t.after(() => single.member(0).resume())
  const { status, stdout, stderr } = await run.ended()
  assert.deepEqual([status, stdout], [1, ''])
  assert.match(stderr, /the lock was lost .*: no response to lease renewals/)
})

test('a killed leader and a rolling restart do not stop a script', { skip: fullFormOnly }, async (t) => {
  await using cluster = await TestCluster.create()
  await cluster.startAll()
  const run = await runScript(t, cluster)
  for (const member of [await cluster.leader(), ...cluster.members, ...cluster.members]) {
    await ((await cluster.leader()) === member ? member.kill() : member.stop())
    await cluster.leader()
    await member.start()
  }
  run.finish()
  assert.deepEqual(await run.ended(), { status: 0, stdout: 'finished\n', stderr: '' })
})
