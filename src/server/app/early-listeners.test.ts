import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { freePorts } from '../../../test/support/free-port.ts'
import { SimulatedClock } from '../../../test/support/simulated/clock.ts'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { silentLogger } from '../../platform/telemetry/log.ts'
import { parseUrl } from '../config/urls.ts'
import { memberDirectory, memberNames } from '../member/data-files.ts'
import { connectionHoldMs, EarlyListeners, type EarlyListenersConfig } from './early-listeners.ts'

async function setUp(t: TestContext, directory: 'new' | 'started' | 'served') {
  const dataDir = testDirectory(t)
  if (directory !== 'new') mkdirSync(memberDirectory(dataDir))
  if (directory === 'served') writeFileSync(join(memberDirectory(dataDir), memberNames.servedRecord), '')
  const [port = 0] = await freePorts(1)
  const url = parseUrl(`http://127.0.0.1:${port}`, 'listen')
  const clock = new SimulatedClock()
  const open = async (changes: Partial<EarlyListenersConfig> = {}): Promise<EarlyListeners> => {
    const urls = { listenClientUrls: [url], listenClientHttpUrls: [], listenHttpUrls: [] }
    const config = { dataDir, ...urls, socketReusePort: false, initialRootPasswordFile: '', ...changes }
    const early = await EarlyListeners.open(config, silentLogger, clock)
    t.after(() => early.close())
    return early
  }
  const dial = async (): Promise<Socket> => {
    const socket = connect(port, '127.0.0.1')
    t.after(() => void socket.destroy())
    await once(socket, 'connect')
    return socket
  }
  return { url, clock, open, dial }
}

test('a listener that is taken in time serves its held and its later connections, also after the hold', async (t) => {
  const { url, clock, open, dial } = await setUp(t, 'started')
  const early = await open()
  const held = (await dial()).end('held')
  const listener = early.take(url) ?? assert.fail('the port is not open')
  t.after(() => listener.close())
  listener.serve((socket) => socket.pipe(socket))
  clock.advance(connectionHoldMs)
  assert.deepEqual([await text(held), await text((await dial()).end('later'))], ['held', 'later'])
})

test('a member that does not serve in time closes its connections and its port', async (t) => {
  const { url, clock, open, dial } = await setUp(t, 'started')
  const early = await open()
  const held = await dial()
  const closed = new Promise((resolve) => held.on('error', resolve).on('close', resolve).resume())
  clock.advance(connectionHoldMs - 1)
  assert.ok(early.has(url))
  clock.advance(1)
  await closed
  await assert.rejects(dial(), { code: 'ECONNREFUSED' })
})

for (const [directory, changes, isOpen] of [
  ['new', {}, false],
  ['started', { initialRootPasswordFile: 'file' }, false],
  ['started', { initialRootPassword: 'secret' }, false],
  ['served', { initialRootPasswordFile: 'file' }, true],
  ['started', { socketReusePort: true }, true],
] as const) {
  test(`a ${directory} member with ${JSON.stringify(changes)} opens ${isOpen ? 'its' : 'no'} port early`, async (t) => {
    const { url, open } = await setUp(t, directory)
    assert.equal((await open(changes)).has(url), isOpen)
  })
}

test('a port on which another server listens is left alone, even if it could be shared', async (t) => {
  const { url, open } = await setUp(t, 'served')
  const other = createServer((socket) => socket.destroy()).listen({ host: url.host, port: url.port, reusePort: true })
  t.after(() => void other.close())
  await once(other, 'listening')
  for (const socketReusePort of [false, true]) assert.equal((await open({ socketReusePort })).has(url), false)
})
