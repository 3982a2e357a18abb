/** Key readers and writers: the chaos test workloads, plus one that deletes ranges and reads old revisions. */
import { Lists } from '../../../support/workloads/lists.ts'
import type { Workload, WorkloadCall } from '../../../support/workloads/load.ts'
import { Registers } from '../../../support/workloads/registers.ts'
import type { World } from '../world.ts'
import { allKeys, Client, kv } from './client.ts'

const clients = 4

export async function useKeys(world: World): Promise<void> {
  const shared = { entropy: world.outside.entropy, journal: world.journal }
  const workloads = [
    new Registers({ prefix: `register${world.generation}/`, ...shared }),
    new Lists({ prefix: `list${world.generation}/`, ...shared }),
  ]
  await Promise.all(Array.from({ length: clients }, (_, i) => work(world, i, workloads)))
  for (const workload of workloads) {
    const problem = workload.problem()
    if (problem !== undefined) world.runLog.fail('histories are linearizable', problem)
  }
}

function work(world: World, number: number, workloads: readonly Workload[]): Promise<void> {
  const client = new Client(world, `client ${number}`)
  // The signatures are the same, but the compiler cannot match their generic types.
  const connection = client as WorkloadCall['connection']
  const { random } = client
  const { thinkMs } = world.profile
  let calls = 0
  return client.repeat(async () => {
    // Align bursts to a common interval, so that the calls of different clients overlap.
    await world.outside.sleep(thinkMs - (world.nowMs % thinkMs))
    for (let left = random.between(1, 6); left > 0; left--) {
      await random.pick(workloads).call({ client: number, connection, unique: `${number}.${calls++}` })
    }
  })
}

export function churn(world: World): Promise<void> {
  const client = new Client(world, 'churner')
  const { random } = client
  let puts = 0
  return client.repeat(async () => {
    const key = `churn/${random.below(8)}`
    const value = `${world.generation}.${puts++}`.padEnd(random.chance(0.05) ? 6_000 : 10, '.')
    const { header } = await client.call(
      kv.put,
      { key, value: Buffer.from(value), prevKv: true },
      { deadlineMs: 8_000 },
    )
    world.journal.acknowledge(header?.revision ?? 0, [{ key, value }])
    if (random.chance(0.2)) await client.call(kv.deleteRange, { key, rangeEnd: 'churn0', prevKv: true })
    if (!random.chance(0.3)) return
    const revision = Math.max(1, world.revision - random.below(30))
    world.history.onListing(revision, (await client.call(kv.range, { ...allKeys, revision })).kvs)
  })
}
