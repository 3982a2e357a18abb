/** An API server with three member pods, for the plugin and the real kubectl, and the proxies that can stand in front of it. */
import { once } from 'node:events'
import { createServer as createHttpServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { createServer, type Server } from 'node:https'
import { type AddressInfo, connect, createServer as createTcpServer, type Server as TcpServer } from 'node:net'
import type { Duplex } from 'node:stream'
import type { TestContext } from 'node:test'
import { type WebSocket, WebSocketServer } from 'ws'
import * as x509 from '../issue-certificate.ts'

/** The cluster's CA is an intermediate. */
const rootCa = x509.ca()
const clusterCa = x509.ca(rootCa)
/** For a client that needs the whole chain. */
export const rootCaPem = x509.toPem([rootCa, clusterCa])
export const clusterCaPem = x509.toPem([clusterCa])
/** No resolver knows this name (RFC 6761), so only a proxy leads there. */
export const privateHost = 'api.invalid'
export const issueCertificate = (): { cert: string; key: string } =>
  x509.pairOf([x509.leaf(clusterCa, { extensions: [x509.altNames(x509.loopback, x509.dns(privateHost))] })])

const pods = [0, 1, 2].map((ordinal) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: `keelson-${ordinal}`, namespace: 'shop' },
  spec: { subdomain: 'peers', containers: [{ name: 'keelson', args: ['--data-dir=/data'] }] },
  status: {
    phase: 'Running',
    conditions: [{ type: 'Ready', status: 'True' }],
    containerStatuses: [{ name: 'keelson', state: { running: {} } }],
  },
}))
const podsPath = '/api/v1/namespaces/shop/pods'
const objects: Readonly<Record<string, object>> = {
  '/api': { kind: 'APIVersions', versions: ['v1'] },
  '/apis': { kind: 'APIGroupList', groups: [] },
  '/api/v1': {
    kind: 'APIResourceList',
    groupVersion: 'v1',
    resources: [{ name: 'pods', kind: 'Pod', namespaced: true, verbs: ['get'] }],
  },
  [podsPath]: { kind: 'PodList', items: pods },
  ...Object.fromEntries(pods.map((pod) => [`${podsPath}/${pod.metadata.name}`, pod])),
}

export class FakeApiServer {
  readonly server: Server = createServer({ ...issueCertificate(), requestCert: true, rejectUnauthorized: false })
  /** Includes the upgrades. */
  readonly requests: IncomingMessage[] = []
  /** The path at which a gateway serves the cluster. */
  prefix = ''
  admits = ({ headers }: IncomingMessage): boolean => headers.authorization === 'Bearer sesame'
  /** Returns true if it responds instead of the server. */
  intercept: (request: IncomingMessage, response: ServerResponse) => boolean = () => false
  /** What any command in a pod prints. */
  execOutput = ''
  port = 0

  /** @param memberPort on loopback; every forwarded port leads there */
  static async start(t: TestContext, memberPort: number): Promise<FakeApiServer> {
    const api = new FakeApiServer()
    const sockets = new WebSocketServer({ noServer: true })
    api.server.on('request', (request: IncomingMessage, response: ServerResponse) => {
      api.requests.push(request)
      if (api.intercept(request, response)) return
      const object = objects[api.#pathOf(request)]
      const code = !api.admits(request) ? 401 : object === undefined ? 404 : 200
      const body = code === 200 ? object : { kind: 'Status', status: 'Failure', code, message: `status ${code}` }
      response
        .writeHead(code, { 'content-type': 'application/json' })
        .end(JSON.stringify({ apiVersion: 'v1', ...body }))
    })
    api.server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
      api.requests.push(request)
      const path = api.#pathOf(request)
      if (!api.admits(request) || !path.startsWith(podsPath)) socket.end('HTTP/1.1 401 Unauthorized\r\n\r\n')
      else
        sockets.handleUpgrade(request, socket, head, (ws) => {
          ws.on('error', () => ws.terminate())
          if (path.endsWith('/exec')) exec(ws, api.execOutput)
          else forward(ws, memberPort)
        })
    })
    api.port = await listen(t, api.server)
    return api
  }

  #pathOf({ url = '' }: IncomingMessage): string {
    return url.startsWith(this.prefix) ? url.slice(this.prefix.length).replace(/\?.*/, '') : ''
  }
}

function exec(ws: WebSocket, output: string): void {
  ws.send(Buffer.from(`\x01${output}`))
  ws.send(Buffer.from('\x03{"status":"Success"}'))
  ws.close(1000)
}

function forward(ws: WebSocket, port: number): void {
  const member = connect(port, '127.0.0.1')
  for (const channel of [0, 1]) ws.send(Buffer.of(channel, 0x4b, 0x09))
  member.on('data', (chunk: Buffer) => ws.send(Buffer.concat([Buffer.of(0), chunk])))
  member.on('error', () => ws.terminate()).on('close', () => ws.close())
  ws.on('message', (message: Buffer) => member.write(message.subarray(1))).on('close', () => member.destroy())
}

/** The login that the proxies require, as it is written in a URL. */
export const proxyLogin = 'me:p%40ss'

/** Returns the port of a proxy that leads every tunnel to `port` on loopback. */
export function startProxy(t: TestContext, scheme: 'http' | 'https' | 'socks5', port: number): Promise<number> {
  const join = (client: Duplex): void => {
    const target = connect(port, '127.0.0.1').on('error', () => client.destroy())
    client.on('close', () => target.destroy())
    client.pipe(target).pipe(client)
  }
  const onConnect = ({ headers }: IncomingMessage, client: Duplex): void => {
    if (headers['proxy-authorization'] !== `Basic ${btoa('me:p@ss')}`)
      return void client.end('HTTP/1.1 407 Log in\r\n\r\n')
    client.write('HTTP/1.1 200 OK\r\n\r\n')
    join(client)
  }
  const onSocks = (client: Duplex): void => {
    client.once('data', () => {
      client.once('data', (login: Buffer) => {
        if (String(login) !== '\x01\x02me\x04p@ss') return void client.end(Buffer.of(1, 1))
        client.once('data', () => client.write(Buffer.of(5, 0, 0, 1, 0, 0, 0, 0, 0, 0), () => join(client)))
        client.write(Buffer.of(1, 0))
      })
      client.write(Buffer.of(5, 2))
    })
  }
  if (scheme === 'socks5') return listen(t, createTcpServer(onSocks))
  return listen(t, (scheme === 'http' ? createHttpServer() : createServer(issueCertificate())).on('connect', onConnect))
}

async function listen(t: TestContext, server: TcpServer): Promise<number> {
  const sockets = new Set<Duplex>()
  // A client that exits resets its connections.
  for (const event of ['connection', 'secureConnection'])
    server.on(event, (socket: Duplex) => sockets.add(socket.on('error', () => socket.destroy())))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => {
    server.close()
    for (const socket of sockets) socket.destroy()
  })
  return (server.address() as AddressInfo).port
}
