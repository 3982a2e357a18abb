/** The waits of the test kit, against programs that log a line and then hang. Mock timers skip to the deadline. */
import assert from 'node:assert/strict'
import { EventEmitter } from 'node:events'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { StreamReader, TestClient } from './client.ts'
import { longLimitMs } from './deadline.ts'
import { EtcdProcess } from './etcd-process.ts'
import { eventually, eventuallyWhileRunning, pollUntil } from './eventually.ts'
import { findLeaderEndpoint } from './find-leader.ts'
import { KeelsonProcess } from './keelson-process.ts'
import { LoggedProcess } from './logged-process.ts'
import { runCommand } from './run-command.ts'
import { testDirectory } from './temporary-directory.ts'
import { Journal } from './workloads/journal.ts'

const shell = (script: string): string[] => ['sh', '-c', script]
/** Ignores SIGTERM. Its line has the process ID, so neither the command line nor another process's log contains it. */
const hung = shell('trap "" TERM; echo "stuck $$" >&2; exec tail -f /dev/null')
const timeoutWithLog = ({ pid }: LoggedProcess): RegExp => new RegExp(`not within .*stuck ${pid}`, 's')

async function untilHung<Process extends LoggedProcess>(started: Process): Promise<Process> {
  await started.waitForLine(({ msg }) => msg.startsWith('stuck'))
  return started
}

function expire(t: TestContext, wait: () => Promise<unknown>): Promise<unknown> {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const waiting = wait()
  t.mock.timers.tick(longLimitMs)
  t.mock.timers.reset()
  return waiting
}

for (const method of ['waitUntilServing', 'stop'] as const) {
  test(`EtcdProcess.${method} kills a hung process and prints its log`, async (t) => {
    await using etcd = await untilHung(new EtcdProcess(hung))
    await assert.rejects(
      expire(t, () => etcd[method]()),
      timeoutWithLog(etcd),
    )
    assert.equal((await etcd.ended()).signal, 'SIGKILL')
  })
}

const waits: Readonly<Record<string, (t: TestContext, server: KeelsonProcess) => Promise<unknown>>> = {
  tell: (t, server) => expire(t, () => server.tell({})),
  takeStdout: (t, server) => expire(t, () => server.takeStdout(1)),
  'StreamReader.next': (t) => expire(t, () => new StreamReader(new EventEmitter()).next()),
  waitForWrites: () => new Journal().waitForWrites(1, 1),
  pollUntil: () => pollUntil('never', () => false, { limitMs: 1 }),
  eventually: () => eventually('never', () => undefined, 1),
  'an attempt of eventually that hangs': () => eventually('never', () => new Promise(() => undefined), 20),
  findLeaderEndpoint: (t) => {
    t.mock.method(TestClient.prototype, 'call', async () => ({ leader: 0n }))
    return findLeaderEndpoint(['127.0.0.1:0'], 1)
  },
}

for (const [name, wait] of Object.entries(waits)) {
  test(`${name} times out with the server's log`, async (t) => {
    await using server = await untilHung(new KeelsonProcess(hung, { ipc: true }))
    await assert.rejects(wait(t, server), timeoutWithLog(server))
  })
}

test('a command that hangs fails with its output', async (t) => {
  const cwd = testDirectory(t)
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const result = runCommand('sh', ['-c', 'echo "stuck $$"; : > printed; exec tail -f /dev/null'], { cwd })
  await pollUntil('the command has printed', () => existsSync(join(cwd, 'printed')))
  // The next iteration of the event loop reads the pipe.
  for (let i = 0; i < 2; i++) await new Promise((resolve) => setImmediate(resolve))
  t.mock.timers.tick(longLimitMs)
  await assert.rejects(result, /timed out.*stuck \d+/s)
})

test('a wait fails with the log as soon as the process exits', async () => {
  const failing = new EtcdProcess(shell('echo "failed $$"; exit 3'))
  await assert.rejects(failing.waitUntilServing(), /code 3.*failed \d+/s)
  await assert.rejects(
    eventuallyWhileRunning([failing], 'never', () => undefined),
    /exited before.*failed \d+/s,
  )
})

test('a program that does not exist fails its start', async (t) => {
  const directory = testDirectory(t)
  await assert.rejects(EtcdProcess.start(directory, [], join(directory, 'missing')), /ENOENT/)
})

test('the half line of a killed process is kept as text', async () => {
  const killed = new LoggedProcess(shell(`printf '{"level":"in'; kill -9 $$`))
  await killed.ended()
  assert.deepEqual(killed.exit, { code: null, signal: 'SIGKILL' })
  assert.deepEqual(killed.lines, [{ level: 'raw', msg: '{"level":"in' }])
})

test('a bounded log keeps its newest lines', async () => {
  const verbose = new LoggedProcess(['seq', '1000'], { logLinesMax: 10 })
  await verbose.ended()
  assert.ok(verbose.lines.length <= 10 && verbose.stdout.length <= 10)
  assert.equal(verbose.lines.at(-1)?.msg, '1000')
})

test('a poll without a limit waits for each attempt', async () => {
  let attempts = 0
  const ask = () => (++attempts === 1 ? new Promise((resolve) => setTimeout(resolve, 5, 'first')) : 'later')
  assert.equal(await eventually('a result', ask, Number.POSITIVE_INFINITY), 'first')
})
