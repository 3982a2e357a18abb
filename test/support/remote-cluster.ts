/** The follower's connection to a source cluster, for tests. */
import { GrpcNetwork } from '../../src/operations/follower/grpc-network.ts'
import { RemoteCluster } from '../../src/operations/follower/remote-cluster.ts'
import { realClock } from '../../src/platform/io/clock.ts'

export function openRemote(endpoints: readonly string[]): RemoteCluster {
  const network = new GrpcNetwork({ readOptions: () => ({ dialTimeoutMs: 15_000 }) })
  return new RemoteCluster({ endpoints, clusterId: () => 0n, network, clock: realClock })
}
