/** Faults that break the invariants of a managed pod's volume. */
import { type Mutant, mutate } from './mutate.ts'

const setAside = "{ kind: 'setAside', id, isRemovedByQuorum }"

// biome-ignore format: one row per fault
export const podMutants: readonly Mutant[] = [
  ...mutate('server/managed/volume-plan.ts', {
    'a member that has run is discarded': ['memberId, beginning: false,', 'memberId,'],
    'data of unknown origin counts as a first start': ['if (!hasData) return', 'if (true) return'],
    'data of unknown origin is deleted': ['id: 0n, isRemovedByQuorum: false', 'id: 0n, isRemovedByQuorum: true'],
    'a forced removal deletes data': ['outcome.isByQuorum', 'true'],
    'an unconfirmed removal deletes data': ['startOver(record.memberId, false)', 'startOver(record.memberId, true)'],
    'another cluster confirms a removal': ['clusterId !== volume.clusterId', 'false'],
    'a removed member starts': ['hasLog && record.removed', 'false'],
    'the ID changes before the data moves': [`${setAside}, { kind: 'renewRecord' }`, `{ kind: 'renewRecord' }, ${setAside}`],
    'a member without its log passes for empty': ['if (record.clusterId !== 0n)', 'if (false)'],
    'an empty volume becomes a member that has run': [" || own.name !== ''", ''],
  }),
  ...mutate('server/managed/volume-plan.ts', {
    'a restore deletes the replaced data': ['startOver(record.clusterId, false)', 'startOver(record.clusterId, true)'],
    'an interrupted first start is opened': ["{ kind: 'discardFirstStart' }, update", 'update'],
  }, 'src/kubernetes/controller/plan/restore.sim.integration.test.ts'),
]
