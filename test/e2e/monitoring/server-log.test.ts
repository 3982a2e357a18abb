/** The log of a real member. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { eventually } from '../../support/eventually.ts'
import { freePorts } from '../../support/free-port.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

test("etcd's flags rotate and compress the log file", async () => {
  await using directory = await temporaryDirectory()
  const path = join(directory.path, 'server.log')
  await writeFile(path, '\n'.repeat(2 ** 20))
  await using server = await KeelsonProcess.start({
    dataDir: join(directory.path, 'data'),
    args: [
      `--log-outputs=${path},stderr`,
      '--enable-log-rotation',
      '--log-rotation-config-json={"maxsize":1,"compress":true}',
    ],
  })
  const expected = /^data,server-[\dT.-]+\.log\.gz,server\.log$/
  await eventually(
    'the backup is compressed',
    async () => expected.test((await readdir(directory.path)).sort().join()) || undefined,
  )
  await server.stop()
  assert.match(await readFile(path, 'utf8'), /^\{.*ready to serve client requests/s)
})

test('TCP health checks of the TLS ports are logged only at the debug level', async () => {
  await using directory = await temporaryDirectory()
  const [clientPort = 0, peerPort = 0] = await freePorts(2)
  const ports = { client: clientPort, peer: peerPort }
  const [client, peer] = [ports.client, ports.peer].map((port) => `https://127.0.0.1:${port}`)
  await using server = await KeelsonProcess.start({
    dataDir: directory.path,
    args: [
      '--auto-tls',
      '--peer-auto-tls',
      '--log-level=debug',
      `--listen-client-urls=${client}`,
      `--advertise-client-urls=${client}`,
      `--listen-peer-urls=${peer}`,
    ],
  })
  for (const [endpoint, port] of Object.entries(ports)) {
    for (const close of ['end', 'resetAndDestroy'] as const) {
      const socket = connect(port, '127.0.0.1')
      await once(socket, 'connect')
      socket[close]()
    }
    const levels = await eventually('both checks are logged', async () => {
      const lines = server.lines.filter(({ msg }) => msg === `rejected connection on ${endpoint} endpoint`)
      return lines.length < 2 ? undefined : lines.map(({ level }) => level)
    })
    assert.deepEqual(levels, ['debug', 'debug'])
  }
})
