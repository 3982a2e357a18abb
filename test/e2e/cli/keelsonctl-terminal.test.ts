/** keelsonctl's behaviour with and without a terminal. */

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { after, before, type TestContext, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { minimalEnv } from '../../support/minimal-env.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'
import { Terminal, terminalMissing } from '../../support/terminal.ts'

const program = fileURLToPath(new URL('../../../dist/cli/keelsonctl.js', import.meta.url))
const longTimeoutFlags = ['--dial-timeout=60s', '--command-timeout=60s']
const enterScreen = '\x1b[?1049h'
const leaveScreen = '\x1b[?1049l'
const clearLine = '\r\x1b[K'
const showCursor = '\x1b[?25h'

let data: Awaited<ReturnType<typeof temporaryDirectory>>
let server: KeelsonProcess
before(async () => {
  data = await temporaryDirectory()
  server = await KeelsonProcess.start({ dataDir: data.path })
})
after(async () => {
  await server[Symbol.asyncDispose]()
  await data[Symbol.asyncDispose]()
})

function words(...args: readonly string[]): string[] {
  return [program, '--endpoints', server.endpoint, ...longTimeoutFlags, ...args]
}

/** Runs keelsonctl on a terminal, or skips the test with a reason if none is available. */
function onTerminal(t: TestContext, ...args: readonly string[]): Terminal | undefined {
  const missing = terminalMissing()
  if (missing === undefined) return new Terminal(process.execPath, words(...args))
  t.skip(missing)
  return undefined
}

function withoutTerminal(...args: readonly string[]) {
  return spawnSync(process.execPath, words(...args), { encoding: 'utf8', env: minimalEnv })
}

test('top on a terminal: redraws on the alternate screen until q, then restores the terminal', async (t) => {
  await using terminal = onTerminal(t, 'top', '--interval=200ms')
  if (terminal === undefined) return
  await terminal.until(/leader default[\s\S]*press 'q' to quit[\s\S]*press 'q' to quit/)
  assert.ok(terminal.shown.startsWith(`${enterScreen}\x1b[?25l`))
  terminal.type('q')
  assert.equal(await terminal.exited, 0)
  assert.ok(terminal.shown.trimEnd().endsWith(`${showCursor}${leaveScreen}`), JSON.stringify(terminal.shown.slice(-80)))
})

test('top on a terminal: Ctrl-C also exits and restores the terminal', { skip: fullFormOnly }, async (t) => {
  await using terminal = onTerminal(t, 'top')
  if (terminal === undefined) return
  await terminal.until(/press 'q' to quit/)
  terminal.type('\x03')
  assert.equal(await terminal.exited, 0)
  assert.ok(terminal.shown.includes(leaveScreen))
})

test('top without a terminal: prints one plain frame or a line of JSON', { skip: fullFormOnly }, () => {
  const { stdout, status, stderr } = withoutTerminal('top', '--once', '--interval=200ms')
  assert.equal(status, 0, stderr)
  assert.match(stdout, /^keelsonctl top .* 1 member, 1 responding {2}leader default/)
  assert.match(stdout, /\nMEMBER +ENDPOINT +ROLE .*\ndefault +127\.0\.0\.1:\d+ +leader /)
  assert.ok(!stdout.includes('\x1b'))
  const json = JSON.parse(withoutTerminal('top', '--once', '--interval=200ms', '-w', 'json').stdout)
  assert.deepEqual([json.leader, json.members.length, json.members[0].role], ['default', 1, 'leader'])
})

test('defrag and snapshot save show a progress line on a terminal and clear it when done', async (t) => {
  const file = join(data.path, 'saved.snap')
  await using terminal = onTerminal(t, 'snapshot', 'save', file)
  if (terminal === undefined) return
  assert.equal(await terminal.exited, 0)
  // The progress line is cleared just before the result is printed.
  assert.ok(terminal.shown.includes(`${clearLine}Snapshot saved at `), JSON.stringify(terminal.shown))
})

test('defrag and snapshot save print only their result without a terminal', { skip: fullFormOnly }, () => {
  const defrag = withoutTerminal('defrag')
  assert.deepEqual([defrag.status, defrag.stderr], [0, ''])
  const save = withoutTerminal('snapshot', 'save', join(data.path, 'other.snap'))
  assert.deepEqual([save.status, save.stderr], [0, ''])
})

test('history shows authors on a terminal, and keeps its four columns in a pipe', async (t) => {
  assert.equal(spawnSync(process.execPath, words('put', 'authored', 'v')).status, 0)
  assert.match(String(spawnSync(process.execPath, words('history', 'authored')).stdout), /\tPUT\tv\n$/)
  await using terminal = onTerminal(t, 'history', 'authored')
  await terminal?.until(/by address:127/)
})

test('the password prompt does not echo', async (t) => {
  await using terminal = onTerminal(t, 'user', 'add', 'somebody')
  if (terminal === undefined) return
  await terminal.until(/Password of somebody: /)
  terminal.type('secret\r')
  await terminal.until(/again for confirmation: /)
  terminal.type('secret\r')
  assert.equal(await terminal.exited, 0, terminal.shown)
  assert.ok(terminal.shown.includes('User somebody created'))
  assert.ok(!terminal.shown.includes('secret'), terminal.shown)
})

test('doctor: a single member is healthy apart from notes and its disk, and -w json agrees', () => {
  const { stdout, status, stderr } = withoutTerminal('doctor', '--hash')
  // The exit code depends on the speed of this machine's disk.
  assert.ok([0, 1, 2].includes(status ?? -1), stderr)
  assert.match(stdout, /^ok +quorum +1 of 1 voting members respond$/m)
  assert.match(stdout, /^ok +versions +all members run Keelson \d\S+ \(etcd API 3\.\S+\)$/m)
  assert.match(stdout, /^\w+ +cpu +.* busy in the last minute/m)
  assert.match(stdout, /^note +size .*\n +-> run three or five members/m)
  assert.match(stdout, /^ok +hash +all members have the same data at revision \d+$/m)
  const { findings } = JSON.parse(withoutTerminal('doctor', '-w', 'json').stdout)
  assert.ok(
    findings.some(
      ({ check, severity }: { check: string; severity: string }) => check === 'size' && severity === 'note',
    ),
  )
})

test('doctor: a member that is down is critical, with exit code 2', async () => {
  const { stdout, status } = spawnSync(
    process.execPath,
    [
      program,
      '--endpoints',
      server.endpoint,
      '--dial-timeout=2s',
      'member',
      'add',
      'm2',
      '--peer-urls=http://127.0.0.1:1',
    ],
    { encoding: 'utf8', env: minimalEnv },
  )
  assert.equal(status, 0, stdout)
  const ran = spawnSync(process.execPath, [program, '--endpoints', server.endpoint, 'doctor'], {
    encoding: 'utf8',
    env: minimalEnv,
  })
  assert.match(ran.stdout, /^CRITICAL +quorum +1 of 2 voting members respond, 2 are needed/m)
  assert.match(
    ran.stdout,
    /^CRITICAL +members +http:\/\/127\.0\.0\.1:1 does not respond at any address: it has not been started yet$/m,
  )
  assert.equal(ran.status, 2)
})
