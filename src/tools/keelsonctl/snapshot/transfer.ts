/** The sources of `snapshot save`: a member, or a data directory. */
import { errorMessage, toError } from '../../../base/error-message.ts'
import { DialError, isTransient, SnapshotDamaged } from '../../../client/errors.ts'
import { snapshotFileChunks } from '../../../operations/backup/snapshot-store.ts'
import { type SnapshotSource, StepFailure } from '../../../operations/retention/save-snapshot.ts'
import { showProgress } from '../../../platform/command-line/progress.ts'
import { hasReason } from '../../../rules/errors.ts'
import type { Session } from '../shared/session.ts'
import { chooseMember, readStatus, type SnapshotMember } from './member.ts'
import { type DirectoryFlags, snapshotDirectory } from './source.ts'

export interface OpenSource extends SnapshotSource, Disposable {
  /** The server's version. Empty for a directory, and before the first transfer. */
  readonly version: string
  /** Says why the snapshot of a standby may lack its source's writes. */
  readonly lostSource: string | undefined
}

export interface TransferOptions {
  /** Where the snapshot goes. */
  readonly name: string
  /** True if the name is a pipe or a device, whose reader keeps the bytes of a failed transfer. */
  readonly isStream: boolean
  readonly timeoutMs: number | undefined
  readonly signal: AbortSignal
}

export function openDirectorySource(session: Session, path: string, flags: DirectoryFlags): OpenSource {
  return {
    doubt: undefined,
    lostSource: undefined,
    version: '',
    transfer: (write) => snapshotDirectory(path, flags, session, write),
    describe: () => Promise.reject(new Error('TMPDIR has no room for the new snapshot')),
    [Symbol.dispose]: () => {},
  }
}

/** @throws StepFailure if no member can be used */
export async function openMemberSource(session: Session, options: TransferOptions): Promise<OpenSource> {
  const { name, isStream, timeoutMs, signal } = options
  const outcome = isStream ? 'The output is incomplete' : 'No file was kept'
  // An error in the connection flags keeps its own exit code.
  await session.clientOptions()
  const endpoints = await session.endpoints()
  const member = await chooseMember(session, signal).catch((cause: unknown) => {
    throw new StepFailure(
      `save ${name}`,
      explainFailure(cause, { endpoint: endpoints.join(), doubt: undefined }, outcome),
    )
  })
  let version = ''
  return {
    doubt: member.doubt,
    lostSource: member.lostSource,
    get version() {
      return version
    },
    async transfer(write) {
      const snapshot = member.client.maintenance.snapshot({ timeoutMs, signal, token: member.token })
      using progress = showProgress({ label: `saving ${name}` })
      const written = await write(explainTransferFailure(snapshotFileChunks(snapshot, progress), member, outcome))
      version = snapshot.version
      return written
    },
    // The member's status has no member IDs, and precedes the snapshot, whose revision can only be higher.
    async describe() {
      const { header, raftAppliedIndex, origin } = await readStatus(member, session, signal)
      return { revision: header?.revision ?? 0, appliedIndex: raftAppliedIndex, origin, memberIds: [] }
    },
    [Symbol.dispose]: () => member[Symbol.dispose](),
  }
}

/** A store discards a write whose chunks fail. */
async function* explainTransferFailure(
  chunks: AsyncIterable<Buffer>,
  member: SnapshotMember,
  outcome: string,
): AsyncGenerator<Buffer> {
  try {
    yield* chunks
  } catch (cause) {
    throw explainFailure(cause, member, outcome)
  }
}

/** Adds the outcome and a remedy to a failure that another attempt may avoid. */
function explainFailure(
  cause: unknown,
  { endpoint, doubt, token }: Pick<SnapshotMember, 'endpoint' | 'doubt' | 'token'>,
  outcome: string,
): unknown {
  if (!(isTransient(cause) || cause instanceof SnapshotDamaged)) return cause
  const isTooSlow = hasReason(cause, 'DeadlineExceeded') && !(toError(cause).cause instanceof DialError)
  const remedy = isTooSlow
    ? 'Run the command again with a longer --command-timeout'
    : 'Check the member and run the command again, or select another member with --endpoints'
  const rescue =
    doubt === undefined || token !== undefined
      ? ''
      : ". The member may have no quorum, which a login needs: then run 'keelsonctl snapshot save --data-dir DIR FILE' on its machine"
  const message = `the transfer from ${endpoint} failed: ${errorMessage(cause)}. ${outcome}. ${remedy}${rescue}`
  return new Error(message, { cause })
}
