/** Single cases of the rules. test/sim/backups draws their combinations. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Origin, type OriginInit } from '../../generated/keelson/origin.ts'
import { unbounded } from '../../state/cluster/origin.ts'
import { defaultRevisionBump } from '../../state/mvcc/types/revision-bump.ts'
import { type AmbiguousBackups, chooseLatest, classifyOthers } from './lineage.ts'
import { judgeSnapshot, mayExpire, placeArchiver } from './ownership.ts'
import { findSuperseded } from './timelines.ts'

const minuteMs = 60_000
const nowMs = 20_000 * minuteMs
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
  // Restored in place from P's revision 5, replacing a cluster without backups.
  I: {
    id: 'I',
    kind: 'restored',
    timeMs: 1.5 * minuteMs,
    predecessors: [
      { id: 'P', revision: 5, isSource: true },
      { id: 'gone', revision: unbounded, timeMs: unbounded },
    ],
  },
  // Restored with etcdutl, and restored from E.
  T: { id: 'T', kind: 'restored', timeMs: 1.5 * minuteMs },
  G: { id: 'G', kind: 'restored', timeMs: 1.5 * minuteMs, predecessors: [{ id: 'E', revision: 9, isSource: true }] },
  // One log that was adopted under two IDs, and another log.
  U: { id: 'U', kind: 'adopted', starts: [start] },
  V: { id: 'V', kind: 'adopted', starts: [start] },
  W: { id: 'W', kind: 'adopted', starts: [{ index: 2, nonce: 'other' }] },
}

/** A capital is an origin, small letters are members, and the number is the revision. `^` raises the revision. */
function backup(name: string, minute = 0) {
  const init = origins[name.charAt(0)]
  const appliedIndex = Number(/\d+/.exec(name))
  return {
    name,
    fromMs: minute * minuteMs,
    toMs: minute * minuteMs,
    appliedIndex,
    memberIds: name.match(/[a-z]/g) ?? [],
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
    nowMs,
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
  ['a second backup ends the doubt about a restore to an earlier point', 'P5 P9 D6 D7', 'D7'],
  ['a restore in place to an earlier backup wins at once', 'P5 P9 I6', 'I6'],
  ['a restore after an empty reinstallation wins', 'P5 E9 T6 T7', 'T7'],
  ['the backups of a sibling that has stopped are passed over', 'P5 P5 D6 I6 I7', 'I7'],
  ["a cluster's own unreadable older file is ignored", '? P5 ? P6', 'P6'],
  ['an old cold file is ignored', '* a6', 'a6'],
  ['an unreadable file before a restore is ignored', '? b5^', 'b5^'],
] as const)
  test(behavior, () => assert.equal(choose(words), expected))

for (const [doubt, targets] of Object.entries({
  overlap: ['P5 D6 P9', 'P8 D6 P9 D7', 'D6 P8 D7 P9', 'a5 b5^ a6'],
  firstBackup: ['P9 D6', 'P5 P5 D6', 'D6 P9', 'P5 T6', 'P5 P8 P9 I6'],
  contradiction: ['D6 P5 P5', 'S6 P8 P9', 'R6 P8 P9', 'R6 D6 D7 P8 P9'],
  unrelated: ['P5 E8 E9', 'E5 P8 P9', 'a5 b8 b9', 'b5^ a9', 'P5 E9 G10 G11', 'E1 E1 P5 T6 T7'],
  rollback: ['P9 B6', 'P6 B8 B9', 'B6 C9', 'a7 a6'],
})) {
  test(`latest refuses with two choices: ${doubt}`, () => {
    for (const words of targets)
      assert.throws(
        () => choose(words),
        (error: AmbiguousBackups) => error.doubt === doubt && error.choices.length === 2,
        words,
      )
  })
}

test('a copy wins by its later backups only if no clock is shown to be wrong', () => {
  /** The times are in minutes. The restore has found P's backup of revision 5 in the target. */
  function chooseAt({ source = [100, 200], listed = 100, restore = 190, copy = [300, 400] }) {
    const record = { id: 'P', revision: 5, timeMs: listed * minuteMs, start: start.nonce }
    const predecessors = [{ id: 'P', revision: 5, isSource: true }, record]
    const origin = Origin.create({ id: 'D', kind: 'restored', timeMs: restore * minuteMs, predecessors })
    const copies = copy.map((minute, index) => ({ ...backup(`D${6 + index}`, minute), origin }))
    return chooseLatest([backup('P5', source[0]), backup('P9', source[1]), ...copies], [], nowMs)?.chosen.name
  }
  assert.deepEqual([chooseAt({}), chooseAt({ restore: 210 }), chooseAt({ copy: [300, 20_010] })], ['D7', 'D7', 'D7'])
  assert.equal(chooseAt({ restore: 290, copy: [300, 11_000] }), 'D7', 'a late snapshot matters only for a week')
  for (const [evidence, times] of Object.entries({
    'a backup in the future': { copy: [21_000, 22_000] },
    'a later revision with an earlier time': { source: [100, 20] },
    'a restore before the backup that it has found': { listed: 250 },
    'a snapshot that the restore would have found': { restore: 290 },
  }))
    assert.throws(() => chooseAt(times), { doubt: 'clocks' }, evidence)
})

test("an archiver's observations show a rollback that no start has recorded", () => {
  const chooseEnd = (older: string, newer: string, chain: string, isAbandoned = false) =>
    chooseLatest(
      [
        { ...backup(older), chain: '1', isAbandoned },
        { ...backup(newer, 1), chain },
      ],
      [],
      nowMs,
    )?.chosen.name
  assert.throws(() => chooseEnd('P9', 'P8', '2'), { doubt: 'rollback' })
  assert.throws(() => chooseEnd('a5', 'a9', '2', true), { doubt: 'rollback' })
  assert.equal(chooseEnd('a9', 'a8', '1'), 'a9', 'a base can be older than the end of the previous generation')
  assert.deepEqual([chooseEnd('a5', 'a1', '2', true), chooseEnd('a5', 'a3^', '2', true)], ['a5', 'a3^'])
})

test('a cluster tells the backups that it has replaced from its rivals', () => {
  for (const [words, expected] of [
    ['P5 D6', 'P5/'],
    ['P5 D6 P9', '/D6'],
    ['P5 E9', '/P5'],
    ['P3 P9 B6', '/P9'],
  ] as const) {
    const all = series(words)
    const { replaced, rivals } = classifyOthers(all.at(-1) ?? assert.fail(), all, nowMs)
    assert.equal([replaced, rivals].map((each) => each.map(({ name }) => name)).join('/'), expected)
  }
})

test('an unreadable file that could change the choice is an error', () => {
  for (const words of ['?', 'a5 ?', 'P5 *', 'a5 ? b1', '? b9', '* E9', '* b1'])
    assert.throws(() => choose(words), /may be the backup to restore, but cannot be read/, words)
})

test('a cluster owns only the earlier snapshots of its own log', () => {
  const cases = {
    own: ['P9 P5', 'B9 P3'],
    unproven: ['Ua9 a5', 'Ua9 Va5', 'Pa9 a5'],
    other: ['D9 P5', 'P9 D5', 'P5 P9', 'B9 P5', 'C9 B5', 'P9^ P5', 'a9 b5', 'Ea9 a5', 'Wa9 Ua5', 'Ua9 Pa5'],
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
  assert.throws(() => choose('P5 R6 P9'), { doubt: 'overlap' })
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
  assert.throws(() => chooseLatest([original, clone], [], nowMs), /not in one sequence/)
})
