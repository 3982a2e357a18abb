/** A fault: a burst of writes that overflows small queues. */
import { errorTable } from '../../../../src/rules/errors.ts'
import { inspectQueues } from '../checks/queues.ts'
import type { FaultContext } from '../faults.ts'
import { CallFailed, Client, catchCallFailed, kv } from './client.ts'

export async function flood({ world, random, target, note }: FaultContext): Promise<void> {
  const client = new Client(world, 'flooder', random)
  const puts = random.between(30, 80)
  const withinMs = random.pick([1, 10, 200])
  const name = random.below(2 ** 32)
  note(`${puts} puts within ${withinMs} ms, most of them at ${target.name}`)
  const put = async (i: number): Promise<void> => {
    await client.pause(withinMs)
    const at = random.chance(0.7) ? target : random.pick(world.machines)
    const key = `churn/${random.below(40)}`
    const value = `${name}.${i}`.padEnd(random.below(500), '.')
    const answer = await catchCallFailed(client.call(kv.put, { key, value: Buffer.from(value) }, { at }))
    if (!(answer instanceof CallFailed)) world.journal.acknowledge(answer.header?.revision ?? 0, [{ key, value }])
    else if (answer.message === errorTable.TooManyRequests.text) {
      world.runLog.count('writes refused')
      world.history.onPutRejected(key, value)
    }
    if (random.chance(0.2)) for (const machine of [at, world.leader ?? at]) inspectQueues(world, machine)
  }
  await Promise.all(Array.from({ length: puts }, (_, i) => put(i)))
}
