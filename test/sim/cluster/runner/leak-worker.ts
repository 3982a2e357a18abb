/** A worker that reports how many worlds its process still holds after a run. */
import { queryObjects } from 'node:v8'
import { generatePlan } from '../plan.ts'
import { run } from '../run.ts'
import { World } from '../world.ts'
import { serveRuns } from './serve.ts'
import type { RunRequest } from './worker.ts'

serveRuns(async ({ seed }: RunRequest) => {
  const { violation } = await run(generatePlan(seed, []), false)
  return { violation, worlds: queryObjects(World, { format: 'count' }) }
})
