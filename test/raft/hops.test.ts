/** How many hops (d) and syncs (s) each request takes. Member 1 is the leader, and learners come last. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fastOptions } from './fast-group.ts'
import { TimedGroup } from './timed-group.ts'

// biome-ignore format: one row per case, with the time at which each member applies the write
for (const [name, create, writer, times] of [
  ['the leader of three voters',  () => new TimedGroup(3), 1n, ['2d+1s', '1d+1s', '1d+1s']],
  ['a follower of two voters',    () => new TimedGroup(2), 2n, ['3d+1s', '2d+1s']],
  ['a follower of three voters',  () => new TimedGroup(3), 2n, ['3d+1s', '2d+1s', '2d+1s']],
  ['a follower of four voters',   () => new TimedGroup(4), 2n, ['3d+1s', '3d+1s', '4d+1s', '4d+1s']],
  ['the leader of five voters',   () => new TimedGroup(5), 1n, ['2d+1s', '3d+1s', '3d+1s', '3d+1s', '3d+1s']],
  ['a follower of five voters',   () => new TimedGroup(5), 2n, ['3d+1s', '3d+1s', '4d+1s', '4d+1s', '4d+1s']],
  ['a follower beside a learner', () => new TimedGroup(3, { learners: [4n] }), 2n, ['3d+1s', '2d+1s', '2d+1s', '3d+1s']],
  ['a learner',                   () => new TimedGroup(3, { learners: [4n] }), 4n, ['3d+1s', '2d+1s', '2d+1s', '3d+1s']],
  ['a follower of three voters with the fast path', () => new TimedGroup(3, { fastPath: fastOptions }), 2n, ['3d+1s', '2d+1s', '2d+1s']],
  ['a follower without early commit', () => new TimedGroup(3, { earlyCommit: false }), 2n, ['3d+1s', '4d+1s', '4d+1s']],
] as const) {
  test(`a write at ${name} takes ${times[Number(writer) - 1]}, and no member is more than one hop behind`, () => {
    const measured = create().write(writer)
    assert.deepEqual(measured, times)
    const hops = measured.map((time) => Number.parseInt(time, 10))
    assert.ok(Math.max(...hops) <= Number(hops[Number(writer) - 1]) + 1)
  })
}

for (const voters of [2, 3, 4, 5, 7]) {
  test(`with ${voters} voters, a read takes two hops at the leader, a follower and a learner`, () => {
    const learner = BigInt(voters + 1)
    const group = new TimedGroup(voters, { learners: [learner] })
    assert.deepEqual([group.read(1n), group.read(2n), group.read(learner)], ['2d+0s', '2d+0s', '2d+0s'])
    assert.equal(group.member(2n).node.earlyCommitStatus().directReads, 1)
  })
}

test('without early commit, a read at a follower of five voters takes four hops', () => {
  assert.equal(new TimedGroup(5, { earlyCommit: false }).read(2n), '4d+0s')
})

test('with two of five voters down, a write still takes three hops and a read two', () => {
  const group = new TimedGroup(5)
  group.loses = ({ to }) => to > 3n
  assert.deepEqual([group.write(2n)[1], group.read(2n)], ['3d+1s', '2d+0s'])
})

test('a follower that reaches only the leader writes and reads through it, and later confirms its own reads again', () => {
  const group = new TimedGroup(5)
  group.loses = ({ from, to }) => from !== 1n && to !== 1n
  assert.equal(group.write(2n)[1], '4d+1s')
  const first = group.beginRead(2n)
  group.tick(2n)
  assert.equal(group.isServed(2n, first), false)
  group.tick(2n)
  assert.equal(group.isServed(2n, first), true)
  assert.equal(group.read(2n), '4d+0s', 'the next read waits for no tick')

  group.loses = () => false
  for (let tick = 0; tick < 10; tick++) for (const id of [1n, 2n]) group.tick(id)
  assert.equal(group.read(2n), '2d+0s')
})

test('a read that is retried at every tick, as with a long heartbeat interval, goes through the leader', () => {
  const group = new TimedGroup(5)
  group.loses = ({ from, to }) => from !== 1n && to !== 1n
  const context = group.beginRead(2n)
  group.tick(2n)
  group.member(2n).node.readIndex(context)
  group.settle()
  assert.equal(group.isServed(2n, context), true)
  assert.equal(group.read(2n), '4d+0s', 'the next read waits for no tick')
})

for (const [name, voters, stalled, down] of [
  ['both followers of three voters', 3, [2n, 3n], []],
  ['one follower, while the other is down', 3, [2n], [3n]],
  ['all followers of five voters', 5, [2n, 3n, 4n, 5n], []],
  ['three of five voters, but not the writer', 5, [3n, 4n, 5n], []],
] as const) {
  test(`reads are served while a write waits for the stalled disks of ${name}`, () => {
    const group = new TimedGroup(voters)
    for (const id of stalled) group.stalled.add(id)
    for (const id of down) group.member(1n).node.reportUnreachable(id)
    group.loses = ({ to }) => down.some((id) => id === to)
    assert.ok(group.write(2n).every((time) => time === 'never'))
    assert.equal(group.member(1n).node.earlyCommitIndex, 2)

    assert.equal(group.read(1n), '2d+0s')
    const first = group.beginRead(2n)
    group.tick(2n)
    group.tick(2n)
    assert.equal(group.isServed(2n, first), true)
    assert.equal(group.read(2n), '4d+0s')
  })
}

test("a write commits while the leader's disk stalls, without an offer", () => {
  const group = new TimedGroup(3)
  group.stalled.add(1n)
  assert.deepEqual(group.write(2n), ['never', '4d+1s', '4d+1s'])
  assert.equal(group.read(2n), '2d+0s')
})
