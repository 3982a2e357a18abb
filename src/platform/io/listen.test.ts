import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Server } from 'node:net'
import { type TestContext, test } from 'node:test'
import { freePorts } from '../../../test/support/free-port.ts'
import { canBind, isSelfConnection, listen } from './listen.ts'

const host = '127.0.0.1'

async function served(t: TestContext): Promise<Server> {
  const server = createServer((socket) => socket.on('error', () => socket.destroy()).resume())
  t.after(() => server.close())
  server.listen(0, host)
  await once(server, 'listening')
  return server
}

const portOf = (server: Server): number => (server.address() as AddressInfo).port

/** Opens a connection from an ephemeral source port. */
async function connectionTo(t: TestContext, server: Server) {
  const connection = connect({ host, port: portOf(server) })
  t.after(() => connection.destroy())
  await once(connection, 'connect')
  const { localPort: port } = connection
  assert.ok(port !== undefined)
  return { connection, port }
}

/**
 * The kernel can give one source port to several connections with different destinations. Another program may therefore
 * hold the port for a minute after the test releases it, in which case the test retries with another port.
 */
async function withUnsharedPort(attempt: () => Promise<void>): Promise<void> {
  for (let left = 30; ; left--) {
    try {
      return await attempt()
    } catch (error) {
      if (left === 0 || !/EADDRINUSE|an outgoing connection/.test(String(error))) throw error
    }
  }
}

test('listen waits for a port that an outgoing connection is using', (t) =>
  withUnsharedPort(async () => {
    const { connection, port } = await connectionTo(t, await served(t))
    const server = createServer()
    t.after(() => server.close())
    let waited = 0
    const onWait = (): void => {
      waited++
      // Reset, because a gracefully closed connection keeps its port for a minute.
      connection.resetAndDestroy()
    }
    await listen(server, { host, port }, { onWait, timeoutMs: 1_000 })
    assert.equal(waited, 1)
    assert.equal(portOf(server), port)
  }))

test('a self-connection is detected', (t) =>
  withUnsharedPort(async () => {
    const { connection, port } = await connectionTo(t, await served(t))
    assert.equal(isSelfConnection(connection), false)
    connection.resetAndDestroy()
    await once(connection, 'close')
    const looped = connect({ host, port, localPort: port })
    await once(looped, 'connect')
    assert.equal(isSelfConnection(looped), true)
    looped.resetAndDestroy()
  }))

test('a port that is never released is reported with a remedy', async (t) => {
  const { port } = await connectionTo(t, await served(t))
  const noWait = { onWait: assert.fail, timeoutMs: 0 }
  await assert.rejects(listen(createServer(), { host, port }, noWait), /an outgoing connection.*choose a port/)
})

test('a failed attempt leaves no event listener behind', async (t) => {
  const server = createServer()
  await assert.rejects(listen(server, { host, port: portOf(await served(t)) }, { onWait: assert.fail }))
  assert.deepEqual([server.listenerCount('listening'), server.listenerCount('error')], [0, 0])
})

test('listen fails immediately if another server is listening on the port', async (t) => {
  const port = portOf(await served(t))
  for (const at of [host, '0.0.0.0']) {
    await assert.rejects(listen(createServer(), { host: at, port }, { onWait: assert.fail }), /address already in use/)
  }
})

test('a burst of connections is queued while the server is busy', async (t) => {
  const count = 600
  const limit = '/proc/sys/net/core/somaxconn'
  if (!existsSync(limit) || Number(readFileSync(limit, 'utf8')) < count) return t.skip('the system lets fewer wait')
  const server = createServer((socket) => socket.destroy())
  t.after(() => server.close())
  await listen(server, { host, port: 0 }, { onWait: assert.fail })
  const connectAll = `
    let connected = 0
    const next = () => net.connect(${portOf(server)}, '${host}', () => (++connected < ${count} ? next() : process.exit()))
    process.on('exit', () => process.stdout.write(String(connected)))
    next()`
  // This process accepts no connections until the child has exited.
  assert.equal(execFileSync(process.execPath, ['-e', connectAll], { encoding: 'utf8' }), String(count))
})

test('canBind tells a free address from a taken one, and leaves it free', async () => {
  for (const host of ['127.0.0.1', '0.0.0.0', 'localhost']) {
    const [port = 0] = await freePorts(1)
    assert.equal(await canBind({ host, port }), true, host)
    await using server = createServer((socket) => socket.destroy())
    await listen(server, { host, port }, { onWait: () => assert.fail('the port is still in use') })
    assert.equal(await canBind({ host, port }), false, host)
  }
})
