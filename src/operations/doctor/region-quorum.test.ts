import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clusterOf } from '../../../test/support/fixtures/cluster-view.ts'
import { checks } from './checks.ts'

/**
 * One word per region and one character per member: `+` responds, `-` is down, `~` is stalled, `?` responds but its
 * region has no leader, `L` is a learner.
 */
function findingsOf(picture: string): string {
  let id = 0n
  const regions = picture.split(' ').map((signs, i) => ({
    name: `r${i}`,
    role: signs.startsWith('L') ? 'learner' : 'voter',
    speaker: /\?|---/.test(signs) ? 0n : id + 1n,
    commit: 900,
    members: [...signs].map(() => ({ id: ++id, name: '', peerUrls: [] })),
  }))
  const members = [...picture.replaceAll(' ', '')].map((sign, i) => ({
    name: `m${i}`,
    down: sign === '-' || sign === '~',
    view: { isUnresponsive: sign === '~' },
    learner: sign === 'L',
  }))
  const evidence = { view: clusterOf(members, { regions }), certificates: [], hashes: undefined, nowMs: 0 }
  const findings = checks.flatMap((check) => check(evidence))
  return findings
    .map(({ severity, check, finding, advice }) => `${severity} ${check}: ${finding} (${advice})`)
    .join('\n')
}

const cases: readonly (readonly [string, RegExp])[] = [
  [
    '+++ +++ +++',
    /ok quorum: 3 of 3 .* 1 more may fail; it takes 4 more.*\nok size: 3 voting regions tolerate the loss of 1/,
  ],
  ['+++ +-- +--', /critical quorum: 1 of 3 voting regions are up, 2 are needed/],
  ['++- ++- ---', /warning quorum: 2 of 3 .* one more failed member.*\nwarning regions: the region r2 has no majority/],
  ['+++ +++ ???', /warning quorum: 2 of 3 .* 2 more failed members.*\nwarning regions: no speaker of the region r2/],
  ['+++ +++ ---', /r2 has no majority.*region remove/],
  ['+++ --- ---', /^(?!.*remove)critical quorum/s],
  ['+++ +++ ???', /^(?!.*remove)/s],
  ['+++ +~~ +~~', /^(?!.*remove)warning quorum: the quorum cannot be verified/s],
  ['+++ +++ +-LL', /the region r2 has no majority: 1 of its 2 voting/],
  ['+ + + LLL', /ok quorum: 3 of 3 .*keelsonctl region promote r3/s],
  ['+++', /ok quorum: 1 of 1 .*\nnote size: there is one voting region/],
]
for (const [picture, expected] of cases) {
  test(`the quorum of ${picture} is counted in regions`, () => assert.match(findingsOf(picture), expected))
}
