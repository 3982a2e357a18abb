/** Times the repair of a damaged member against adding a member, under load, and measures the background scrub. */
import assert from 'node:assert/strict'
import { open, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { defined } from '../../../src/base/assert.ts'
import { ScrubberService } from '../../../src/generated/keelson/scrub.ts'
import { methods } from '../../support/client.ts'
import type { ClusterMember } from '../../support/cluster.ts'
import { cpuSeconds } from '../subjects.ts'
import { OperatedCluster, stepTimeoutMs } from './operated-cluster.ts'
import { type Figures, MiB, type Run, scaled } from './run.ts'
import { Steps } from './steps.ts'
import { secondsOf } from './whole-store.ts'
import { objectBytes } from './workloads.ts'

const { scrub } = ScrubberService.methods

export async function repair(run: Run): Promise<Figures> {
  const cluster = await OperatedCluster.start(run, [])
  const steps = await Steps.start(run, cluster, scaled(run, 1e9 / objectBytes))
  await steps.fill('fill')
  const follower = await cluster.follower()
  // Otherwise a small store has no table file.
  if ((await listTables(follower)).length === 0) await follower.client.call(methods.defragment, {})
  const scrubCost = await measureBackgroundScrub(run, await cluster.leader())
  {
    await using load = await steps.startLoad({})
    await damageUntilDetected(follower)
    await steps.underLoad('repair', load, async () => {
      await follower.running.waitForLine(({ msg }) => msg === 'repaired the state from a peer', stepTimeoutMs)
      await cluster.waitUntilCaughtUp(follower)
    })
  }
  const replacement = await cluster.prepareReplacement(await cluster.follower())
  await using load = await steps.startLoad({})
  await steps.underLoad('new member', load, () => cluster.start(replacement))
  const secondsFor = (step: string): number => defined(steps.figures[`${step}: duration, s`], 'the step was timed')
  return { ...steps.figures, 'repair / new member': secondsFor('repair') / secondsFor('new member'), ...scrubCost }
}

/** Oldest first. */
async function listTables({ dataDir }: ClusterMember): Promise<string[]> {
  const state = join(dataDir, 'member/state')
  const names = (await readdir(state)).filter((name) => name.endsWith('.sst'))
  return names.sort().map((name) => join(state, name))
}

async function damageUntilDetected(member: ClusterMember): Promise<void> {
  const table = await open(defined((await listTables(member))[0], 'the store has a table file'), 'r+')
  await table.write('damage', 10).finally(() => table.close())
  const detected = member.running.waitForLine(({ msg }) => msg === "this member's state is damaged")
  // The call may fail later, when the member closes for the repair.
  await Promise.any([detected, member.client.call(scrub, { start: true }).then(() => detected)])
}

/** Compares an idle member's CPU time with and without a scrub at the background rate. */
async function measureBackgroundScrub(run: Run, { client, running }: ClusterMember): Promise<Figures> {
  const wait = (seconds: number) => pause(1000 * seconds * run.scale, undefined, { signal: run.signal })
  const percentDuring = async (work: () => Promise<unknown>): Promise<number> => {
    const before = cpuSeconds([running.pid])
    const seconds = await secondsOf(work)
    return (100 * (cpuSeconds([running.pid]) - before)) / seconds
  }
  // The merges, the index checkpoint and the garbage collections that follow the fill must not count as idle time.
  await wait(30)
  const idle = await percentDuring(() => wait(20))
  const first = await client.call(scrub, { start: true, background: true })
  const startMs = performance.now()
  const scrubbing = await percentDuring(async () => {
    await wait(20)
    // Progress is counted in whole files, so the measurement ends with one.
    let status = await client.call(scrub, {})
    const { verifiedBytes } = status
    while (status.running && status.verifiedBytes === verifiedBytes) {
      await wait(2)
      status = await client.call(scrub, {})
    }
  })
  const last = await client.call(scrub, {})
  const seconds = (performance.now() - startMs) / 1000
  assert.ok(last.running || run.scale < 1, 'the scrub lasts for the whole measurement')
  return {
    'idle member, % of a core': idle,
    'with a background scrub, % of a core': scrubbing,
    'background scrub, MiB/s': (Number(last.verifiedBytes) - Number(first.verifiedBytes)) / MiB / seconds,
  }
}
