/** What a first-time user sees from `npm start` and `npm run cluster`, and how they shut down. */

import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { freePorts } from '../../support/free-port.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const script = fileURLToPath(new URL('../../../scripts/start.ts', import.meta.url))

/** Number of rows that the lines take on an 80-column terminal. */
const rowsOf = (lines: readonly string[]): number =>
  lines.reduce((rows, line) => rows + Math.max(1, Math.ceil(line.length / 80)), 0)

test("npm start's first screen ends with working commands, and the member exits with npm", async () => {
  await using folder = await temporaryDirectory()
  const args = [
    `--data-dir=${join(folder.path, 'data')}`,
    '--listen-client-urls=http://127.0.0.1:0',
    '--advertise-client-urls=http://127.0.0.1:0',
    '--listen-peer-urls=http://127.0.0.1:0',
  ]
  // Mimic npm: a process starts a shell, which starts the script.
  const shell = `sh -c '"$0" "$@"; exit' "$0" "$@"; exit`
  const env = { PATH: process.env['PATH'] ?? '', npm_lifecycle_event: 'start' }
  const npm = spawn('sh', ['-c', shell, process.execPath, script, ...args], {
    env,
    stdio: ['ignore', 'inherit', 'pipe'],
  })
  const hinted = new Promise<string>((resolve, reject) => {
    let seen = ''
    npm.stderr.on('data', (piece) => {
      seen += piece
      if (seen.includes('lists all options')) resolve(seen)
    })
    npm.on('close', () => reject(new Error(`ended without a hint:\n${seen}`)))
  })
  const rest = text(npm.stderr)
  const lines = (await hinted).trimEnd().split('\n')
  const ready = lines.findIndex((line) => line.includes('ready to serve client requests'))
  assert.ok(ready >= 0 && rowsOf(lines.slice(ready)) <= 24, lines.join('\n'))
  for (const line of lines) assert.ok(line.length < 400, `too long for a screen: ${line}`)

  const commands = lines.filter((line) => line.startsWith('    ')).map((line) => line.trim().split(' '))
  assert.deepEqual(
    commands.map(([name]) => name),
    ['node', 'etcdctl', 'curl'],
  )
  const [[, ...put] = [], , [, health = ''] = []] = commands
  const { stdout } = await promisify(execFile)(process.execPath, put, { cwd: folder.path })
  assert.equal(stdout, 'OK\n')
  assert.equal((await fetch(health)).status, 200)
  const [, consoleUrl = ''] = /web console is at (\S+)/.exec(lines.join('\n')) ?? assert.fail(lines.join('\n'))
  assert.match(await (await fetch(consoleUrl)).text(), /<title>Keelson/)

  npm.kill('SIGKILL')
  // The output closes when the last process that holds it exits.
  assert.match(await rest, /closed etcd server/)
})

/** Runs `runMembers` for three members until it prints its hint or ends. Returns the output up to there. */
async function firstScreenOfCluster(cwd: string, flags: readonly string[]): Promise<string> {
  const ports = await freePorts(6)
  const members = [0, 1, 2].map((i) => ({ name: `m${i + 1}`, client: ports[i], peer: ports[i + 3], flags }))
  const source = `import { runMembers } from '${new URL('../../../scripts/run-members.ts', import.meta.url)}'
await runMembers('cluster', ${JSON.stringify(members)}, 'THE HINT', 3_600_000)`
  const child = spawn(process.execPath, ['--input-type=module', '--eval', source], {
    cwd,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  let seen = ''
  for await (const piece of child.stdout) {
    seen += piece
    if (seen.includes('THE HINT') && !child.killed) child.kill('SIGTERM')
  }
  return seen.split('THE HINT')[0] ?? ''
}

test('npm run cluster prints its hint first, and saves the log of the start', async () => {
  await using folder = await temporaryDirectory()
  const before = await firstScreenOfCluster(folder.path, [])
  const [, saved = ''] = /^The members have started\. .* (\S+)\.\n$/.exec(before) ?? assert.fail(before)
  const log = readFileSync(join(folder.path, saved), 'utf8')
  assert.equal(log.match(/^m\d \| .* ready to serve client requests/gm)?.length, 3, log)
})

test('npm run cluster shows the log of a start that fails', async () => {
  await using folder = await temporaryDirectory()
  assert.match(await firstScreenOfCluster(folder.path, ['--no-such-flag']), /^m1 \| .*no-such-flag/m)
})
