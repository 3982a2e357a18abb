/** One fault for each rule by which backups are deleted, chosen or continued. */
import { type Mutant, mutate } from './mutate.ts'

const lineageTest = 'src/operations/lineage/lineage.test.ts'

export const backupMutants: readonly Mutant[] = [
  ...mutate('operations/lineage/lineage.ts', {
    'a running copy wins over a recreated cluster': ['isCopyOf(copy, source) &&', ''],
    'latest ignores a newer unreadable file': ['toMs >= best.toMs || ', ''],
    'an old cold file blocks latest': ['isCold !== true && ', ''],
    'a third history hides a contradiction': ['judged.includes(each)', 'true'],
    'an overlap is ignored': ['earlier.toMs >= later.fromMs', 'false'],
    'contradictory clocks are ignored': ['haveContradictoryClocks(later, earlier, all, nowMs)', 'false'],
    'a first backup needs no record': ['later.fromMs < later.toMs', 'true'],
    'an idle source wins over its copy': ['source.furthest.revision > revision', 'true'],
    'an empty reinstallation wins': ['!isRelated(later, earlier)', 'false'],
    'a reinstallation wins after a restore of its own': ['&& isReinstallation(each)', '&& false'],
    'a restore in place passes over later backups': [' && earlier.toMs <= source.timeMs', ''],
  }),
  ...mutate(
    'operations/lineage/timelines.ts',
    {
      'a copy supersedes later writes': ['revision <= record.revision && ', ''],
      'a copy supersedes an idle source': [' && toMs <= record.timeMs', ''],
      'a later backup disproves no stop': ['toMs <= stoppedMs', 'true'],
      'a fenced source passes for running': ['revision < record.revision', 'true'],
      'latest ignores a fork': ['if (haveForked(ahead, behind))', 'if (false)'],
      'latest passes over a newer backup of its history': ['if (behind.toMs <= ahead.toMs)', 'if (true)'],
      'a wiped etcd wins once it has caught up': ['behind.isAbandoned === true', 'false'],
    },
    lineageTest,
  ),
  ...mutate(
    'operations/lineage/forks.ts',
    {
      'a rolled-back disk prunes what it has lost': ['lastStart.index < index &&', 'false &&'],
      'a clone prunes its original': ['if (lacksStart(later.origin, lastStart))', 'if (false)'],
      'a fork after a base is missed': ['index <= end.appliedIndex', 'false'],
    },
    lineageTest,
  ),
  ...mutate(
    'operations/lineage/ownership.ts',
    {
      'another origin is pruned': ["if (origins === 'other')", 'if (false)'],
      'a recovery by 0.5 prunes what it has lost': ['if (suggestsRestore(newer, older))', 'if (false)'],
      'an origin proves no ownership': ["if (origins === 'same')", 'if (false)'],
      'a copy takes over a branch': ['each.timeMs === unbounded && ', ''],
      'a clone takes over a branch': [' && !isForkOf(cluster, owner)', ''],
      'a restore in place gets a new branch': [' || hasStopped(cluster, owner, owners)', ''],
      'an empty cluster shares the archive': ["!isKind(cluster.origin, 'empty')", 'true'],
      'an abandoned generation expires': ['writer.isAbandoned !== true && ', ''],
      "another cluster's generation expires": ['options.takeOverRestored !== true && ', ''],
      'a second adoption prunes the first': ['!knowsLastStart(newer, older)', 'false'],
    },
    lineageTest,
  ),
  ...mutate(
    'operations/lineage/inference.ts',
    {
      'a new cluster prunes older snapshots without an origin': ['if (predates(olderMs, newer.origin))', 'if (false)'],
      'other members do not matter': ['!sharesMember(newer, older)', 'false'],
    },
    lineageTest,
  ),
  ...mutate('operations/retention/continuity.ts', {
    'the first pass accepts another value': [' && this.#isEqual(next, change)', ''],
    'the second pass accepts an unknown key': ['return { differsAt: next.createRevision }', 'continue'],
    'unrelated contents without an origin are pruned': ["result === 'disjoint' &&", 'false &&'],
  }),
  ...mutate('operations/retention/retention.ts', {
    'a cold snapshot of unknown origin is deleted': ["ownership?.is === 'own'", "ownership?.is !== 'other'"],
  }),
  ...mutate('operations/archive/retention.ts', {
    'the last intact generation is deleted': ['if (expired.length > 0)', 'if (false)'],
    'a branch in use is deleted': ['timeMs > oldestKept.timeMs', 'false'],
    "another cluster's branch is deleted": ['writer.clusterId === owner.takeOver', 'true'],
  }),
  ...mutate(
    'operations/archive/archive.ts',
    { 'a shortened listing is trusted': ['await confirmEnd(highest)', 'true'] },
    'src/operations/archive/s3-archive.integration.test.ts',
  ),
  ...mutate('operations/retention/room-plan.ts', {
    'the newest snapshots make room': ['continued.slice(0, -olderSnapshotsMin)', 'continued'],
    'snapshots are deleted in vain': ['return []', 'return chosen'],
  }),
  ...mutate('operations/retention/kept-files.ts', {
    'a kept file of etcd is replaced by its records': [" && contents === 'continued'", ''],
    'a damaged file replaces a kept one': ['!later.isEncrypted &&', 'false &&'],
  }),
  ...mutate('operations/retention/full-store.ts', {
    'a damaged snapshot stands in for the new one': ['await isIntact(series, name)', 'true'],
    'a running save loses its partial file': ['< abandonedAfterMs', '< -abandonedAfterMs'],
  }),
  ...mutate('state/cluster/origin.ts', {
    'a later ID replaces the first': ['ours.index < theirs.index ?', 'ours.index > theirs.index ?'],
    'an upgraded member is not told the origin': ['start.index <= appliedIndex &&', 'false &&'],
  }),
]
