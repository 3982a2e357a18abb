/** An operator's steps for restarting, adding and removing members. */
import assert from 'node:assert/strict'
import { methods } from '../../support/client.ts'
import type { ClusterMember } from '../../support/cluster.ts'
import type { Site } from './site.ts'

/** Waits until the member serves a linearizable read, for which it must have applied all committed entries. */
export async function waitUntilCaughtUp({ scope }: Site, member: ClusterMember): Promise<void> {
  await scope.until(`${member.name} catches up`, async () => {
    // A new connection avoids gRPC's reconnection backoff.
    using client = member.connect()
    return await client.call(methods.range, { key: 'none' }, { deadlineMs: 5_000 })
  })
}

/** Restarts one member after another with `program`, or with this checkout's build, and runs `check` after each. */
export async function rollOut(site: Site, program: string | undefined, check: () => Promise<void>): Promise<void> {
  for (const member of site.cluster.members) {
    const { code } = await member.stop()
    assert.ok(code === 0, `${member.name} exited with code ${code} after SIGTERM`)
    member.program = program
    await member.start()
    await waitUntilCaughtUp(site, member)
    await check()
  }
}

/** Starts a member that has no data with `--join`, and waits for its promotion. */
export async function join(site: Site, member: ClusterMember): Promise<void> {
  const peers = site.cluster.running.map(({ peerUrl }) => peerUrl)
  const kept = member.args.filter((arg) => !/^--(initial-cluster|join)=/.test(arg))
  member.args = [...kept, `--join=${peers.join()}`]
  const { lines } = await member.start([], site.scope.deadlineMs)
  await site.scope.until(`${member.name} is promoted`, () => lines.some(({ msg }) => msg === 'promoted to a voter'))
  await waitUntilCaughtUp(site, member)
}

/** Removes the member from the configuration. A running member must then exit by itself. */
export async function remove({ scope, admin }: Site, member: ClusterMember): Promise<void> {
  // A change that timed out may still have been applied, so each attempt lists the members first.
  const removed = scope.until(`${member.name} is removed`, async () => {
    const { members } = await admin.cluster.list()
    return members.every(({ id }) => id !== member.id) || admin.cluster.remove(member.id)
  })
  const [exit] = await Promise.all([member.process && member.ended(), removed])
  assert.ok(exit === undefined || exit.code === 0, `${member.name} exited with ${JSON.stringify(exit)} when removed`)
}
