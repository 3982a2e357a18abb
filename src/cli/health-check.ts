/**
 * The image's health check. Docker enforces the timeout.
 *
 * The check runs every few seconds, so it loads as little code as possible: no HTTP client, no console, and no `import` of a
 * built-in module, which would evaluate all of that module's lazy exports.
 */
import { healthPath, healthSocketAddress } from '../platform/process/health-address.ts'

function report(response: string): never {
  const [head = '', body = 'the server closed the connection'] = response.split('\r\n\r\n')
  process.getBuiltinModule('node:fs').writeSync(1, `${body.trim()}\n`)
  process.exit(head.startsWith('HTTP/1.1 200 ') ? 0 : 1)
}

/** For a container whose program does not serve the socket. `ETCDCTL_ENDPOINTS` and related variables apply. */
function checkEndpoint(): never {
  const { spawnSync } = process.getBuiltinModule('node:child_process')
  const { status, error } = spawnSync('keelsonctl', ['endpoint', 'health'], { stdio: 'inherit' })
  if (error !== undefined) throw error
  process.exit(status === 0 ? 0 : 1)
}

const chunks: Buffer[] = []
const socket = process.getBuiltinModule('node:net').connect(healthSocketAddress())
socket.on('data', (chunk: Buffer) => chunks.push(chunk))
socket.on('end', () => report(Buffer.concat(chunks).toString()))
socket.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'ECONNREFUSED') throw error
  checkEndpoint()
})
socket.write(`GET ${healthPath} HTTP/1.0\r\n\r\n`)
