/**
 * Every TLS endpoint gives etcd's verdict on every certificate shape. The same checks run against a real etcd, where there is one.
 *
 * Listeners are probed with each shape as the client certificate. Dialers are pointed at one test server for each shape, which records
 * whether anything is sent after the handshake.
 */

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { type AddressInfo, connect as connectTcp, type Socket } from 'node:net'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { connect, createServer, type SecureContextOptions } from 'node:tls'
import { PeerClient } from '../../src/consensus/peer/peer-client.ts'
import { realClock } from '../../src/platform/io/clock.ts'
import { dialTlsOptions } from '../../src/platform/tls/connect.ts'
import { contextOptions } from '../../src/platform/tls/context.ts'
import { etcdMissing } from '../support/etcd-process.ts'
import { etcdctlProgram, etcdProgram } from '../support/etcd-programs.ts'
import { freePorts } from '../support/free-port.ts'
import { fullFormOnly, isFullForm } from '../support/full-form.ts'
import { ca, leaf, pairOf, toPem } from '../support/issue-certificate.ts'
import { builtProgram } from '../support/keelson-process.ts'
import { minimalEnv } from '../support/minimal-env.ts'
import { keelsonctlProgram } from '../support/run-keelsonctl.ts'
import { temporaryDirectory } from '../support/temporary-directory.ts'
import { shapes as allShapes, dnsNameShapes, type Role, type Shape } from './shapes.ts'

/** Only a failing test waits this long. */
const maxWaitMs = 120_000

const directory = await temporaryDirectory()
after(() => directory[Symbol.asyncDispose]())

function file(name: string, content: string): string {
  const path = join(directory.path, name)
  writeFileSync(path, content)
  return path
}

const ownCa = ca()
const own = pairOf([leaf(ownCa)])
const trustedPem = toPem([ownCa, ...[...allShapes, ...dnsNameShapes].flatMap(({ trusted }) => trusted)])
const trustFile = file('ca.pem', trustedPem)
const certFile = file('cert.pem', own.cert)
const keyFile = file('key.pem', own.key)
const tlsFlags = (prefix: '' | 'peer-'): string[] => [
  `--${prefix}cert-file=${certFile}`,
  `--${prefix}key-file=${keyFile}`,
  `--${prefix}trusted-ca-file=${trustFile}`,
]

/** An acceptable shape is loaded with Keelson's own settings, which shows that a member can present it. */
function presenting({ chain, acceptedAs }: Shape): SecureContextOptions {
  return { ...(acceptedAs.length > 0 ? contextOptions() : { ciphers: 'DEFAULT:@SECLEVEL=0' }), ...pairOf(chain) }
}

function assertVerdicts(table: readonly Shape[], role: Role, isAccepted: (shape: Shape) => boolean): void {
  const wrong = table.filter((shape) => isAccepted(shape) !== shape.acceptedAs.includes(role))
  assert.deepEqual(
    wrong.map((shape) => `${isAccepted(shape) ? 'accepted' : 'rejected'}: ${shape.name}`),
    [],
  )
}

function run([command = '', ...words]: readonly string[]) {
  const child = spawn(command, words, { env: minimalEnv, stdio: ['ignore', 'ignore', 'pipe'] })
  let log = ''
  child.stderr.on('data', (text) => {
    log = (log + text).slice(-4000)
  })
  const exited = once(child, 'close')
  return {
    async listensOn(port: number): Promise<void> {
      for (;;) {
        const socket = connectTcp(port, '127.0.0.1')
        const isOpen = await once(socket, 'connect').then(
          () => true,
          () => false,
        )
        socket.destroy()
        if (isOpen) return
        assert.equal(child.exitCode, null, log)
        await new Promise((resolve) => setTimeout(resolve, 50))
      }
    },
    async [Symbol.asyncDispose](): Promise<void> {
      child.kill('SIGKILL')
      await exited
    },
  }
}

/** True if the listener responds to a request. */
function responds(port: number, options: SecureContextOptions): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ ...options, host: '127.0.0.1', port, rejectUnauthorized: false })
    socket.write('GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n')
    socket.once('data', () => {
      resolve(true)
      socket.destroy()
    })
    socket.on('error', () => resolve(false)).on('close', () => resolve(false))
  })
}

async function checkListener(port: number, table: readonly Shape[], more: SecureContextOptions = {}): Promise<void> {
  const accepted = new Set<Shape>()
  for (const shape of table) if (await responds(port, { ...presenting(shape), ...more })) accepted.add(shape)
  assertVerdicts(table, 'client', (shape) => accepted.has(shape))
}

/** Starts one server for each shape, lets `dial` connect to their URLs, and checks which of them received data. */
async function checkDialer(table: readonly Shape[], dial: (urls: readonly string[]) => AsyncDisposable): Promise<void> {
  const accepted = new Set<Shape>()
  const sockets = new Set<Socket>()
  const servers = table.map((shape) => {
    const server = createServer({ ...presenting(shape), ALPNProtocols: ['http/1.1', 'h2'] }).listen(0, '127.0.0.1')
    // A dialer on a busy machine may time out and retry, so a closed connection only settles a shape that should be rejected.
    const settled = new Promise<unknown>((resolve) => {
      server.on('connection', (socket: Socket) => {
        sockets.add(socket)
        if (!shape.acceptedAs.includes('server')) socket.on('close', resolve)
      })
      server.on('secureConnection', (socket) => {
        socket.on('error', () => socket.destroy())
        socket.once('data', () => {
          resolve(accepted.add(shape))
          socket.destroy()
        })
      })
    })
    return { server, settled, host: shape.host ?? '127.0.0.1' }
  })
  try {
    await Promise.all(servers.map(({ server }) => once(server, 'listening')))
    await using _dialer = dial(
      servers.map(({ server, host }) => `https://${host}:${(server.address() as AddressInfo).port}`),
    )
    const unsettled = new Set(servers)
    const all = Promise.all(servers.map((each) => each.settled.then(() => unsettled.delete(each))))
    await Promise.race([all, once(AbortSignal.timeout(maxWaitMs), 'abort')])
    assertVerdicts(table, 'server', (shape) => accepted.has(shape))
    assert.equal(unsettled.size, 0, 'every server was dialed')
  } finally {
    for (const { server } of servers) server.close()
    for (const socket of sockets) socket.destroy()
  }
}

const products = [
  {
    name: 'Keelson',
    server: [process.execPath, builtProgram],
    ctl: [process.execPath, keelsonctlProgram],
    shapes: allShapes,
    skip: false,
  },
  {
    name: 'etcd',
    server: [etcdProgram()],
    ctl: [etcdctlProgram()],
    // etcd accepts this shape if it was built with Go 1.26, and rejects it if it was built with Go 1.27.
    shapes: allShapes.filter(({ name }) => name !== 'an IPv4-mapped address'),
    skip: etcdMissing() ?? fullFormOnly,
  },
]

for (const { name, server, ctl, shapes, skip } of products) {
  const member = (client: number, peer: number, more: readonly string[], otherPeers: readonly string[] = []) => {
    const [clientUrl, peerUrl] = [client, peer].map((port) => `https://127.0.0.1:${port}`)
    return run([
      ...server,
      '--name=m0',
      `--data-dir=${directory.path}/${name}-${client}`,
      `--listen-client-urls=${clientUrl}`,
      `--advertise-client-urls=${clientUrl}`,
      `--listen-peer-urls=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      `--initial-cluster=${[peerUrl, ...otherPeers].map((url, i) => `m${i}=${url}`).join()}`,
      ...tlsFlags(''),
      ...tlsFlags('peer-'),
      // That check would look up the names in the shapes.
      '--peer-skip-client-san-verification',
      ...more,
    ])
  }

  describe(name, { skip }, () => {
    test('listeners', async (t) => {
      const [client = 0, peer = 0, metrics = 0, proxy = 0] = await freePorts(4)
      await using started = member(client, peer, [`--listen-metrics-urls=https://127.0.0.1:${metrics}`])
      for (const port of [client, peer, metrics]) await started.listensOn(port)
      await t.test('client port', () => checkListener(client, shapes))
      await t.test('client port with TLS 1.2', { skip: fullFormOnly }, () =>
        checkListener(client, shapes, { maxVersion: 'TLSv1.2' }),
      )
      await t.test('peer port', () => checkListener(peer, shapes))
      await t.test('metrics port', () => {
        // This listener also matches the client's address against its names. The wildcards would have to be looked up.
        // The short form takes a sample, because the client and peer ports get every shape.
        const table = shapes
          .filter(({ name }, i) => isFullForm || i % 4 === 0 || name === 'another address')
          .filter(({ name }) => !/^a (bare|partial) wildcard$/.test(name))
        return checkListener(
          metrics,
          table.map((shape) => (shape.name === 'another address' ? { ...shape, acceptedAs: [] } : shape)),
        )
      })
      await t.test('gRPC proxy', { skip: fullFormOnly }, async () => {
        const flags = [
          `--listen-addr=127.0.0.1:${proxy}`,
          `--endpoints=https://127.0.0.1:${client}`,
          `--data-dir=${directory.path}/proxy`,
        ]
        await using proxying = run([...server, 'grpc-proxy', 'start', ...flags, ...tlsFlags('')])
        await proxying.listensOn(proxy)
        await checkListener(proxy, shapes)
      })
    })

    test('DNS names and wildcards', async () => {
      const [client = 0, peer = 0] = await freePorts(2)
      await using started = member(client, peer, ['--peer-cert-allowed-hostname=a.db.test'])
      await started.listensOn(client)
      await checkListener(peer, dnsNameShapes)
    })

    test('peer dialer', async () => {
      // A member dials all its peers at once, with a short time limit, which a busy machine cannot meet for all shapes together.
      const peersMax = 16
      // Each group needs a member. The short form takes one sample, because the controller's test dials every shape with the same client.
      const groups = Math.ceil(shapes.length / peersMax)
      for (let group = 0; group < (isFullForm ? groups : 1); group++) {
        const [client = 0, peer = 0] = await freePorts(2)
        await checkDialer(
          shapes.filter((_, i) => i % groups === group),
          (urls) => member(client, peer, [], urls),
        )
      }
    })

    test('command-line client', { skip: fullFormOnly }, () => {
      const flags = [`--cacert=${trustFile}`, `--dial-timeout=${maxWaitMs}ms`, `--command-timeout=${maxWaitMs}ms`]
      return checkDialer(shapes, (urls) => run([...ctl, 'endpoint', 'health', `--endpoints=${urls.join()}`, ...flags]))
    })
  })
}

test("the controller's peer client", async () => {
  const options = dialTlsOptions({ ca: trustedPem, ...own })
  const dial = (urls: readonly string[]): AsyncDisposable => {
    const client = new PeerClient({ clock: realClock, tls: { server: () => ({}), client: () => options } })
    const calls = Promise.allSettled(
      urls.map((url) => client.call(url, 'status', Buffer.alloc(0), { timeoutMs: maxWaitMs })),
    )
    return {
      async [Symbol.asyncDispose]() {
        client.close()
        await calls
      },
    }
  }
  // The client makes one attempt with a short handshake timeout. Concurrent handshakes in this process would exceed it.
  for (const shape of allShapes) await checkDialer([shape], dial)
})
