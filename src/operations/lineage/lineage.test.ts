/** Single cases of the rules. test/sim/backups draws their combinations. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Origin, type OriginInit } from '../../generated/keelson/origin.ts'
import { unbounded } from '../../state/cluster/origin.ts'
import { defaultRevisionBump } from '../../state/mvcc/revision-bump.ts'
import { chooseBranch, chooseLatest, findSuperseded, judgeSnapshot, mayExpire, placeArchiver } from './lineage.ts'

const minuteMs = 60_000
const start = { index: 2, nonce: 'first' }
const restored = (id: string, revision: number, timeMs = 0): OriginInit => ({
  id,
  kind: 'restored',
  timeMs: minuteMs / 2,
  predecessors: [{ id: 'P', revision, timeMs, isSource: true }],
})
const origins: Readonly<Record<string, OriginInit>> = {
  // Production, its disk after a rollback to index 3, and a clone of that disk.
  P: { id: 'P', kind: 'empty', starts: [start] },
  B: { id: 'P', kind: 'empty', starts: [start, { index: 4, nonce: 'back' }] },
  C: { id: 'P', kind: 'empty', starts: [start, { index: 4, nonce: 'clone' }] },
  // Restored from revision 5 somewhere, restored in place, and reinstalled empty.
  D: restored('D', 5),
  R: restored('R', unbounded, unbounded),
  E: { id: 'E', kind: 'empty', timeMs: minuteMs / 2 },
  // Restored from another cluster, while P had backups in the target.
  S: { id: 'S', kind: 'restored', predecessors: [{ id: 'P', revision: 5, timeMs: 1 }] },
  // Promoted after P was fenced at revision 5.
  F: { ...restored('F', 5, unbounded), kind: 'promoted' },
  // Upgraded.
  U: { id: 'U', kind: 'adopted' },
  V: { id: 'V', kind: 'adopted' },
}

/** A capital is an origin, small letters are members, and the number is the revision. `^` raises the revision. */
function backup(name: string, minute = 0) {
  const init = origins[name.charAt(0)]
  const appliedIndex = Number(/\d+/.exec(name))
  return {
    ...{
      name,
      fromMs: minute * minuteMs,
      toMs: minute * minuteMs,
      appliedIndex,
      memberIds: name.match(/[a-z]/g) ?? [],
    },
    revision: appliedIndex + (name.includes('^') ? defaultRevisionBump : 0),
    origin: init && Origin.create(init),
  }
}

const series = (words: string) => (words.match(/\S+/g) ?? []).map(backup)
const writer = (name: string, clusterId: string) => ({ ...backup(name), clusterId })

/** The words go from the oldest backup to the newest. `?` is a damaged file, and `*` a cold one. */
function choose(words: string): string | undefined {
  const unreadable = series(words).filter(({ revision }) => revision === 0)
  const problems = unreadable.map((each) => ({ ...each, problem: 'no', isCold: each.name === '*' }))
  return chooseLatest(
    series(words).filter(({ revision }) => revision > 0),
    problems,
  )?.chosen.name
}

for (const [behavior, words, expected] of [
  ['an empty target has no latest backup', '', undefined],
  ['a cluster that continues the last backup replaces its source', 'P5 D6', 'D6'],
  ['production wins over a drill that it has outlived', 'D6^ P8 P9', 'P9'],
  ['a restore in place wins despite a small clock skew', 'R6 P9', 'R6'],
  ['a promoted replica wins over the later backups of its fenced source', 'F6 P5 P5', 'F6'],
  ['the starts explain a newer backup with a lower revision', 'P9 P8', 'P9'],
  ['a cluster that never had keys is passed over', 'P5 E1', 'P5'],
  ['a backup without keys is restored if there is no other', 'E1', 'E1'],
  ['a return to an earlier release continues a history', 'Pa5 a6', 'a6'],
  ['an upgrade continues a history', 'a5 Ua6 Va7', 'Va7'],
  ['without records, members link a history', 'ab5 bc6 cd7', 'cd7'],
  ['without records, a raised revision shows a restore', 'a9^ b1 c3^', 'c3^'],
  ['without records, a cluster wins over a copy that it has outlived', 'a5 b5^ a6', 'a6'],
  ["a cluster's own unreadable older file is ignored", '? P5 ? P6', 'P6'],
  ['an old cold file is ignored', '* a6', 'a6'],
  ['an unreadable file before a restore is ignored', '? b5^', 'b5^'],
] as const)
  test(behavior, () => assert.equal(choose(words), expected))

test('latest lists the choices if no record decides', () => {
  for (const words of ['P9 D6', 'D6 P5', 'S6 P9', 'P5 E9', 'P9 B6', 'P6 B9', 'B6 C9', 'a5 b9', 'b5^ a9', 'a7 a6']) {
    const namesAll = ({ message }: Error) => words.split(' ').every((name) => message.includes(`${name} (revision`))
    assert.throws(() => choose(words), namesAll, words)
  }
  assert.throws(() => choose('P5 P5 D6'), /The choices are/, 'an idle source was backed up after the restore')
})

test('an unreadable file that could change the choice is an error', () => {
  for (const words of ['?', 'a5 ?', 'P5 *', 'a5 ? b1', '? b9', '* E9', '* b1'])
    assert.throws(() => choose(words), /may be the backup to restore, but cannot be read/, words)
})

test('a cluster owns only the earlier snapshots of its own log', () => {
  const cases = {
    own: ['P9 P5', 'B9 P3'],
    unproven: ['Ua9 a5', 'Ua9 Va5', 'Pa9 a5'],
    other: ['D9 P5', 'P9 D5', 'P5 P9', 'B9 P5', 'C9 B5', 'P9^ P5', 'a9 b5', 'Ea9 a5'],
  }
  for (const [expected, pairs] of Object.entries(cases)) {
    for (const [newer = '', older = ''] of pairs.map((pair) => pair.split(' ')))
      assert.equal(judgeSnapshot(backup(newer), backup(older), 0).is, expected, `${newer} ${older}`)
  }
})

test('a copy supersedes none of the backups of a source that went on', () => {
  const find = (words: string) => findSuperseded(Origin.create(restored('D', 5)), series(words)).map(({ name }) => name)
  assert.deepEqual([find('P5 D6 E7'), find('P5 D6 P9')], [['P5'], []])
})

test("commands read production's branch while a copy runs, but not long after production has stopped", () => {
  const read = (copyMinutes: number) =>
    chooseBranch([backup('P5', 10), { ...backup('D6', 1), toMs: copyMinutes * minuteMs }])
  assert.equal(read(11)?.name, 'P5')
  assert.throws(() => read(20), /The choices are/)
})

test('an archiver continues a branch only if its owner is known to have stopped', () => {
  const owner = writer('P5', '1')
  const chart = { takeOverRestored: true }
  for (const [cluster, options, expected] of [
    [writer('P9', '1'), {}, owner],
    [writer('R6', '2'), chart, owner],
    [writer('E2', '2'), { takeOver: '1' }, owner],
    [writer('D6', '2'), chart, 'new branch'],
    [writer('D6', '1'), {}, 'new branch'],
    [writer('a6^', '2'), chart, 'new branch'],
    [writer('D6', '2'), {}, 'rejected'],
    [writer('E2', '2'), chart, 'rejected'],
  ] as const)
    assert.equal(placeArchiver(cluster, [owner], options), expected, cluster.name)
  assert.equal(placeArchiver(owner, [writer('D6', '2')], chart), 'new branch', 'a copy that came first blocks nothing')
})

test('a later backup disproves that a restore in place has stopped its cluster', () => {
  assert.throws(() => choose('P5 R6 P9'), /The choices are/)
  const running = { ...writer('P9', '1'), toMs: minuteMs }
  for (const owners of [[running], [running, writer('C5', '1')]])
    assert.equal(placeArchiver(writer('R6', '2'), owners, { takeOverRestored: true }), 'new branch')
})

test("another history's generations expire only once their cluster is named", () => {
  const cluster = writer('B9', '1')
  const own = writer('B5', '1')
  assert.ok(mayExpire(cluster, own, { takeOverRestored: true }))
  for (const other of [writer('E5', '1'), writer('P5', '1'), writer('D5', '2'), { ...own, isAbandoned: true }]) {
    assert.ok(!mayExpire(cluster, other, { takeOverRestored: true }), other.name)
    assert.ok(mayExpire(cluster, other, { takeOverRestored: true, takeOver: other.clusterId }))
  }
})

test("a clone is told from its original by the end of a generation, if the generation's base precedes the fork", () => {
  const original = { ...writer('P3', '1'), revision: 6, toMs: minuteMs, logEnd: { appliedIndex: 6, lastStart: start } }
  const clone = writer('C9', '1')
  assert.equal(placeArchiver(clone, [original], {}), 'new branch')
  assert.equal(placeArchiver(writer('P3', '1'), [clone], {}), 'new branch')
  assert.equal(placeArchiver(writer('P7', '1'), [original, clone], {}), original)
  assert.ok(!mayExpire(clone, original, {}))
  assert.throws(() => chooseLatest([original, clone], []), /not in one sequence/)
})
