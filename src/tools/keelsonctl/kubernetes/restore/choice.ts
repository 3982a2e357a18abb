/**
 * Decides whether `restore` starts a restore, or only follows the latest one.
 *
 * A confirmed command takes effect at most once. For example, a script runs `restore a.db --confirm=3f9a01c7`, loses its connection,
 * and runs it again. A second restore would discard what clients have written since the first.
 */
import type { NoticeReason } from '../../../../kubernetes/controller/model/actions.ts'
import type { RestoreRequest } from '../../../../kubernetes/controller/model/observed.ts'
import type { ControllerState } from './request.ts'

export interface LatestRestore {
  readonly request: RestoreRequest
  /** True once the restored cluster exists. */
  readonly isFinished: boolean
}

export type RestoreChoice =
  | { readonly action: 'start'; readonly supersedes: RestoreRequest | undefined }
  | ({ readonly action: 'follow' } & LatestRestore)

type State = Pick<ControllerState, 'record' | 'request' | 'status'>

const stuckReasons: readonly string[] = ['RestoreFailed', 'RestoreHeld', 'RestoreRequested'] satisfies NoticeReason[]

/** Returns the request that waits for the controller, or else the one that it committed last. */
export function findLatestRestore({ record, request }: State, nowMs: number): LatestRestore | undefined {
  if (request !== undefined && nowMs < request.expiresMs) return { request, isFinished: false }
  return record?.restore && { request: { ...record.restore, id: record.nonce }, isFinished: record.phase === 'cluster' }
}

/** @param command identifies the confirmation code and the backup. Undefined if the user has named no backup. */
export function chooseAction(state: State, command: string | undefined, nowMs: number): RestoreChoice {
  const latest = findLatestRestore(state, nowMs)
  if (latest === undefined) return { action: 'start', supersedes: undefined }
  const { request, isFinished } = latest
  // The remedy for a stuck restore is to run the command again.
  const isStuck = !isFinished && state.status?.conditions.some(({ reason }) => stuckReasons.includes(reason))
  if (command === undefined || (command === request.code && !isStuck)) return { action: 'follow', ...latest }
  return { action: 'start', supersedes: isFinished ? undefined : request }
}
