import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { buffer } from 'node:stream/consumers'
import test, { type TestContext } from 'node:test'
import { FakeTimers, silentLog } from '../../../../test/support/fakes/api.ts'
import type { Target } from './targets.ts'
import { TcpGateway } from './tcp-gateway.ts'

/** Once the client half-closes, echoes its data prefixed with the listener's name. */
async function listener(
  t: TestContext,
  name: string,
  port = 0,
): Promise<{ target: Target; close: () => Promise<void> }> {
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    socket.on('error', () => socket.destroy())
    const said: Buffer[] = []
    socket.on('data', (chunk: Buffer) => said.push(chunk))
    socket.on('end', () => socket.end(`${name}:${Buffer.concat(said)}`))
  })
  server.listen(port, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => server.close())
  const target = { host: '127.0.0.1', port: (server.address() as AddressInfo).port, priority: 0, weight: 0 }
  return {
    target,
    close: async () => {
      server.close()
      await once(server, 'close')
    },
  }
}

async function open(t: TestContext, targets: readonly Target[]) {
  const timers = new FakeTimers()
  const lines: string[] = []
  let heard: () => void = () => undefined
  const log = (msg: string) => {
    lines.push(msg)
    heard()
  }
  const gateway = new TcpGateway({ targets, retryDelayMs: 60_000, timers, log: { ...silentLog, warn: log, info: log } })
  const port = await gateway.listen({ host: '127.0.0.1', port: 0 })
  t.after(() => gateway.close())
  return {
    gateway,
    port,
    timers,
    lines,
    nextLine: () =>
      new Promise<void>((resolve) => {
        heard = resolve
      }),
    say: async (words: string): Promise<string> => {
      const socket = connect({ port, host: '127.0.0.1', allowHalfOpen: true })
      socket.on('error', () => undefined)
      socket.end(words)
      return String(await buffer(socket))
    },
  }
}

test('connections are distributed round robin, with all data and half-closes forwarded', async (t) => {
  const a = await listener(t, 'a')
  const b = await listener(t, 'b')
  const { say } = await open(t, [a.target, b.target])
  assert.equal(await say('1'), 'a:1')
  const long = 'x'.repeat(1_000_000)
  assert.ok((await say(long)) === `b:${long}`, 'a long answer is whole')
  assert.equal(await say('3'), 'a:3')
})

test('an unreachable endpoint is deactivated, probed again and then reactivated', async (t) => {
  const a = await listener(t, 'a')
  const b = await listener(t, 'b')
  const { say, timers, lines, nextLine } = await open(t, [a.target, b.target])
  await a.close()
  assert.deepEqual([await say('1'), await say('2'), await say('3')], ['b:1', 'b:2', 'b:3'])
  assert.deepEqual(lines, ['deactivated endpoint'])
  const failed = nextLine()
  timers.pass(60_000)
  await failed
  await listener(t, 'new a', a.target.port)
  const activated = nextLine()
  timers.pass(60_000)
  await activated
  assert.deepEqual(lines, ['deactivated endpoint', 'failed to activate endpoint', 'activated'])
  assert.deepEqual([await say('4'), await say('5')].toSorted(), ['b:4', 'new a:5'])
})

test('the connection closes if no endpoint responds, and the first to recover is used immediately', async (t) => {
  const a = await listener(t, 'a')
  const { say } = await open(t, [a.target])
  await a.close()
  assert.equal(await say('1').catch(() => ''), '')
  await listener(t, 'back', a.target.port)
  assert.equal(await say('2'), 'back:2')
})

test('close destroys connections that are still open', async (t) => {
  const a = await listener(t, 'a')
  const { gateway, port } = await open(t, [a.target])
  const socket = connect({ port, host: '127.0.0.1' })
  socket.on('error', () => undefined)
  await once(socket, 'connect')
  await gateway.close()
  await once(socket, 'close')
})
