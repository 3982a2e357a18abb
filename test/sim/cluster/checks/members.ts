/** Invariants that must hold for the members at all times. */

import { CallFailed, type Client, catchCallFailed, maintenance } from '../clients/client.ts'
import type { Machine } from '../machine.ts'
import type { World } from '../world.ts'
import { inspectQueues } from './queues.ts'

export function inspectMembers(world: World): void {
  for (const machine of world.machines) {
    const { member, name } = machine
    if (member === undefined) continue
    inspectQueues(world, machine)
    for (const id of member.consensus.fullStatus().progress.keys()) {
      if (member.machine.membership.isRemoved(id))
        world.runLog.fail('a removed member has no say', `${name} still counts ${id.toString(16)}`)
    }
  }
}

/**
 * Compares hashes between members with the same compact revision.
 * @returns true if all members could be compared
 */
export async function compareHashes(client: Client, machines: readonly Machine[]): Promise<boolean> {
  const { revision, runLog } = client.world
  const first = new Map<number, { readonly name: string; readonly hash: number }>()
  const answered = machines.map(async (at) => {
    const answer = await catchCallFailed(client.call(maintenance.hashKv, { revision }, { at }))
    if (answer instanceof CallFailed) return false
    const other = first.get(answer.compactRevision) ?? { name: at.name, hash: answer.hash }
    first.set(answer.compactRevision, other)
    if (other.hash !== answer.hash)
      runLog.fail('members agree', `${other.name} and ${at.name} differ at revision ${revision}`)
    return true
  })
  return (await Promise.all(answered)).every(Boolean) && first.size === 1
}
