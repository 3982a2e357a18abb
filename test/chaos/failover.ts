/**
 * Measures the latency of a write issued just as the leader is killed: `node test/chaos/failover.ts [--rounds 20]
 * [--heartbeat-interval 50 --election-timeout 500]`. In a three-member cluster, a follower's client writes as soon as
 * the leader is dead and retries on failure.
 */

import { parseArgs } from 'node:util'
import { startCluster } from '../support/cluster.ts'
import { eventually } from '../support/eventually.ts'

const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '20' },
    'heartbeat-interval': { type: 'string', default: '100' },
    'election-timeout': { type: 'string', default: '1000' },
  },
})
const args = [
  `--heartbeat-interval=${values['heartbeat-interval']}`,
  `--election-timeout=${values['election-timeout']}`,
]
await using cluster = await startCluster({ args })
const times: number[] = []
for (let round = 0; round < Number(values.rounds); round++) {
  const leader = await cluster.leader()
  const [follower] = await cluster.followers()
  if (follower === undefined) throw new Error('three members have a follower')
  await follower.client.put('warm', 'x')
  await leader.kill()
  const startMs = performance.now()
  await eventually('a write succeeds', () => follower.client.put('failover', String(round)))
  times.push(Math.round(performance.now() - startMs))
  await leader.start()
  await cluster.assertConsistent()
}
times.sort((a, b) => a - b)
const at = (part: number): number => times[Math.min(times.length - 1, Math.floor(part * times.length))] ?? 0
process.stdout.write(`${args.join(' ')}: median ${at(0.5)} ms, min ${at(0)}, max ${at(1)} of ${times.join(' ')}\n`)
