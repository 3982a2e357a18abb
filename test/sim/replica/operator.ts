/** The parts of a run, and the operator's steps that scenarios share. */
import { type ReplicaPhase, ReplicaPhaseName } from '../../../src/generated/keelson/replica.ts'
import type { MethodDefinition, RequestInitOf } from '../../../src/generated/runtime/service.ts'
import { within } from '../cluster/checks/recovery.ts'
import { CallFailed, Client, catchCallFailed } from '../cluster/clients/client.ts'
import type { World } from '../cluster/world.ts'
import type { Clients } from './clients.ts'
import type { Faults } from './faults.ts'
import { patienceMs, type Sites, stateOf } from './sites.ts'

export interface Scene {
  readonly sites: Sites
  readonly replica: World
  readonly clients: Clients
  readonly faults: Faults
}

/** Moves the source's readers to the replica, and waits for their last reads. */
export async function moveReaders({ replica, clients }: Scene): Promise<void> {
  clients.readsAt = undefined
  await replica.outside.sleep(100)
}

/** Returns the error message, or undefined on success. */
export async function runCommand<M extends MethodDefinition>(
  world: World,
  method: M,
  request: RequestInitOf<M>,
): Promise<string | undefined> {
  const client = new Client(world, 'operator')
  // Like a person, the operator tries another member if one does not respond.
  const result = await catchCallFailed(client.call(method, request, { deadlineMs: client.random.pick([1_500, 8_000]) }))
  const error = result instanceof CallFailed ? result.message : undefined
  world.runLog.note(`${method.name} at the cluster of ${world.machines[0]?.name}: ${error ?? 'succeeded'}`)
  world.runLog.count(`${method.name} ${error === undefined ? 'succeeded' : 'failed'}`)
  return error
}

export function repeatUntil(world: World, phase: ReplicaPhase, attempt: () => Promise<unknown>): Promise<void> {
  return within(world, patienceMs, `the cluster becomes ${ReplicaPhaseName[phase]}`, async () => {
    if (stateOf(world)?.phase !== phase) await attempt()
    return stateOf(world)?.phase === phase
  })
}
