/**
 * Loads a new replica's initial state from a snapshot of the source. Only a snapshot has the key history and
 * the password hashes.
 */

import { backOffMs } from '../../../base/back-off.ts'
import { hexId } from '../../../base/bytes.ts'
import { formatByteSize } from '../../../base/format-size.ts'
import { codeOf } from '../../../client/errors.ts'
import { ReplicaPhase, ReplicaState } from '../../../generated/keelson/replica.ts'
import type { Network } from '../../../operations/follower/connection.ts'
import { isAccessDenied } from '../../../operations/follower/errors.ts'
import { retryWhileSlow } from '../../../operations/follower/first-contact.ts'
import { RemoteCluster } from '../../../operations/follower/remote-cluster.ts'
import type { RemoteMember } from '../../../operations/follower/remote-member.ts'
import { messageBytesMax } from '../../../operations/follower/revision-stream.ts'
import type { Clock } from '../../../platform/io/clock.ts'
import type { Entropy } from '../../../platform/io/entropy.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { Code } from '../../../rules/errors.ts'
import type { BackupState } from '../../../state/etcd-database/open-snapshot.ts'
import { spaceOf } from '../../../storage/engine/keyspace.ts'
import { checkEndpoints } from '../check-remote.ts'
import { explainRemoteError } from '../errors.ts'
import { newFenceId } from './fence.ts'

export interface SourceSnapshotOptions {
  readonly endpoints: readonly string[]
  /** The ID that the new cluster will have, or 0n if it is random. */
  readonly ownClusterId: bigint
  readonly createNetwork: (dialTimeoutMs: number) => Network
  /** Called before the download. Throws to reject the source. */
  readonly checkSource?: (source: RemoteMember) => Promise<void>
  readonly clock: Clock
  readonly entropy: Entropy
  readonly logger: Logger
}

const progressIntervalMs = 2_000
/** The timeout doubles with each attempt. The first is short, because even a refused connection takes that long to fail. */
const dialTimeoutMs = { first: 2_000, max: 16_000 }

/** @throws Error that names the source, the problem and the remedy */
export async function openSourceSnapshot(options: SourceSnapshotOptions): Promise<BackupState> {
  try {
    return await downloadSourceSnapshot(options)
  } catch (cause) {
    const problem =
      codeOf(cause) === Code.Unimplemented
        ? 'it does not serve snapshots: copy its keys with keelsonctl make-mirror instead'
        : explainRemoteError(cause)
    throw new Error(`cannot follow ${options.endpoints.join(',')}: ${problem}`, { cause })
  }
}

/** Checks the endpoints, and opens a connection that the caller disposes of. */
async function connectToSource(options: SourceSnapshotOptions, failures: number): Promise<RemoteMember> {
  const { endpoints, ownClusterId, createNetwork, clock, logger } = options
  const network = createNetwork(backOffMs(failures, dialTimeoutMs.first, dialTimeoutMs.max))
  using remote = new RemoteCluster({ endpoints, clusterId: () => 0n, explain: explainRemoteError, network, clock })
  const errors = await checkEndpoints(remote, ownClusterId, logger)
  const texts = errors.map(explainRemoteError)
  if (errors.length === endpoints.length) {
    // One member that rejects the user is enough to show that waiting for the others cannot help.
    const denial = errors.find((error) => error instanceof Error && isAccessDenied(error.cause))
    throw new AggregateError(denial === undefined ? errors : [denial], texts.join('; '))
  }
  for (const error of texts) logger.warn('an endpoint of the source is unavailable', { error })
  return await remote.openDedicated(messageBytesMax)
}

async function downloadSourceSnapshot(options: SourceSnapshotOptions): Promise<BackupState> {
  const { endpoints, clock, entropy, logger } = options
  using source = await retryWhileSlow((failures) => connectToSource(options, failures), {
    clock,
    onRetry: (error) => logger.warn('cannot reach the source; retrying', { error: explainRemoteError(error) }),
  })
  await options.checkSource?.(source)
  logger.info("downloading the source's snapshot", {
    endpoint: source.endpoint,
    'source-cluster-id': hexId(source.clusterId),
  })
  const logProgress = createProgressLogger(options)
  const contactTimeMs = clock.wallMs()
  let totalBytes = 0
  const snapshot = await source.connection.readSnapshot({
    onProgress: (bytes, total) => {
      totalBytes = total
      logProgress("downloading the source's snapshot", bytes, total)
    },
  })
  const replica = ReplicaState.create({
    version: 1,
    phase: ReplicaPhase.FOLLOWING,
    endpoints,
    remoteClusterId: source.clusterId,
    fenceId: newFenceId(entropy),
    fromFlag: true,
    contactTimeMs,
  })
  return {
    replica,
    revision: () => snapshot.revision(),
    provenance: () => snapshot.provenance(),
    async *scan(range) {
      let bytes = 0
      for await (const rows of snapshot.scan(range)) {
        bytes += rows.reduce((sum, { key, value }) => sum + key.length + value.length, 0)
        // The file's size includes its free pages, so the import finishes below 100%.
        logProgress("importing the source's snapshot", bytes, totalBytes)
        // The source's alarms concern its own members.
        yield rows.filter(({ key }) => spaceOf(key) !== 'alarms')
      }
    },
    [Symbol.asyncDispose]: () => snapshot[Symbol.asyncDispose](),
  }
}

function createProgressLogger({
  clock,
  logger,
}: SourceSnapshotOptions): (message: string, bytes: number, total: number) => void {
  let lastMs = clock.monotonicMs()
  return (message, bytes, total) => {
    if (clock.monotonicMs() - lastMs < progressIntervalMs) return
    lastMs = clock.monotonicMs()
    const percent = Math.min(100, Math.floor((100 * bytes) / total))
    logger.info(message, { done: formatByteSize(bytes), total: formatByteSize(total), percent })
  }
}
