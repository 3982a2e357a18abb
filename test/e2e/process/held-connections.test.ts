/** A restarting member holds its clients' connections. `src/server/app/early-listeners.test.ts` has the rules. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, type NetConnectOpts } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { connect as connectTls } from 'node:tls'
import { connectionHoldMs } from '../../../src/server/app/early-listeners.ts'
import { TestCa, writePair } from '../../support/certificates.ts'
import { TestClient } from '../../support/client.ts'
import { freePorts } from '../../support/free-port.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess, type StartOptions } from '../../support/keelson-process.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

/** Starts a member that pauses before it opens its peer port, until `tell`. Its hold never expires, however slow the machine is. */
async function spawnPaused(options: StartOptions, peerPort: number): Promise<KeelsonProcess> {
  const pause = `import { Server } from 'node:net'
    const { setTimeout } = globalThis
    globalThis.setTimeout = (run, ms, ...args) => setTimeout(run, ms === ${connectionHoldMs} ? 2 ** 30 : ms, ...args)
    const { listen } = Server.prototype
    Server.prototype.listen = function (...args) {
      if ((args[0].port ?? args[0]) !== ${peerPort}) return listen.apply(this, args)
      Server.prototype.listen = listen
      process.once('message', () => listen.apply(this, args).once('listening', () => process.send({})))
      console.log('paused')
      return this
    }`
  const server = KeelsonProcess.spawn({
    ...options,
    told: true,
    args: [...(options.args ?? []), `--listen-peer-urls=http://127.0.0.1:${peerPort}`],
    nodeArgs: [`--import=data:text/javascript,${encodeURIComponent(pause)}`],
  })
  await server.killOnFailure(server.waitForLine(({ msg }) => msg === 'paused'))
  return server
}

test('a restarted member serves the connections that it accepted while it started, on every kind of address', async (t) => {
  const directory = testDirectory(t)
  const [shared = 0, named = 0, peerPort = 0] = await freePorts(3)
  const authority = new TestCa('authority')
  const pair = await writePair(directory, 'server', authority.issue({ cn: 'server', hosts: ['localhost'] }))
  const [plainPath, securePath] = [join(directory, 'plain'), join(directory, 'secure')]
  const addresses: Record<string, NetConnectOpts> = {
    [`http://127.0.0.1:${shared}`]: { host: '127.0.0.1', port: shared },
    [`https://127.0.0.1:${shared}`]: { host: '127.0.0.1', port: shared },
    [`http://localhost:${named}`]: { host: 'localhost', port: named },
    [`unix://${plainPath}`]: { path: plainPath },
    [`unixs://${securePath}`]: { path: securePath },
  }
  const args = [`--listen-client-urls=${Object.keys(addresses)}`, `--cert-file=${pair.cert}`, `--key-file=${pair.key}`]
  const options = { dataDir: join(directory, 'data'), port: shared, args }
  await using first = await KeelsonProcess.start(options)
  await first.kill()

  await using server = await spawnPaused(options, peerPort)
  const responses: Promise<string>[] = []
  for (const [url, address] of Object.entries(addresses)) {
    const socket = connect(address)
    await once(socket, 'connect')
    const stream = /^\w+s:/.test(url) ? connectTls({ socket, ca: authority.cert, servername: 'localhost' }) : socket
    stream.write('GET /readyz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n')
    responses.push(text(stream))
  }
  using client = new TestClient(`127.0.0.1:${shared}`)
  const [, , ...texts] = await Promise.all([server.tell({}), client.put('key', 'value'), ...responses])
  for (const response of texts) assert.match(response, /^HTTP\/1\.1 200 /)
  assert.deepEqual(await server.stop(), { code: 0, signal: null })
})

test('a member that still waits for its initial password keeps its port closed when it restarts', {
  skip: fullFormOnly,
}, async (t) => {
  const directory = testDirectory(t)
  const [port = 0, peerPort = 0] = await freePorts(2)
  const options = { dataDir: join(directory, 'data'), port, args: [`--initial-root-password-file=${directory}/none`] }
  await using first = KeelsonProcess.spawn(options)
  await first.waitForLine(({ msg }) => msg === 'serving no clients until authentication is enabled')
  await first.stop()
  await using _ = await spawnPaused(options, peerPort)
  await assert.rejects(once(connect(port, '127.0.0.1'), 'connect'), { code: 'ECONNREFUSED' })
})
