/** Recognizes an endpoint that is a member's peer port, which serves no clients. */
import { request } from '../platform/io/node-http.ts'

const defaultPeerPort = 2380
const probeTimeoutMs = 1_000

/**
 * A peer port with TLS may answer only other members, so it is recognized by its default number.
 * @param target a gRPC channel's target, such as `dns:10.0.0.1:2380`
 */
export async function isPeerPort(target: string, secure: boolean): Promise<boolean> {
  const [, address, port] = /([^:/[\]]+|\[[^\]]+\]):(\d+)$/.exec(target) ?? []
  if (address === undefined || target.startsWith('unix')) return false
  if (secure) return Number(port) === defaultPeerPort
  return new Promise((resolve) => {
    const options = { agent: false, signal: AbortSignal.timeout(probeTimeoutMs) }
    const probe = request(`http://${address}:${port}/members`, options, ({ headers }) => {
      resolve(headers['x-etcd-cluster-id'] !== undefined)
      probe.destroy()
    })
    probe.on('error', () => resolve(false)).end()
  })
}
