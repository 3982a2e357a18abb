import { hexId } from '../../../base/bytes.ts'
import type { Client } from '../../../client/index.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { singleArgument } from '../shared/arguments.ts'
import { command } from '../shared/command.ts'
import { resolveMember } from '../shared/member-argument.ts'

export const moveLeader = command({
  name: 'move-leader',
  usage: 'move-leader <name or ID>',
  summary: 'Makes another voter the leader',
  examples: ['move-leader db2', 'move-leader 8e9e05c52164694d'],
  description: 'Transfers leadership to another member. The leader must be among --endpoints.',
  async run({ session, args }) {
    const given = singleArgument(args, 'move-leader command needs 1 argument')
    const target = await resolveMember(session, given)
    const client = await session.client()
    const leader = await findLeader(client, await session.endpoints())
    await client.maintenance.moveLeader(target, { endpoint: leader.endpoint })
    // etcdctl prints the response, which is empty.
    await session.printResult({}, `Leadership transferred from ${hexId(leader.id)} to ${hexId(target)}\n`)
  },
})

/** Throws if none of the endpoints is the leader. */
async function findLeader(client: Client, endpoints: readonly string[]): Promise<{ endpoint: string; id: bigint }> {
  let failure: unknown
  for (const endpoint of endpoints) {
    try {
      const { header, leader } = await client.maintenance.status({ endpoint })
      if (header?.memberId === leader) return { endpoint, id: leader }
    } catch (error) {
      // An endpoint that is down is not the leader. Report its error only if no leader is found.
      failure = error
    }
  }
  if (failure !== undefined) throw failure
  throw badArguments(`no leader endpoint given at [${endpoints.join(' ')}]`)
}
