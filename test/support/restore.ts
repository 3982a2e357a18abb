import type { ClusterMember, TestCluster } from './cluster.ts'

/** The flags of `snapshot restore` that match the member's startup flags. */
export function restoreFlags(cluster: TestCluster, member: ClusterMember): string[] {
  return [
    `--name=${member.name}`,
    `--data-dir=${member.dataDir}`,
    `--initial-cluster=${cluster.members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',')}`,
    `--initial-advertise-peer-urls=${member.peerUrl}`,
    '--initial-cluster-token=after-the-fire',
  ]
}
