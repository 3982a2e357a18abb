import { RequestError } from '../../../base/errors.ts'
import { StateMachine, type StateMachineOptions } from '../state/state-machine.ts'
import { rejectOlderServer } from './startup-error.ts'

/**
 * Opens a state machine without a member. No request waits for its entries, and its Raft configuration never changes.
 * @throws StartupError, also from `apply`, if the cluster's version is newer than `serverVersion`
 */
export async function openOfflineMachine(
  options: Omit<StateMachineOptions, 'hooks'>,
  serverVersion: string,
  onDiskFailure: (error: Error) => void,
): Promise<StateMachine> {
  const noop = (): undefined => undefined
  const checkVersion = (): void => rejectOlderServer(serverVersion, machine.membership)
  const machine: StateMachine = await StateMachine.open({
    ...options,
    hooks: {
      take: noop,
      applyConfChange: () => machine.confState,
      overQuota: () => false,
      onQuotaExceeded: () => new RequestError('QuotaExceeded'),
      onQuotaChanged: () => undefined,
      onCompacted: noop,
      onTerm: noop,
      onLeaseGranted: noop,
      onLeaseRevoked: noop,
      onConfChange: noop,
      onClusterVersion: checkVersion,
      onDowngrade: noop,
      onAuthApplied: noop,
      onUsersReplaced: noop,
      onReplicaState: noop,
      onCopied: noop,
      onDiskFailure,
      onCheckpointFailed: noop,
      onBackendCommit: noop,
      onApplied: noop,
    },
  })
  checkVersion()
  return machine
}
