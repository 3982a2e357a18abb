import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Random } from '../../../test/support/random.ts'
import type { Origin } from '../../generated/keelson/origin.ts'
import { countsAsNew, trackMembers, wasIfNewActive } from './fit-settings.ts'
import {
  adoptedOrigin,
  deriveOrigin,
  emptyOrigin,
  hasMissedUpdate,
  mergeOrigin,
  promoteOrigin,
  startsMax,
} from './origin.ts'

test('members agree on the first ID and on all starts after any series of upgrades, returns and promotions', () => {
  for (let seed = 0; seed < 40; seed++) {
    const random = new Random(seed)
    const origin = random.pick([adoptedOrigin, emptyOrigin])
    const members = [0, 1, 2].map(() => ({ origin, isUpgraded: false }))
    const upgraded = () => members.filter(({ isUpgraded }) => isUpgraded)
    let index = 0
    const announce = (member: (typeof members)[number]): void => {
      member.isUpgraded = true
      const announcement = {
        origin: member.origin,
        appliedIndex: index++,
        nonce: `n${index}`,
        timeMs: index,
        compactToFit: random.pick(['never', 'if-new']),
        memberId: `${members.indexOf(member)}`,
        quotaBytes: index,
      }
      const responding = upgraded().filter((each) => hasMissedUpdate(each.origin, announcement))
      for (const each of upgraded()) each.origin = mergeOrigin(each.origin, announcement, index, 'c')
      responding.forEach(announce)
    }
    for (let step = 0; step < 3 * seed; step++) {
      if (random.chance(0.5)) announce(random.pick(members))
      else if (random.chance(0.9)) random.pick(members).isUpgraded = false
      else
        for (const each of upgraded())
          each.origin = promoteOrigin(each.origin, { id: 's', revision: step, timeMs: 0 }, step)
    }
    members.filter(({ isUpgraded }) => !isUpgraded).forEach(announce)
    for (const each of members) {
      assert.deepEqual(each.origin, members[0]?.origin, `seed ${seed}`)
      assert.deepEqual([each.origin.id, each.origin.starts.length], ['n1', Math.min(index, startsMax)])
    }
  }
})

function announce(
  own: Origin,
  origin: Origin,
  index: number,
  isUnwritten = false,
  compactToFit = 'if-new',
  memberId = 'a',
): Origin {
  return mergeOrigin(
    own,
    { origin, appliedIndex: index - 1, nonce: `n${index}`, timeMs: index, compactToFit, memberId, quotaBytes: 0 },
    index,
    'c',
    isUnwritten,
  )
}

/** What release 0.6 makes of a record. */
const withoutFounding = (origin: Origin): Origin => ({ ...origin, isFoundedEmpty: false })

test('a founding without data is recorded, and reaches a member that joins or that ran release 0.6', () => {
  assert.equal(countsAsNew(emptyOrigin), false)
  const founded = announce(emptyOrigin, emptyOrigin, 3, true)
  assert.equal(countsAsNew(founded), true)
  for (const other of [adoptedOrigin, emptyOrigin, withoutFounding(founded)]) {
    assert.equal(countsAsNew(announce(founded, other, 9)), true)
    assert.equal(countsAsNew(announce(other, founded, 9)), true)
  }
  const missed = {
    origin: withoutFounding(founded),
    appliedIndex: 3,
    nonce: 'n',
    timeMs: 0,
    compactToFit: '',
    quotaBytes: 0,
  }
  assert.equal(hasMissedUpdate(founded, missed), true)
  assert.equal(hasMissedUpdate(founded, { ...missed, origin: founded }), false)
})

test('no other history counts as founded empty, even if a founding member first starts after the upgrade', () => {
  const founded = announce(emptyOrigin, emptyOrigin, 3, true)
  const from = { origin: adoptedOrigin, fallbackId: undefined, revision: 1 }
  const earlier = withoutFounding(emptyOrigin)
  const others = [
    adoptedOrigin,
    earlier,
    ...(['restored', 'forced', 'replica'] as const).map((kind) => deriveOrigin(kind, from)),
  ]
  for (const other of others) {
    assert.equal(countsAsNew(announce(other, emptyOrigin, 3)), false)
    for (const own of [other, emptyOrigin]) {
      const assigned = announce(own, other, 3, true)
      assert.equal(countsAsNew(assigned), false)
      assert.equal(countsAsNew(announce(assigned, emptyOrigin, 4, true)), false)
    }
  }
  const promoted = promoteOrigin(founded, { id: 's', revision: 1, timeMs: 0 }, 0)
  assert.equal(countsAsNew(announce(promoted, founded, 9)), false)
})

const kinds = ['restored', 'forced', 'replica'] as const
const derive = (kind: (typeof kinds)[number], origin: Origin): Origin =>
  deriveOrigin(kind, { origin, fallbackId: undefined, revision: 1 })
const recover = (kind: (typeof kinds)[number], origin: Origin): Origin =>
  announce(derive(kind, origin), derive(kind, origin), 3)
/** What release 0.7 makes of a record. */
const withoutInheritance = (origin: Origin): Origin => ({ ...origin, inheritsIfNew: false, memberSettings: [] })

test('if-new stays active through any series of recoveries, but only if it was active', () => {
  const foundWith = (setting: string): Origin => announce(emptyOrigin, emptyOrigin, 3, true, setting)
  const active = foundWith('if-new')
  const sources: readonly [Origin, boolean][] = [
    [active, true],
    [announce(active, active, 4, false, 'never', 'b'), true],
    [announce(active, withoutInheritance(active), 4, false, ''), true],
    [announce(foundWith('never'), active, 4), true],
    [foundWith('never'), false],
    [foundWith('always'), false],
    [announce(active, active, 4, false, 'never'), false],
    [announce(foundWith('never'), withoutInheritance(active), 4, false, ''), false],
    [announce(adoptedOrigin, adoptedOrigin, 3), false],
    [withoutInheritance(recover('forced', active)), false],
  ]
  for (const [i, [source, stays]] of sources.entries()) {
    for (const kind of kinds) {
      const recovered = recover(kind, source)
      const promoted = promoteOrigin(recovered, { id: 's', revision: 1, timeMs: 0 }, 0)
      const interrupted = recover('forced', derive(kind, source))
      for (const each of [recovered, announce(promoted, promoted, 9), recover('restored', promoted), interrupted])
        assert.equal(countsAsNew(each), stays, `source ${i}, ${kind}`)
    }
  }
})

test('a member that ran release 0.7 learns of the inheritance, but a store that 0.7 restored never gets it', () => {
  const active = announce(emptyOrigin, emptyOrigin, 3, true)
  const restored = recover('restored', active)
  const returned = withoutInheritance(restored)
  const missed = { origin: returned, appliedIndex: 3, nonce: 'n', timeMs: 0, compactToFit: '', quotaBytes: 0 }
  assert.equal(hasMissedUpdate(restored, missed), true)
  assert.equal(hasMissedUpdate(restored, { ...missed, origin: restored }), false)
  assert.deepEqual(announce(returned, restored, 9), announce(restored, returned, 9))
  assert.equal(countsAsNew(announce(returned, restored, 9)), true)
  assert.equal(countsAsNew(announce(returned, returned, 9)), false)
  // The last member is restored after the upgrade, and then applies the log of the others.
  const late = derive('restored', active)
  assert.equal(countsAsNew(announce(late, withoutInheritance(late), 3)), false)
  assert.equal(countsAsNew(announce(returned, late, 9)), false)
})

test('without a recorded setting, a restore assumes if-new, a force uses its own flag, and a replica assumes nothing', () => {
  const origin = withoutInheritance(announce(emptyOrigin, emptyOrigin, 3, true))
  const force = (compactToFit: string): Origin =>
    deriveOrigin('forced', { origin, fallbackId: undefined, revision: 1, compactToFit })
  const derived = [derive('restored', origin), force('if-new'), force('never'), derive('replica', origin)]
  assert.deepEqual(
    derived.map(({ inheritsIfNew }) => inheritsIfNew),
    [true, true, false, false],
  )
})

test('only the settings of the current voters decide whether if-new was active', () => {
  const founded = announce(emptyOrigin, emptyOrigin, 3, true, 'never', 'a')
  const origin = announce(founded, founded, 4, false, 'if-new', 'b')
  const isActive = (voters: bigint[], learners: bigint[] = []): boolean =>
    wasIfNewActive(
      trackMembers(
        origin,
        [...voters, ...learners].map((id) => ({ id, isLearner: learners.includes(id) })),
      ),
    )
  assert.deepEqual([isActive([0xan, 0xbn]), isActive([0xan], [0xbn]), isActive([0xan])], [true, false, false])
})

test('a member that ran release 0.7 is told the settings of the others', () => {
  const origin = announce(emptyOrigin, emptyOrigin, 3, true)
  const announcement = { origin, appliedIndex: 3, nonce: 'n', timeMs: 0, compactToFit: 'never', quotaBytes: 0 }
  assert.equal(hasMissedUpdate(origin, announcement), false)
  assert.equal(hasMissedUpdate(origin, { ...announcement, origin: withoutInheritance(origin) }), true)
})

test('a member of release 0.7, which announces no setting, is told a start that it has applied without recording it', () => {
  const before = announce(emptyOrigin, emptyOrigin, 3)
  const own = announce(before, before, 5)
  const announcement = { origin: before, nonce: 'n', timeMs: 0, compactToFit: '', quotaBytes: 0 }
  assert.equal(hasMissedUpdate(own, { ...announcement, appliedIndex: 4 }), false)
  assert.equal(hasMissedUpdate(own, { ...announcement, appliedIndex: 5 }), true)
})
