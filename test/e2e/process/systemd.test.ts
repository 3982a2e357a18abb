/** Support for `Type=notify` units, like etcd's: systemd waits until the process that it started reports readiness. */

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { reportStart } from '../../../src/platform/process/systemd-status.ts'
import { silentLogger } from '../../../src/platform/telemetry/log.ts'
import { freePorts } from '../../support/free-port.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { NotifySocket, notifySocketMissing, type SystemdNotification } from '../../support/notify-socket.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

/** The next message that is not a timeout extension or a status, which any start may send on a busy machine. */
async function nextState(systemd: NotifySocket): Promise<SystemdNotification> {
  const word = await systemd.next()
  return /^(EXTEND_TIMEOUT_USEC|STATUS)=/.test(word.text) ? nextState(systemd) : word
}

test("the member's own process notifies systemd when it is ready and when it stops", {
  skip: notifySocketMissing,
}, async () => {
  await using data = await temporaryDirectory()
  await using systemd = await NotifySocket.open()
  await using server = KeelsonProcess.spawn({ dataDir: data.path, env: { NOTIFY_SOCKET: systemd.path } })
  assert.deepEqual(await nextState(systemd), { text: 'READY=1', pid: server.pid })
  assert.ok(server.lines.some(({ msg }) => msg === 'ready to serve client requests'))
  server.signal('SIGTERM')
  assert.deepEqual(await systemd.next(), { text: 'STOPPING=1', pid: server.pid })
  assert.equal((await server.ended()).code, 0)
})

test('a start without peers reports that it waits, and does not extend the timeout', {
  skip: fullFormOnly || notifySocketMissing,
}, async () => {
  await using data = await temporaryDirectory()
  await using systemd = await NotifySocket.open()
  const urls = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`)
  const spawnMember = (index: number, env = {}) => {
    const args = [
      `--name=m${index}`,
      `--listen-peer-urls=${urls[index]}`,
      `--initial-advertise-peer-urls=${urls[index]}`,
      `--initial-cluster=m0=${urls[0]},m1=${urls[1]}`,
    ]
    return KeelsonProcess.spawn({ dataDir: `${data.path}/m${index}`, args, env })
  }
  // The start lasts as long as the test withholds the second member.
  await using first = spawnMember(0, { NOTIFY_SOCKET: systemd.path })
  const texts: string[] = []
  while (!texts.at(-1)?.startsWith('STATUS=waiting for a quorum')) texts.push((await systemd.next()).text)
  // An extension precedes the status of the same sample. A busy machine may have sent others while the data was opened.
  if (!texts.some((text) => text.startsWith('STATUS=opening'))) assert.equal(texts.length, 1, texts.join())
  await using _second = spawnMember(1)
  assert.equal((await nextState(systemd)).text, 'READY=1')
  first.signal('SIGTERM')
  assert.equal((await systemd.next()).text, 'STOPPING=1')
})

test('a start extends the timeout while it reads data, and no longer', {
  skip: fullFormOnly || notifySocketMissing,
}, async (t) => {
  await using systemd = await NotifySocket.open()
  process.env['NOTIFY_SOCKET'] = systemd.path
  t.after(() => delete process.env['NOTIFY_SOCKET'])
  let text = 'importing'
  const describe = () => {
    if (text === 'importing') readFileSync(new URL('../../../package-lock.json', import.meta.url))
    return { text, isWaiting: false, position: 0 }
  }
  const observe = async (): Promise<void> => {
    assert.equal((await systemd.next()).text, 'EXTEND_TIMEOUT_USEC=300000000')
    assert.equal((await systemd.next()).text, 'STATUS=importing')
    text = 'stuck'
    assert.equal((await systemd.next()).text, 'STATUS=stuck')
  }
  await reportStart(observe(), describe, silentLogger)
  assert.equal((await systemd.next()).text, 'STATUS=')
})

test('a proxy also reports readiness', { skip: notifySocketMissing }, async () => {
  await using systemd = await NotifySocket.open()
  const args = ['--endpoints=127.0.0.1:1']
  await using proxy = await KeelsonProcess.startProxy('gateway', args, { NOTIFY_SOCKET: systemd.path })
  assert.deepEqual(await systemd.next(), { text: 'READY=1', pid: proxy.pid })
})
