/** Runs one situation on one server. */
import { setTimeout as pause } from 'node:timers/promises'
import { Generator, goProgram } from '../../support/load-generators.ts'
import { MemoryCgroup } from '../../support/memory-cgroup.ts'
import { MiB, type Run } from '../go-client/run.ts'
import { startTlsCluster, type TlsCluster, writeCertificates } from '../go-client/tls-cluster.ts'
import type { Outcome } from './findings.ts'
import type { Situation } from './situation.ts'

/** At scale 1. */
export const loadSeconds = 4
const exitPollMs = 200

export async function runSituation(run: Run, situation: Situation): Promise<Outcome> {
  const { members, firstMember, memoryLimitMiB, syncMs, load, bystanders } = situation
  const groups = [...bystanders, ...load]
  await writeCertificates(run.directory, [...new Set(groups.flatMap(({ identities }) => identities))])
  const cgroups: MemoryCgroup[] = []
  try {
    while (memoryLimitMiB !== undefined && cgroups.length < members) {
      const created = MemoryCgroup.create(memoryLimitMiB * MiB)
      if (typeof created === 'string') throw new Error(created)
      cgroups.push(created)
    }
    // The slow disk comes first, so that its helper process stays outside the cgroup.
    const disk = syncMs === 0 ? [] : [goProgram('slowsync'), `${syncMs}ms`]
    await using cluster = await startTlsCluster(run, 'compare', members, {
      wrapper: (i) => [...disk, ...(cgroups[i]?.wrapper ?? [])],
    })
    const first = (await cluster.leaderIndex()) + (firstMember === 'leader' ? 0 : 1)
    const flags = {
      endpoints: cluster.endpoints.map((_, i, all) => all[(first + i) % members]).join(','),
      certs: run.directory,
      groups: JSON.stringify(groups),
      seconds: loadSeconds * run.scale,
    }
    // The run's signal kills the generator, which would otherwise wait for a member that has died.
    const generator = new Generator('situation', flags, [], run.signal)
    const beforeHealing = await nextOutcome(generator, cluster, cgroups)
    if (beforeHealing.death !== undefined) return beforeHealing
    const last = await nextOutcome(generator, cluster, cgroups)
    return last.death === undefined ? last : { ...beforeHealing, death: last.death }
  } finally {
    for (const cgroup of cgroups) await cgroup[Symbol.asyncDispose]()
  }
}

async function nextOutcome(
  generator: Generator,
  cluster: TlsCluster,
  cgroups: readonly MemoryCgroup[],
): Promise<Outcome> {
  const pending = generator.nextResult<Outcome['groups']>()
  for (;;) {
    const groups = await Promise.race([pending, pause(exitPollMs, undefined)])
    const death = describeDeath(cluster, cgroups)
    if (death !== undefined) return { groups: {}, death }
    if (groups !== undefined) return { groups }
  }
}

function describeDeath({ members }: TlsCluster, cgroups: readonly MemoryCgroup[]): string | undefined {
  if (cgroups.some(({ oomKills }) => oomKills > 0)) return 'killed at its memory limit'
  const dead = members.find(({ exit }) => exit !== undefined)
  return dead && `exited with ${dead.exit?.signal ?? dead.exit?.code} after ${dead.transcript().split('\n').at(-1)}`
}
