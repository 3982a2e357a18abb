import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clusterOf, type SeenMember } from '../../../test/support/fixtures/cluster-view.ts'
import type { ClusterView } from './cluster-view.ts'
import { quorum } from './quorum.ts'

const signs: Readonly<Record<string, Omit<SeenMember, 'name'>>> = {
  '+': {},
  /** Responds, but has no metrics page. */
  n: { view: { links: undefined } },
  '-': { down: true },
  /** Only its peers reach it. */
  c: { view: { status: undefined, links: undefined } },
  '~': { view: { status: undefined, links: undefined, isUnresponsive: true } },
  l: { learner: true, view: { links: undefined } },
}

type Read = ClusterView['linearizableRead']

/** The members, with the leader first; the read; the severities of the findings; whether a removal is suggested. */
const cases: readonly (readonly [string, string, Read, string, boolean])[] = [
  ['a member vouches for its peers', '+cc', 'succeeded', 'ok note note', false],
  ['only the read vouches for the quorum', 'n--', 'succeeded', 'note warning warning', false],
  ['the margin is unknown', 'nn-', 'succeeded', 'note warning', false],
  ['only a learner responds', '---l', undefined, 'warning warning warning warning', false],
  ['the leader has lost a member', '+c-', 'succeeded', 'warning note warning', true],
  ['only a follower has lost a member', 'c+-', 'succeeded', 'warning note warning', false],
  ['a member is stalled', '++~', 'succeeded', 'note warning', false],
  ['a majority is stalled', '+~~', undefined, 'warning warning warning', false],
  ['a majority responds, but the read fails', '++-', 'failed', 'warning warning', false],
  ['a minority responds, and the read fails', '+--', 'failed', 'critical critical critical', false],
]

test('a member that was just added is to be started, not replaced', () => {
  const cluster = clusterOf([{ name: 'm0' }, { name: 'm1', learner: true, down: true }], {
    linearizableRead: 'succeeded',
  })
  const members = cluster.members.map((each) =>
    each.member.isLearner ? { ...each, member: { ...each.member, name: '', clientUrls: [] } } : each,
  )
  const findings = quorum({ view: { ...cluster, members }, certificates: [], hashes: undefined, nowMs: 0 })
  assert.match(findings.at(-1)?.advice ?? '', /^it was added, but has never started: start it with --join/)
})

for (const [name, picture, linearizableRead, severities, suggestsRemoval] of cases) {
  test(`quorum: ${name}`, () => {
    const members = [...picture].map((sign, i) => ({ name: `m${i}`, ...signs[sign] }))
    const view = clusterOf(members, { linearizableRead, reachesNoClientUrl: true })
    const findings = quorum({ view, certificates: [], hashes: undefined, nowMs: 0 })
    assert.equal(findings.map(({ severity }) => severity).join(' '), severities)
    const text = JSON.stringify(findings)
    assert.equal(text.includes('member remove'), suggestsRemoval)
    assert.doesNotMatch(text, /force-new-cluster/)
  })
}
