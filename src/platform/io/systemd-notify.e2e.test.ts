import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { NotifySocket, notifySocketMissing } from '../../../test/support/notify-socket.ts'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { notifySystemd } from './systemd-notify.ts'

/** Sets environment variables for the rest of the test, as a systemd unit would. */
function environment(t: TestContext, values: Readonly<Record<string, string>>): void {
  const before = { ...process.env }
  Object.assign(process.env, values)
  t.after(() => {
    // Assigning to `process.env` itself would disconnect it from the environment that child processes inherit.
    for (const name of Object.keys(values)) delete process.env[name]
    Object.assign(process.env, before)
  })
}

test('systemd receives the notification from the main process', {
  skip: notifySocketMissing,
}, async (t) => {
  await using socket = await NotifySocket.open()
  environment(t, { NOTIFY_SOCKET: socket.path })
  for (const word of ['READY=1', 'STOPPING=1']) {
    assert.equal(await notifySystemd(word), 'self')
    assert.deepEqual(await socket.next(), { text: word, pid: process.pid })
  }
})

test('systemd-notify is used if Python is missing', { skip: notifySocketMissing }, async (t) => {
  const { stdout } = spawnSync('sh', ['-c', 'command -v systemd-notify'], { encoding: 'utf8' })
  if (stdout === '') return t.skip('needs systemd-notify')
  const programs = testDirectory(t)
  await symlink(stdout.trim(), join(programs, 'systemd-notify'))
  await using socket = await NotifySocket.open()
  environment(t, { NOTIFY_SOCKET: socket.path, PATH: programs })
  assert.equal(await notifySystemd('READY=1'), 'child')
  assert.equal((await socket.next()).text, 'READY=1')
})

test('if every method fails, the error lists each reason', async (t) => {
  environment(t, { NOTIFY_SOCKET: '/nowhere', PATH: '/nowhere' })
  await assert.rejects(notifySystemd('READY=1'), /^Error: python3 was not found; .*systemd-notify was not found$/)
})
