import type { RemoteCluster } from '../../operations/follower/remote-cluster.ts'
import type { Entropy } from '../../platform/io/entropy.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import type { LocalCluster } from './local-cluster.ts'
import type { Progress } from './progress.ts'

/** The dependencies that the leader's tasks for one remote cluster share. */
export interface LeaderContext {
  readonly local: LocalCluster
  readonly remote: RemoteCluster
  readonly progress: Progress
  readonly logger: Logger
  readonly entropy: Entropy
  /** Reports that the task works again after a failure. */
  readonly onHealthy: () => void
}
