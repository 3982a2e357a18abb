import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Random } from '../../../test/support/random.ts'
import { adoptedOrigin, emptyOrigin, hasMissedUpdate, mergeOrigin, promoteOrigin, startsMax } from './origin.ts'

test('members agree on the first ID and on all starts after any series of upgrades, returns and promotions', () => {
  for (let seed = 0; seed < 40; seed++) {
    const random = new Random(seed)
    const origin = random.pick([adoptedOrigin, emptyOrigin])
    const members = [0, 1, 2].map(() => ({ origin, isUpgraded: false }))
    const upgraded = () => members.filter(({ isUpgraded }) => isUpgraded)
    let index = 0
    const announce = (member: (typeof members)[number]): void => {
      member.isUpgraded = true
      const announcement = { origin: member.origin, appliedIndex: index++, nonce: `n${index}`, timeMs: index }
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
