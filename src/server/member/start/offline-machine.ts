import { rejectOlderServer } from '../directory/startup-error.ts'
import { StateMachine, type StateMachineOptions } from '../state/state-machine.ts'

/**
 * Opens a state machine without a member. No request waits for its entries, and its Raft configuration never changes.
 * @throws StartupError, also from `apply`, if the cluster's version is newer than `serverVersion`
 */
export async function openOfflineMachine(
  options: Omit<StateMachineOptions, 'emit'>,
  serverVersion: string,
  onDiskFailure: (error: Error) => void,
): Promise<StateMachine> {
  const checkVersion = (): void => rejectOlderServer(serverVersion, machine.membership)
  const machine: StateMachine = await StateMachine.open({
    ...options,
    emit: (event) => {
      if (event.type === 'clusterVersionSet') checkVersion()
      else if (event.type === 'storageFailed') onDiskFailure(event.error)
    },
  })
  checkVersion()
  return machine
}
