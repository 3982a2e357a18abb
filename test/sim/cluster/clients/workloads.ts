/** The workloads, of which each seed picks a subset. Each runs while `world.busy` is true. */
import type { World } from '../world.ts'
import { explore } from './explorer.ts'
import { runInformer } from './informer.ts'
import { churn, useKeys } from './keys.ts'
import { probeLaggingLeader } from './lagging-leader.ts'
import { holdLeases } from './leases.ts'
import { list } from './lister.ts'
import { compete } from './locks.ts'
import { changePermissions } from './permissions.ts'
import { useQuotas } from './quotas.ts'
import { probeReplacedLeaders } from './replaced-leader.ts'
import { transact } from './transactions.ts'

export const workloads = {
  keys: useKeys,
  churn,
  transactions: transact,
  lists: list,
  informer: runInformer,
  leases: (world) =>
    Promise.all([
      holdLeases(world, 'holder1'),
      holdLeases(world, 'holder2'),
      probeReplacedLeaders(world),
      probeLaggingLeader(world),
    ]),
  locks: compete,
  explorer: explore,
  rights: changePermissions,
  quotas: useQuotas,
} satisfies Record<string, (world: World) => Promise<unknown>>

export type WorkloadName = keyof typeof workloads

export const workloadNames = Object.keys(workloads) as readonly WorkloadName[]
