/** Partitions a member whose peer connections use TLS. Its proxies cannot read the caller, so /proc identifies it. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import type { ClusterMember, TestCluster } from '../../support/cluster.ts'

/** Holds all peer traffic of `member` until `cluster.heal()`. Its clients still reach it. */
export function isolate(cluster: TestCluster, member: ClusterMember): void {
  const { pid } = member.running
  for (const other of cluster.members) {
    const isCaller = new Map<number, boolean>()
    other.proxy?.hold('both', (_head, port) => {
      if (other === member) return true
      if (!isCaller.has(port)) isCaller.set(port, ownsPort(pid, port))
      return isCaller.get(port) === true
    })
  }
}

function ownsPort(pid: number, port: number): boolean {
  const sockets = readFileSync('/proc/net/tcp', 'latin1')
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter(([, local = '']) => Number.parseInt(local.split(':')[1] ?? '', 16) === port)
    .map((fields) => `socket:[${fields[9]}]`)
  return readdirSync(`/proc/${pid}/fd`).some((descriptor) => {
    try {
      return sockets.includes(readlinkSync(`/proc/${pid}/fd/${descriptor}`))
    } catch {
      // The descriptor was closed meanwhile.
      return false
    }
  })
}
