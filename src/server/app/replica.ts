/** Connects `src/server/replica` to the process: its flags, its network, and the first start with `--follow`. */

import { join } from 'node:path'
import type { ClientOptions } from '../../client/options.ts'
import type { Network } from '../../operations/follower/connection.ts'
import type { RemoteMember } from '../../operations/follower/remote-member.ts'
import { realClock } from '../../platform/io/clock.ts'
import { realEntropy } from '../../platform/io/entropy.ts'
import type { Files } from '../../platform/io/files.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { bootstrapMembers } from '../../state/cluster/membership.ts'
import { hasEverFollowed, hasSource } from '../../state/cluster/replica-state.ts'
import type { Config } from '../config/config.ts'
import { checkSingleInitialMember } from '../config/follow.ts'
import { memberDirectory, memberNames } from '../member/data-files.ts'
import type { Host, HostOptions } from '../member/host.ts'
import { rejectV2Keys } from '../member/start/v2-data.ts'
import { openSourceSnapshot } from '../replica/follow/source-snapshot.ts'
import { findExposure } from '../replica/lent-certificate.ts'
import { Replica, type ReplicaOptions } from '../replica/replica.ts'

export function replicaOptions(
  config: Config,
  parentLogger: Logger,
  callbacks: Pick<ReplicaOptions, 'interruptStreams' | 'onFatal'>,
): Pick<HostOptions, 'openReplica' | 'backup'> {
  const { follow } = config
  const hasAutoCompaction = config.autoCompaction.mode !== 'off'
  const logger = parentLogger.child('server/replica/replica.ts')
  const common = { clock: realClock, entropy: realEntropy, logger }
  const loadSourceSnapshot = async (endpoints: readonly string[]) => {
    const { managed, initialCluster, initialClusterToken, discovery } = config
    const problem = managed ? undefined : checkSingleInitialMember(initialCluster, discovery !== undefined)
    if (problem !== undefined) throw new Error(problem)
    const ownClusterId = managed ? 0n : bootstrapMembers(initialCluster, initialClusterToken).clusterId
    // Each interrupted first start leaves a downloaded snapshot behind, and these would fill the disk.
    await removeDownloads(realFiles, config)
    const createNetwork = (dialTimeoutMs: number): Network => lazyNetwork(config, logger, dialTimeoutMs)
    const checkSource = async (source: RemoteMember): Promise<void> => {
      await rejectExposure(source, endpoints, config)
      await checkV2Keys(source.endpoint, config, logger)
    }
    return openSourceSnapshot({ ...common, createNetwork, checkSource, endpoints, ownClusterId })
  }
  const network = lazyNetwork(config, logger)
  return {
    openReplica: (member) =>
      new Replica(member, {
        ...common,
        ...callbacks,
        network,
        follow,
        hasAutoCompaction,
        certificatePolicy: config.remoteAccess,
      }),
    backup: follow && (() => loadSourceSnapshot(follow)),
  }
}

/** Asks the source for its auth status only if that status matters. */
async function rejectExposure(source: RemoteMember, endpoints: readonly string[], config: Config): Promise<void> {
  const exposure = findExposure(config.remoteAccess, { endpoints, hasAuth: false })
  if (exposure !== undefined && !(await source.readAuthStatus()).enabled)
    throw new Error(`${exposure}. Nothing was changed`)
}

/** A source may serve only gRPC, so a failed request is no reason to stop. */
async function checkV2Keys(endpoint: string, config: Config, logger: Logger): Promise<void> {
  const { listV2Keys } = await import('../../operations/follower/v2-api.ts')
  const { readClientOptions } = await import('../replica/remote-access.ts')
  const keys = await listV2Keys(endpoint, readClientOptions(config.remoteAccess, logger).tls).catch(
    (error: unknown) => {
      logger.warn('cannot check the source for keys of the v2 API, which a replica does not copy', { endpoint, error })
      return []
    },
  )
  rejectV2Keys(keys, config, logger)
}

/** Deletes the snapshots that a crash left behind. Call it once the data directory is locked. */
export function removeDownloads(files: Files, config: Config): Promise<void> {
  return files.remove(downloadDirectory(config))
}

/** @throws Error if `--follow` is given for data that was never a replica */
export function checkFollowFlag(
  { member }: Host,
  { follow, dataDir, join: joinUrls, managed }: Config,
  logger: Logger,
): void {
  const { membership, appliedIndex } = member.machine
  // A member that has just joined has no state yet.
  if (follow === undefined || appliedIndex === 0) return
  if (!hasEverFollowed(membership.replica)) {
    // A member that joined could not know at its first start that the cluster is not a replica. It may be a voter by
    // now, so only warn: failing on every restart would cost the cluster its redundancy.
    if (joinUrls.length > 0 && !managed) {
      logger.warn('ignoring --follow, because the cluster that this member joined is not a replica')
      return
    }
    throw new Error(
      `--follow ${follow.join(',')} needs an empty data directory, but ${dataDir} belongs to a cluster that is not a replica: remove --follow, or choose another --data-dir`,
    )
  }
  if (!hasSource(membership.replica)) logger.info('ignoring --follow, because this cluster has been promoted')
}

/** Downloads go into the data directory, because a snapshot can be larger than a container's temporary directory. */
function downloadDirectory({ dataDir }: Config): string {
  return join(memberDirectory(dataDir), memberNames.downloads)
}

/** Loads the gRPC client on first use, because most clusters never connect to another cluster. */
function lazyNetwork(config: Config, log: Logger, dialTimeoutMs?: number): Network {
  let options: Omit<ClientOptions, 'endpoints'> | undefined
  const load = async (): Promise<Network> => {
    const { GrpcNetwork } = await import('../../operations/follower/grpc-network.ts')
    const { readClientOptions } = await import('../replica/remote-access.ts')
    const readOptions = () => (options ??= { ...readClientOptions(config.remoteAccess, log), dialTimeoutMs })
    return new GrpcNetwork({ readOptions, temporaryDirectory: downloadDirectory(config) })
  }
  return {
    connect: async (endpoint, responseBytesMax) => (await load()).connect(endpoint, responseBytesMax),
    readMetrics: async (endpoint) => (await load()).readMetrics(endpoint),
  }
}
