/**
 * Makes `--force-new-cluster` act once.
 *
 * The flag is often left in a unit file after a recovery. At the next restart of all members, no quorum is there to object,
 * and it would remove the members that were added since. A file therefore records that the previous start had the flag.
 *
 * The operator may also mean the flag: for a copy of the directory, or after a second loss of quorum. The member therefore
 * rejoins only in its own place, and exits if no quorum forms.
 */
import { join } from 'node:path'
import { isConfChange } from '../../../consensus/raft/entry.ts'
import type { Log } from '../../../consensus/raft/log.ts'
import { type Clock, sleep } from '../../../platform/io/clock.ts'
import { replaceFile } from '../../../platform/io/replace-file.ts'
import { memberNames } from '../data-files.ts'
import { StartupError } from '../directory/startup-error.ts'
import type { StartOptions } from '../start-options.ts'
import type { StateMachine } from '../state/state-machine.ts'
import type { StartConfig } from './prepare-start.ts'
import { type OwnUrls, usesRegisteredUrl } from './survey.ts'

interface RecordOptions extends Pick<StartOptions, 'files' | 'directory' | 'logger'> {
  readonly config: Pick<StartConfig, 'forceNewCluster'> & OwnUrls
}

/** Unlike a `StartupError`, it lets a service manager restart the member, because the peers may only be late. */
export class ForceAlreadyUsed extends Error {
  override readonly name = 'ForceAlreadyUsed'
}

const quorumWait = { minMs: 20_000, electionTimeouts: 10 }

const advice =
  'remove the flag. To force a new cluster again, stop all members, delete this file, and start with the flag'

/** Returns the setting that this start acts on. The controller's recovery is a new request each time. */
export async function resolveForceFlag(options: RecordOptions): Promise<StartConfig['forceNewCluster']> {
  const { files, directory, logger, config } = options
  const path = join(directory.member, memberNames.forceRecord)
  if ((await files.stat(path)) === undefined) return config.forceNewCluster
  if (config.forceNewCluster === true) {
    logger.warn('ignoring --force-new-cluster, because the previous start has used it', { path, advice })
    return false
  }
  await files.remove(path)
  await files.syncDirectory(directory.member)
  return config.forceNewCluster
}

/** Call it after the flag has taken effect, and before any member can be added. A first start uses the flag up too. */
export async function recordForceFlag({ files, directory, config }: RecordOptions): Promise<void> {
  const text = `--force-new-cluster removes no member while this file exists: ${advice}\n`
  if (config.forceNewCluster === true) await replaceFile(files, join(directory.member, memberNames.forceRecord), text)
}

/**
 * For a start that ignores the flag. Call it before the member dials its peers, which would accept it as their moved member.
 * @throws StartupError if the member has peers, and other peer URLs than they know
 */
export async function rejectForcedCopy(
  options: RecordOptions,
  { memberId, machine, raftLog }: { readonly memberId: bigint; readonly machine: StateMachine; readonly raftLog: Log },
): Promise<void> {
  const { config, logger } = options
  const { membership, appliedIndex } = machine
  const hasChange = raftLog.count(appliedIndex, raftLog.lastIndex, isConfChange) > 0
  const mayHavePeers = membership.members().length > 1 || hasChange
  const registered = membership.member(memberId)?.peerUrls ?? []
  if (!mayHavePeers || registered.length === 0 || (await usesRegisteredUrl(config, registered, logger))) return
  const problem = `its cluster knows it at ${registered.join()}, not at ${config.advertisePeerUrls.join()}`
  const advice = `To run this copy as a separate cluster, ${forceAgain(options)}. Only if this is the member itself, remove the flag`
  throw new StartupError('badFlags', `this member has already used --force-new-cluster, and ${problem}. ${advice}`)
}

/**
 * For a start that ignores the flag.
 * @throws ForceAlreadyUsed unless a quorum forms in time
 */
export async function requireQuorum(
  options: RecordOptions & { readonly clock: Clock; readonly config: { readonly electionTimeoutMs: number } },
  hasQuorum: () => boolean,
  signal: AbortSignal,
): Promise<void> {
  const { clock, config } = options
  const waitMs = Math.max(quorumWait.minMs, quorumWait.electionTimeouts * config.electionTimeoutMs)
  const untilMs = clock.monotonicMs() + waitMs
  while (!hasQuorum() && !signal.aborted) {
    if (clock.monotonicMs() >= untilMs) {
      throw new ForceAlreadyUsed(
        `this member has already used --force-new-cluster, and no quorum has formed within ${waitMs / 1000} seconds. ` +
          `If the other members will return, remove the flag. If they are lost for good, ${forceAgain(options)}`,
      )
    }
    await sleep(clock, config.electionTimeoutMs, signal)
  }
}

function forceAgain({ directory }: RecordOptions): string {
  return `delete ${join(directory.member, memberNames.forceRecord)}, and start with the flag again`
}
