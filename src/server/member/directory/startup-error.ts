/** The errors with which a member must not start, and their exit codes. */

import { LogDiverged } from '../../../consensus/raft/divergence.ts'
import { LogRolledBack } from '../../../consensus/raft/follower.ts'
import { startupExitCodes } from '../../../rules/exit-codes.ts'
import { encodeVersion, supportedLevel } from '../../../state/cluster/protocol-level.ts'
import { isCompatibleWithCluster } from '../../../state/cluster/versions.ts'
import { isStateDamage } from '../../../storage/engine/damage.ts'
import { StorageError } from '../../../storage/engine/storage-error.ts'
import { WalCorruptError, WalFormatError } from '../../../storage/wal/errors.ts'
import { HistoryDiverged } from '../condition/markers.ts'
import { WrongDirectory } from '../identity/wrong-directory.ts'
import type { StateMachine } from '../state/state-machine.ts'

export class StartupError extends Error {
  override readonly name = 'StartupError'
  readonly exitCode: number

  constructor(reason: keyof typeof startupExitCodes, text: string) {
    super(text)
    this.exitCode = startupExitCodes[reason]
  }
}

/** The member has served before, and its data directory is empty. */
export class DataMissing extends StartupError {
  constructor(text: string) {
    super('dataLost', text)
  }
}

/** A directory of the running member is gone, and may only have been moved. */
export class DirectoryLost extends StartupError {
  readonly path: string
  /** False if only a log's directory is gone. */
  readonly includesState: boolean

  constructor(path: string, includesState: boolean) {
    super(
      'dataLost',
      `${path} was deleted or replaced while this member was running, so its writes are no longer stored. ` +
        'If the directory was moved, move it back. A copy, as after a move to another file system, may lack the last writes',
    )
    this.path = path
    this.includesState = includesState
  }
}

/** @throws StartupError if this server's version or protocol level is incompatible with the cluster's */
export function rejectOlderServer(
  server: string,
  { encodedVersion: cluster }: { readonly encodedVersion: string | undefined },
): void {
  if (cluster === undefined || isCompatibleWithCluster({ server: encodeVersion(server, supportedLevel), cluster }))
    return
  const text = `invalid downgrade; server version is lower than determined cluster version: server ${server}, cluster ${cluster}`
  throw new StartupError('incompatibleVersion', text)
}

/** For stored data. @throws StartupError if an earlier release dropped the table of applied proposals from the state */
export function rejectMissingProposalTable({ lacksProposalTable: lacksProposals, engine }: StateMachine): void {
  if (!lacksProposals) return
  const text =
    `an earlier release has rewritten the state in ${engine.directory} after the cluster was upgraded, and it may lack writes. ` +
    'Keep a copy of it. Remove this member and add it again with an empty data directory; if it is the only one, start it with --force-new-cluster'
  throw new StartupError('dataLost', text)
}

/** True if a member that stops with this error has to be replaced. */
export function isDataLost(error: unknown): boolean {
  if (error instanceof WalCorruptError) return !(error instanceof WalFormatError)
  return isStateDamage(error) || exitCodeForError(error) === startupExitCodes.dataLost
}

export function isUnknownFormat(error: unknown): boolean {
  return error instanceof StorageError ? error.failure === 'Unsupported' : error instanceof WalFormatError
}

export function exitCodeForError(error: unknown): number {
  if ([LogRolledBack, LogDiverged, HistoryDiverged, WrongDirectory].some((kind) => error instanceof kind))
    return startupExitCodes.dataLost
  return error instanceof StartupError ? error.exitCode : 1
}
