import { canonicalUrl } from '../../platform/io/canonical-url.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import type { Config } from '../config/config.ts'
import { formatInitialCluster, type InitialMember } from '../config/initial-cluster.ts'

/**
 * Warns if `--initial-cluster` differs from the members in the data directory. The flag applies only to the first start,
 * so an operator who edits it to add a member, or who reuses an old directory, would otherwise see no effect and no reason.
 */
export function warnOfOtherMembers(
  config: Pick<Config, 'initialCluster' | 'hasInitialClusterFlag' | 'managed' | 'dataDir'>,
  members: readonly InitialMember[],
  logger: Pick<Logger, 'warn'>,
): void {
  const { initialCluster, hasInitialClusterFlag, managed, dataDir } = config
  if (!hasInitialClusterFlag || managed) return
  const isInData = (listed: InitialMember): boolean => members.some((member) => isSameMember(listed, member))
  if (initialCluster.length === members.length && initialCluster.every(isInData)) return
  logger.warn('ignoring --initial-cluster, which names other members than the data directory does', {
    'initial-cluster': formatInitialCluster(initialCluster),
    members: formatInitialCluster(members),
    'data-dir': dataDir,
    advice:
      "if the members have moved, keep their data and run 'keelsonctl member update' once they have connected; " +
      "otherwise change the members with 'keelsonctl member', or use an empty data directory for a new cluster; " +
      'if the members were changed on purpose, update or remove the flag',
  })
}

/** A member that has never started has no name in the data. */
function isSameMember(listed: InitialMember, stored: InitialMember): boolean {
  const urlsOf = ({ peerUrls }: InitialMember): string => peerUrls.map(canonicalUrl).sort().join()
  return (stored.name === '' || stored.name === listed.name) && urlsOf(stored) === urlsOf(listed)
}
