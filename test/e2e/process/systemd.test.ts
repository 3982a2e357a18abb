/** Support for `Type=notify` units, like etcd's: systemd waits until the process that it started reports readiness. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { freePorts } from '../../support/free-port.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { NotifySocket, notifySocketMissing, type SystemdNotification } from '../../support/notify-socket.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

/** The next message that is not a timeout extension, which any start may send on a busy machine. */
async function nextState(systemd: NotifySocket): Promise<SystemdNotification> {
  const word = await systemd.next()
  return word.text.startsWith('EXTEND_TIMEOUT_USEC=') ? nextState(systemd) : word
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

test('a slow start keeps extending the timeout until the member is ready', {
  skip: notifySocketMissing,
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
  const extension = { text: 'EXTEND_TIMEOUT_USEC=300000000', pid: first.pid }
  assert.deepEqual([await systemd.next(), await systemd.next()], [extension, extension])
  await using _second = spawnMember(1)
  assert.equal((await nextState(systemd)).text, 'READY=1')
  first.signal('SIGTERM')
  assert.equal((await systemd.next()).text, 'STOPPING=1')
})

test('a proxy also reports readiness', { skip: notifySocketMissing }, async () => {
  await using systemd = await NotifySocket.open()
  const args = ['--endpoints=127.0.0.1:1']
  await using proxy = await KeelsonProcess.startProxy('gateway', args, { NOTIFY_SOCKET: systemd.path })
  assert.deepEqual(await systemd.next(), { text: 'READY=1', pid: proxy.pid })
})
