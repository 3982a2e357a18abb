import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect as connectPlain, type Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { after, before, describe, test } from 'node:test'
import { type ConnectionOptions, connect, createServer, type Server, type TLSSocket } from 'node:tls'
import { TestCa } from '../../../test/support/certificates.ts'
import { handshakeFailure, rejectedConnectionFields, rememberAddress } from './handshake-failure.ts'

describe('TLS handshake failure messages', () => {
  let authority: TestCa
  let server: Server
  before(async () => {
    authority = new TestCa('test authority')
    server = createServer({
      ...authority.issue({ cn: 'server', hosts: ['127.0.0.1', 'localhost'] }),
      ca: authority.cert,
      requestCert: true,
      rejectUnauthorized: true,
    })
    server.on('connection', rememberAddress)
    server.listen(0, '127.0.0.1')
    await once(server, 'listening')
  })
  after(() => {
    server.close()
  })

  const port = (): number => (server.address() as AddressInfo).port

  /** Dials the server and returns the log fields for the failed handshake. */
  async function failureOf(dial: () => Socket): Promise<Readonly<Record<string, string>>> {
    const failed = once(server, 'tlsClientError') as Promise<[Error, TLSSocket]>
    const socket = dial()
    socket.on('error', () => undefined) // the client's error is irrelevant here
    const [error, seen] = await failed
    socket.destroy()
    return rejectedConnectionFields(seen, handshakeFailure(error, seen))
  }
  const dialing = (options: ConnectionOptions) => (): Socket => connect({ port: port(), host: '127.0.0.1', ...options })

  test('a client that disconnects before sending anything is reported as EOF', async () => {
    const { error } = await failureOf(() => {
      const socket = connectPlain(port(), '127.0.0.1', () => socket.destroy())
      return socket
    })
    assert.equal(error, 'EOF')
  })

  test('a client that gives up before the server has responded is reported with that possible cause', async () => {
    const { error = '' } = await failureOf(() => {
      const socket = connectPlain(port(), '127.0.0.1').resume()
      const helloOnly = new Duplex({ read: () => {}, write: (hello: Buffer) => void socket.end(hello) })
      const client = connect({ socket: helloOnly })
      return socket.once('close', () => client.destroy())
    })
    assert.match(error, /the client timed out/)
  })

  test('a client that rejects the certificate without an alert is reported with that possible cause', async () => {
    const checkServerIdentity = (): Error => new Error('no')
    const dial = dialing({
      ca: authority.cert,
      ...authority.issue({ cn: 'client', hosts: ['127.0.0.1', 'localhost'] }),
      checkServerIdentity,
    })
    const { error, 'remote-addr': address } = await failureOf(dial)
    assert.match(error ?? '', /^remote error: tls: bad certificate/)
    assert.match(address ?? '', /^127\.0\.0\.1:\d+$/)
  })

  test("an alert is reported in Go's wording", () => {
    const socket = {} as TLSSocket
    const said = (reason: string): string => handshakeFailure(Object.assign(new Error('x'), { reason }), socket)
    assert.equal(said('sslv3 alert bad certificate'), 'remote error: tls: bad certificate')
    assert.equal(said('ssl/tls alert bad certificate'), 'remote error: tls: bad certificate')
    assert.equal(said('tlsv1 alert unknown ca'), 'remote error: tls: unknown certificate authority')
    assert.equal(said('tlsv13 alert certificate required'), 'remote error: tls: certificate required')
    assert.equal(said('no shared cipher'), 'tls: no shared cipher')
  })

  test('a missing client certificate is reported', async () => {
    const { error } = await failureOf(dialing({ ca: authority.cert, maxVersion: 'TLSv1.2', servername: '' }))
    assert.equal(error, "tls: client didn't provide a certificate")
  })

  test('the advice follows from the error, and a disconnect gets none', async () => {
    const plainHttp = await failureOf(() => connectPlain(port(), '127.0.0.1').end('GET / HTTP/1.1\r\n\r\n'))
    assert.equal(plainHttp['advice'], 'use https:// in the client')
    const adviceFor = (error: string) => rejectedConnectionFields({} as Socket, error)['advice']
    assert.equal(adviceFor('transport: certificate serial 2a revoked'), 'issue a new certificate')
    assert.match(adviceFor('remote error: tls: revoked certificate') ?? '', /^read the other side's log/)
    assert.match(adviceFor('tls: "10.0.0.1" does not match any of DNSNames []') ?? '', /NAT, set --peer-skip-client/)
    assert.equal(adviceFor('EOF'), undefined)
  })
})
