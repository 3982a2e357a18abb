/** One fault for each rule of a restore in place, and of the cleanup after it. */
import { type Mutant, mutate } from './mutate.ts'

// biome-ignore format: one row per fault
export const restoreMutants: readonly Mutant[] = [
  ...mutate('kubernetes/controller/plan/restore.ts', {
    'the list of replaced IDs shrinks': ['[...observed.replacedIds, ...ids]', 'ids'],
    'a volume keeps its permit when another gets one': ['...(from === undefined ? [] : [from])', ''],
    'a volume bootstraps before the record names it': ['if (volumeId !== record.volumeId)', 'if (false)'],
    'members stop although the snapshot is lost': ['return { notices: [missingHolderNotice', 'return retireNext(observed, set, undefined) ?? { notices: [missingHolderNotice'],
    'a restore is committed while a pod is silent': [' && findUnfenced(observed, 0) === undefined', ''],
    'the new cluster starts while an old member may run': ['findUnfenced(observed, stoppedAfterMs)', 'findUnfenced(observed, 0)'],
    'a pod that returns with old data is not listed': ['hasData(pod) && !isReplaced(observed.replacedIds, pod)', 'false'],
    'the revision is not raised': ['record.restore?.minRevision ?? 0', '0'],
    'a successful restore posts RestoreNotApplied': ['restored.clusterId, restored)', 'restored.clusterId, undefined)'],
  }),
  ...mutate('tools/keelsonctl/kubernetes/restore/choice.ts', {
    'a repeated command starts again': ['command === request.code', 'false'],
    'another backup passes for a repeat': ['command === request.code', 'true'],
    'a repeated command reports a restore': ["record.phase === 'cluster'", 'false'],
    'a failed restore cannot be retried': [' && !isStuck', ''],
    'an expired request is followed': [' && nowMs < request.expiresMs', ''],
  }),
  ...mutate('tools/keelsonctl/kubernetes/restore/confirmation.ts', {
    'any response confirms': ['response.trim() === code', "response !== ''"],
    'a dry run proceeds': ['return false', 'return true'],
  }),
  ...mutate('tools/keelsonctl/kubernetes/restore/checks.ts', {
    'a code outlives its cluster': ['record?.nonce, record?.clusterId, ', ''],
    'a code confirms another backup': [', revision, keys, bytes]', ']'],
    'an older image may keep serving': ['images.length > 1', 'false'],
    'only one volume needs space': ['volumes.every(', 'volumes.some('],
    'a second restore reuses revisions': ['record?.restore?.minRevision ?? 0', '0'],
  }),
  ...mutate('tools/keelsonctl/kubernetes/restore/cleanup-plan.ts', {
    'kept data of another cause is deleted': ['!isReplaced || ', ''],
    'a diverged state is deleted': [" || name.includes('/')", ''],
    'the directory around a diverged state is deleted': ['other.pod === pod', 'false'],
    "another history's backups are deleted": ['findSuperseded({ ...origin, predecessors }, backups)', 'backups'],
    "a copy deletes its source's backups": ['timeMs === unbounded', 'true'],
    "a copy deletes its source's past": ['shared.includes(backup)', 'false'],
    'a later backup disproves no stop': ['dateStop(origin.timeMs)', 'unbounded'],
    'a neighbor passes for the source': ['=> isSource)', '=> true)'],
    'the last generations are deleted': ["!hasOwnBackup(facts, 'archive')", 'false'],
  }),
  ...mutate('tools/keelsonctl/kubernetes/restore/cleanup-steps.ts', {
    'the last backup is deleted': ['origin?.id === originId', 'true'],
    'an own backup is deleted': ['!origins.has(originId)', 'true'],
    'the backups of a cluster that still writes are deleted': ['unseen !== undefined', 'false'],
  }, 'src/tools/keelsonctl/kubernetes/restore/cleanup-plan.test.ts'),
]
